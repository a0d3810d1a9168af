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
 * Brings what a host does into Micrometer: {@code new HostMetrics(host).bindTo(registry)}. The page
 * {@code docs/guide/metrics.md} lists the metrics. Each has the host's id as the tag {@code member}. Work is counted by
 * the type of its group, so their number does not grow with that of the groups.
 *
 * <p>A host that has stopped is still seen, until this is closed or another with the same tags takes its place.
 * Thread-safe.
 */
public final class HostMetrics implements MeterBinder, AutoCloseable {

    private final PaxosHost host;
    private final Tags tags;
    private final List<Runnable> ends = new ArrayList<>(); // It is guarded by this.

    /**
     * Describes the metrics of a host.
     *
     * @param host the host, which runs
     */
    public HostMetrics(PaxosHost host) {
        this(host, List.of());
    }

    /**
     * Describes the metrics of a host, with tags of the application's own.
     *
     * @param host the host, which runs
     * @param tags are on each metric, too; needed where hosts of several clusters share a registry
     */
    public HostMetrics(PaxosHost host, Iterable<Tag> tags) {
        this.host = Objects.requireNonNull(host, "host");
        this.tags = Tags.of("member", Integer.toString(host.status().host())).and(tags);
    }

    /**
     * Measures the host for a registry from now on; there may be several.
     *
     * @param registry gets the metrics; what it throws is let through, and leaves no metric behind
     */
    @Override
    public synchronized void bindTo(MeterRegistry registry) {
        Series series = new Series(registry, tags);
        Map<GroupType<?, ?, ?>, NodeMeter> meters = new HashMap<>();
        try {
            new HostLooks(host, series, registry.config().clock()).register();
            host.types().forEach(type -> meters.put(type, new TypeCounts(series, type.name())));
        } catch (RuntimeException e) {
            series.end();
            throw e;
        }
        meters.forEach(host::addMeter);
        ends.add(() -> {
            meters.forEach(host::removeMeter);
            series.end();
        });
    }

    /** Takes the metrics out of every registry, and measures no more. The host goes on. */
    @Override
    public synchronized void close() {
        ends.forEach(Runnable::run);
        ends.clear();
    }
}
