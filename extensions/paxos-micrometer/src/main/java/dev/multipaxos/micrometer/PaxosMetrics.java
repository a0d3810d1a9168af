package dev.multipaxos.micrometer;

import dev.multipaxos.GroupType;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * Publishes the metrics of a node or a host to Micrometer: {@code new PaxosMetrics(node).bindTo(registry)}. The page
 * {@code docs/guide/metrics.md} lists the metrics. Each metric has the tags {@code group} and {@code member}, so
 * members of one cluster may share a registry.
 *
 * <p>A host publishes the same metrics as a node, with the tag {@code group="hosts"}. It also has additional metrics
 * whose names begin with {@code paxos.host}. The additional metrics have no {@code group} tag. The number of metrics
 * does not grow with the number of groups. On a host, the metrics of a node have these meanings:
 *
 * <ul>
 *   <li>Health, peers, disk, stores, journal, certificates, keys, clock, pending calls and dropped messages describe
 *       the whole host.
 *   <li>Latencies, batches, failed calls, and snapshots written or transferred cover all groups together.
 *   <li>The lag in slots and in bytes is the sum over all groups.
 *   <li>The lag in time is the largest lag of any group, in whole seconds. A group's lag is the time that its replica
 *       takes to execute a slot after learning that the slot is chosen.
 *   <li>For each cursor name, the metrics describe the group whose cursor is nearest to its limit. Only the 64 names
 *       that are nearest to their limits have series.
 *   <li>Memory is that of pending requests, received messages, and commands that wait for a state machine. The slots
 *       and responses that groups keep in memory are not included.
 *   <li>Role, leader, ballots, members, slots, log time, sessions and the latest snapshot describe the catalog.
 * </ul>
 *
 * <p>The metrics of a stopped or closed member report the member as stopped. They remain registered until this object
 * is closed, or until they are replaced by the metrics of another member with the same tags. Because of this
 * replacement, restarting a member within one process needs no cleanup. Thread-safe.
 */
public final class PaxosMetrics implements MeterBinder, AutoCloseable {

    /** Registers the meters in a registry. It also fills the given list with the actions that undo the registration. */
    private static final Duration NODE_CURSOR_CHECKS = Duration.ofSeconds(1);

    /** The status of a host takes a look at every group, so it is checked less often. */
    private static final Duration HOST_CURSOR_CHECKS = Duration.ofSeconds(5);

    private final BiConsumer<MeterRegistry, List<Runnable>> binder;

    private final CompletableFuture<Integer> assignedId;
    private final List<Runnable> ends = new ArrayList<>(); // guarded by this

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
        this.assignedId = Objects.requireNonNull(node, "node").assignedId();
        Tags extra = Tags.of(tags);
        this.binder = (registry, undo) -> {
            NodeStatus status = node.status();
            Tags all = Tags.of("group", Integer.toString(status.group())).and(member(status.node(), extra));
            MeterSet meterSet = meterSet(registry, all, undo);
            StatusSource source = new StatusSource.OfNode(node);
            StatusGauges gauges = new StatusGauges(source, status.node(), meterSet);
            followCursors(source, meterSet, NODE_CURSOR_CHECKS, undo);
            EventMeters events = new EventMeters(gauges, meterSet);
            node.addMeter(events);
            undo.add(() -> node.removeMeter(events));
            // This call comes after addMeter, so that no membership change is missed.
            gauges.initPeerGauges(() -> node.status().membership().members());
        };
    }

    /**
     * Creates the metrics of a host.
     *
     * @param host a running host
     */
    public PaxosMetrics(PaxosHost host) {
        this(host, List.of());
    }

    /**
     * Creates the metrics of a host, with additional tags.
     *
     * @param host a running host
     * @param tags added to every metric; required if hosts of several clusters share a registry
     */
    public PaxosMetrics(PaxosHost host, Iterable<Tag> tags) {
        this.assignedId = Objects.requireNonNull(host, "host").assignedId();
        Tags extra = Tags.of(tags);
        this.binder = (registry, undo) -> {
            int id = host.status().host();
            Tags own = member(id, extra);
            MeterSet meterSet = meterSet(registry, Tags.of("group", "hosts").and(own), undo);
            StatusSource.OfHost source =
                    new StatusSource.OfHost(host, registry.config().clock());
            StatusGauges gauges = new StatusGauges(source, id, meterSet);
            followCursors(source, meterSet, HOST_CURSOR_CHECKS, undo);
            EventMeters events = new EventMeters(gauges, meterSet);
            host.addMeter(events);
            undo.add(() -> host.removeMeter(events));
            gauges.initPeerGauges(() -> host.status().hosts());

            MeterSet hostOnly = meterSet(registry, own, undo);
            new HostStatusGauges(source, hostOnly).register();
            for (GroupType<?, ?, ?> type : host.types()) {
                GroupTypeMeters meters = new GroupTypeMeters(hostOnly, type.name(), events);
                host.addMeter(type, meters);
                undo.add(() -> host.removeMeter(type, meters));
            }
        };
    }

    /**
     * The tag is called "member" instead of "node". When Prometheus discovers targets in Kubernetes, the tag "node"
     * often identifies the machine.
     */
    private static Tags member(int id, Iterable<Tag> tags) {
        return Tags.of("member", Integer.toString(id)).and(tags);
    }

    private static void followCursors(StatusSource source, MeterSet meterSet, Duration interval, List<Runnable> undo) {
        CursorGauges gauges = new CursorGauges(source, meterSet, interval);
        undo.add(gauges::end);
        gauges.begin();
    }

    private static MeterSet meterSet(MeterRegistry registry, Tags tags, List<Runnable> undo) {
        MeterSet meterSet = new MeterSet(registry, tags);
        undo.add(meterSet::end);
        return meterSet;
    }

    /**
     * Registers the metrics and starts recording them. May be called for several registries.
     *
     * @param registry the registry; if the registry throws an exception, the exception propagates and no metric remains
     *     registered
     */
    @Override
    public synchronized void bindTo(MeterRegistry registry) {
        boolean hasId = assignedId.isDone();
        List<Runnable> undo = new ArrayList<>();
        try {
            binder.accept(registry, undo);
        } catch (RuntimeException e) { // For example, the registry has a conflicting metric of the same name.
            undo.forEach(Runnable::run);
            throw e;
        }
        ends.addAll(undo);
        if (!hasId) {
            CompletableFuture<?> unused = assignedId.thenRun(() -> rebind(registry, undo));
        }
    }

    /**
     * Registers the meters again to update their {@code member} tag, which holds the node's id. This is needed if the
     * node had no id yet when they were first registered. Has no effect if the metrics have been closed.
     */
    private synchronized void rebind(MeterRegistry registry, List<Runnable> undo) {
        if (ends.removeAll(undo)) {
            undo.forEach(Runnable::run);
            bindTo(registry);
        }
    }

    /** Removes the metrics from every registry and stops recording. The node or host keeps running. */
    @Override
    public synchronized void close() {
        ends.forEach(Runnable::run);
        ends.clear();
    }
}
