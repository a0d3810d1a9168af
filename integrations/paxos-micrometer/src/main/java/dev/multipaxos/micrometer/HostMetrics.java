package dev.multipaxos.micrometer;

import dev.multipaxos.GroupType;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.PaxosHost;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Publishes a host's metrics to Micrometer: {@code new HostMetrics(host).bindTo(registry)}. The page {@code
 * docs/guide/metrics.md} lists the metrics. Each metric has the tag {@code member}, whose value is the host's id.
 * Operations are counted per group type, so the number of metrics does not grow with the number of groups.
 *
 * <p>The metrics of a stopped host remain registered until this object is closed, or until they are replaced by the
 * metrics of another host with the same tags. Thread-safe.
 */
public final class HostMetrics implements MeterBinder, AutoCloseable {

    private final PaxosHost host;
    private final Tags tags;
    private final List<Runnable> ends = new ArrayList<>(); // guarded by this

    /**
     * Creates the metrics of a host.
     *
     * @param host a running host
     */
    public HostMetrics(PaxosHost host) {
        this(host, List.of());
    }

    /**
     * Creates the metrics of a host, with additional tags.
     *
     * @param host a running host
     * @param tags added to every metric; required if hosts of several clusters share a registry
     */
    public HostMetrics(PaxosHost host, Iterable<Tag> tags) {
        this.host = Objects.requireNonNull(host, "host");
        this.tags = Tags.of("member", Integer.toString(host.status().host())).and(tags);
    }

    /**
     * Registers the metrics and starts recording them. May be called for several registries.
     *
     * @param registry the registry; if the registry throws an exception, the exception propagates and no metric remains
     *     registered
     */
    @Override
    public synchronized void bindTo(MeterRegistry registry) {
        MeterSet meterSet = new MeterSet(registry, tags);
        Map<GroupType<?, ?, ?>, NodeMeter> meters = new HashMap<>();
        try {
            new HostStatusGauges(host, meterSet, registry.config().clock()).register();
            host.types().forEach(type -> meters.put(type, new GroupTypeMeters(meterSet, type.name())));
        } catch (RuntimeException e) {
            meterSet.end();
            throw e;
        }
        meters.forEach(host::addMeter);
        ends.add(() -> {
            meters.forEach(host::removeMeter);
            meterSet.end();
        });
    }

    /** Removes the metrics from every registry and stops recording. The host keeps running. */
    @Override
    public synchronized void close() {
        ends.forEach(Runnable::run);
        ends.clear();
    }
}
