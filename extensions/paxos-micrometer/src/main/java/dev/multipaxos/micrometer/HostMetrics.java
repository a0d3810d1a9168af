package dev.multipaxos.micrometer;

import dev.multipaxos.PaxosHost;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;

/**
 * Publishes a host's metrics to Micrometer, exactly as {@link PaxosMetrics#PaxosMetrics(PaxosHost)} does. New code can
 * use that class for both nodes and hosts. Thread-safe.
 */
public final class HostMetrics implements MeterBinder, AutoCloseable {

    private final PaxosMetrics metrics;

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
        this.metrics = new PaxosMetrics(host, tags);
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        metrics.bindTo(registry);
    }

    /** Removes the metrics from every registry and stops recording. The host keeps running. */
    @Override
    public void close() {
        metrics.close();
    }
}
