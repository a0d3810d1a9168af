package dev.multipaxos.runtime.node;

import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.ListenerDispatcher;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.group.environment.Environment;
import dev.multipaxos.runtime.replication.journal.JournalJob;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.runtime.replication.journal.SyncLatency;
import dev.multipaxos.runtime.state.clock.LogClock;
import dev.multipaxos.runtime.state.divergence.BuildFingerprint;
import dev.multipaxos.runtime.state.execution.MachineLayers;
import dev.multipaxos.runtime.state.store.QueryThreads;
import dev.multipaxos.runtime.state.store.StoreLifecycle;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The environment of a member that shares nothing with other members. */
final class NodeEnvironment implements Environment {
    private static final OneLineLog LOG = NodeLog.of(NodeEnvironment.class);

    private final NodeSettings<?, ?> settings;
    private final Wiring wiring;
    private final TimeSource time;
    private final RequestBudget requestBudget;
    private final Meters meters;
    private final QueryThreads queryThreads = new QueryThreads();
    private final StoreLifecycle storeLifecycle = new StoreLifecycle();
    private final ListenerDispatcher listener;

    // These fields are set once, before the node's threads start.
    private @Nullable Callbacks callbacks;
    private @Nullable JournalJob journal;
    private volatile int port;

    NodeEnvironment(NodeSettings<?, ?> settings, Wiring wiring) {
        this.settings = settings;
        this.wiring = wiring;
        this.time = wiring.time();
        this.requestBudget = new RequestBudget(
                settings.limits().pendingCalls(), settings.limits().pendingBytes());
        this.meters = new Meters(settings.node(), time);
        this.listener = new ListenerDispatcher(settings.node(), settings.listener(), meters);
    }

    @Override
    public RequestBudget requestBudget() {
        return requestBudget;
    }

    @Override
    public Meters meters() {
        return meters;
    }

    @Override
    public ListenerDispatcher listener() {
        return listener;
    }

    @Override
    public Callbacks callbacks(Job apply, Job snapshots) {
        callbacks = new Callbacks(apply, snapshots);
        return callbacks;
    }

    Callbacks callbacks() {
        return Objects.requireNonNull(callbacks, "the member is not assembled yet");
    }

    @Override
    public JournalQueue journal(JournalWriter writer, Runnable wake, JournalJob.Context loop) {
        SyncLatency latency =
                new SyncLatency(time, settings.timing().electionTimeout().toNanos() / 2, this::logHang);
        journal = new JournalJob(writer, wake, onLoop(), loop, latency, meters);
        return journal;
    }

    private void logHang(long nanos) {
        if (onLoop() == JournalJob.OnLoop.WHEN_IDLE) {
            LOG.info(
                    "node {}: an fsync of the journal took {} ms, because of the disk or a pause of the process. Single"
                            + " writes are slightly slower until there has been no such stall for {} minutes, because"
                            + " the event loop leaves all fsyncs to the storage thread",
                    settings.node(),
                    TimeUnit.NANOSECONDS.toMillis(nanos),
                    SyncLatency.CAUTION_MINUTES);
        }
    }

    JournalJob journal() {
        return Objects.requireNonNull(journal, "the member is not assembled yet");
    }

    private JournalJob.OnLoop onLoop() {
        if (settings.options().forceOnLoop) {
            return JournalJob.OnLoop.ALWAYS;
        }
        return settings.storage().takesTwoThreads() ? JournalJob.OnLoop.WHEN_IDLE : JournalJob.OnLoop.NEVER;
    }

    @Override
    public QueryThreads queryThreads() {
        return queryThreads;
    }

    @Override
    public StoreLifecycle storeLifecycle() {
        return storeLifecycle;
    }

    @Override
    public LogClock logClock(LongSupplier logMillis, LongSupplier timerMillis, Runnable requestSessions) {
        return new LogClock(
                time::currentTimeMillis, () -> time.nanoTime() / 1_000_000, logMillis, timerMillis, requestSessions);
    }

    @Override
    public BuildFingerprint program() {
        return BuildFingerprint.of(MachineLayers.applicationClass(settings.stateMachine()), settings.version());
    }

    @Override
    public int digestMarks() {
        return ControlMessage.ReplicaDigest.MARKS_MAX;
    }

    @Override
    public long sessionSeed() {
        return 0;
    }

    /**
     * The state machine of a host's catalog does not react to the end of a session. The catalog therefore lets its idle
     * session expire, and sends no keep-alives.
     */
    @Override
    public boolean renewsIdleSession() {
        return settings.group() != BootstrapConfig.CATALOG;
    }

    @Override
    public boolean isPaused(long nowNanos) {
        return wiring.isPaused(nowNanos);
    }

    @Override
    public boolean isBehind(long ownApplyBytes) {
        return false;
    }

    void listensOn(int bound) {
        port = bound;
    }

    @Override
    public int port() {
        return port;
    }
}
