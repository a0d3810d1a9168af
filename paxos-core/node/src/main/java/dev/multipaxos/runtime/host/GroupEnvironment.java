package dev.multipaxos.runtime.host;

import dev.multipaxos.NodeListener;
import dev.multipaxos.Timing;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.runtime.group.environment.Environment;
import dev.multipaxos.runtime.replication.journal.JournalJob;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.runtime.replication.peer.PeerLinks;
import dev.multipaxos.runtime.state.clock.LogClock;
import dev.multipaxos.runtime.state.divergence.BuildFingerprint;
import dev.multipaxos.runtime.state.execution.LogEvents;
import dev.multipaxos.runtime.state.store.StoreLifecycle;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The environment of a group on a host. The threads, the journal and the port belong to the host, and the meters belong
 * to the group's type.
 */
final class GroupEnvironment implements Environment {

    /**
     * The number of hash samples that a group keeps. Each group computes a running hash of its results, and the samples
     * help to find the slot at which replicas diverged. The number is small because a host may run thousands of groups.
     */
    private static final int DIGEST_MARKS = 8;

    private final HostLoop loop;
    private final HostAssembly host;
    private final HostedType<?, ?, ?> type;
    private final Supplier<GroupEntry> entry;
    private final int store;
    private final GroupConfig<?, ?> config;
    private final RequestBudget requestBudget;
    private final Runnable written;
    private final @Nullable StoreLifecycle storeLifecycle;

    /**
     * Creates the environment.
     *
     * @param entry supplies the group's current entry in the catalog
     * @param requestBudget the group's share of the host's budget
     * @param written runs on the event loop after records of the group were written
     */
    GroupEnvironment(
            HostLoop loop,
            HostAssembly host,
            HostedType<?, ?, ?> type,
            Supplier<GroupEntry> entry,
            int store,
            GroupConfig<?, ?> config,
            RequestBudget requestBudget,
            Runnable written,
            @Nullable StoreLifecycle storeLifecycle) {
        this.loop = loop;
        this.host = host;
        this.type = type;
        this.entry = entry;
        this.store = store;
        this.config = config;
        this.requestBudget = requestBudget;
        this.written = written;
        this.storeLifecycle = storeLifecycle;
    }

    @Override
    public RequestBudget requestBudget() {
        return requestBudget;
    }

    @Override
    public Meters meters() {
        return type.meters();
    }

    @Override
    public NodeListener listener() {
        return type.listener();
    }

    @Override
    public Callbacks callbacks(Job apply, Job snapshots) {
        return host.callbacks();
    }

    @Override
    public JournalQueue journal(JournalWriter writer, Runnable wake, JournalJob.Context ignored) {
        return host.writes().queue(writer, written);
    }

    /**
     * Creates the group's clock, which relies on the host to detect pauses of the process. A quiescent group reads its
     * clock too rarely to detect them itself.
     */
    @Override
    public LogClock logClock(LongSupplier logMillis, LongSupplier timerMillis, Runnable requestSessions) {
        TimeSource time = host.time();
        LogClock clock =
                new LogClock(time::currentTimeMillis, loop::runningMillis, logMillis, timerMillis, requestSessions);
        clock.readRarely(() -> time.nanoTime() / 1_000_000);
        return clock;
    }

    @Override
    public PeerLinks links(Timing timing, TurnClock clock) {
        return host.catalogNode().network().links().forGroup(Placement::hostOf, clock);
    }

    @Override
    public boolean isPlaced(int member) {
        return entry.get().placements().stream().anyMatch(placement -> placement.member() == member);
    }

    @Override
    public Executor queryThreads() {
        return host.workerPools().queries();
    }

    @Override
    public @Nullable StoreLifecycle storeLifecycle() {
        return storeLifecycle;
    }

    @Override
    public BuildFingerprint program() {
        return type.program(config.stateMachine());
    }

    @Override
    public int digestMarks() {
        return DIGEST_MARKS;
    }

    /**
     * Derives the seed for the member's session from the member id. A host can leave a group and rejoin it under a new
     * member id, without restarting. The new member then executes the slot that opened the old member's session.
     * Because their seeds differ, the new member does not mistake that session for its own.
     */
    @Override
    public long sessionSeed() {
        return (long) config.node() << 32;
    }

    /**
     * Renewing an idle session would keep the group from becoming quiescent. The session is therefore renewed only if
     * the state machine handles the end of sessions.
     */
    @Override
    public boolean renewsIdleSession() {
        return LogEvents.handlesSessionEnd(config.stateMachine());
    }

    @Override
    public boolean isBehind(long ownApplyBytes) {
        return loop.isBehind(ownApplyBytes);
    }

    @Override
    public boolean isPaused(long nowNanos) {
        return loop.pause().isOn(nowNanos);
    }

    @Override
    public int port() {
        return host.catalogRuntime().port();
    }

    @Override
    public int store() {
        return store;
    }

    @Override
    public boolean isStoreInUse(int number) {
        return loop.groupReconciler().liveStores().contains(number);
    }

    @Override
    public boolean isHosted() {
        return true;
    }
}
