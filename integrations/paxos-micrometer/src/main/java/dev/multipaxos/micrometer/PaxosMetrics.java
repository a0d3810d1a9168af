package dev.multipaxos.micrometer;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosNode;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Publishes a node's metrics to Micrometer: {@code new PaxosMetrics(node).bindTo(registry)}. The page {@code
 * docs/guide/metrics.md} lists the metrics. Each metric has the tags {@code group} and {@code member}, so nodes of one
 * cluster may share a registry.
 *
 * <p>The metrics of a stopped or closed node report the node as stopped. They remain registered until this object is
 * closed, or until they are replaced by the metrics of another node with the same tags. Because of this replacement,
 * restarting a node within one process needs no cleanup. Thread-safe.
 */
public final class PaxosMetrics implements MeterBinder, AutoCloseable {

    private final PaxosNode<?, ?> node;
    private final Tags tags;
    private final List<EventMeters> bound = new ArrayList<>(); // guarded by this

    /**
     * Creates the metrics of a node.
     *
     * @param node a running node
     */
    public PaxosMetrics(PaxosNode<?, ?> node) {
        this(node, List.of());
    }

    /**
     * Creates the metrics of a node, with additional tags.
     *
     * @param node a running node
     * @param tags added to every metric; required if nodes of several clusters share a registry
     */
    public PaxosMetrics(PaxosNode<?, ?> node, Iterable<Tag> tags) {
        this.node = Objects.requireNonNull(node, "node");
        NodeStatus status = node.status();
        // The tag is called "member" instead of "node". When Prometheus discovers targets in Kubernetes, the tag "node"
        // often identifies the machine.
        this.tags = Tags.of("group", Integer.toString(status.group()), "member", Integer.toString(status.node()))
                .and(tags);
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
        try {
            EventMeters eventMeters = new EventMeters(node, meterSet);
            bound.add(eventMeters);
            eventMeters.begin();
        } catch (RuntimeException e) { // For example, the registry has a conflicting metric of the same name.
            meterSet.end();
            throw e;
        }
    }

    /** Removes the metrics from every registry and stops recording. The node keeps running. */
    @Override
    public synchronized void close() {
        bound.forEach(EventMeters::end);
        bound.clear();
    }
}
