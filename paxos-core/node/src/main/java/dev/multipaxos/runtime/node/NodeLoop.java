package dev.multipaxos.runtime.node;

import dev.multipaxos.core.Replica;
import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.cluster.leadership.FitnessReports;
import dev.multipaxos.runtime.group.EventLoop;
import dev.multipaxos.runtime.group.GroupAssembly;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.wire.BootstrapConfig;
import org.jspecify.annotations.Nullable;

/**
 * Runs the event loop of a member that has its own connections. Every turn includes all steps of the {@link EventLoop},
 * and ticks follow the clock. An idle member sleeps through the ticks that can have no effect, until its next deadline.
 */
public final class NodeLoop implements TransportThreadLoop.Loop {

    /** An idle member turns at least this often, for its lazy timers and for the state that other threads publish. */
    private static final long SLEEP_NANOS_MAX = 100_000_000;

    private final EventLoop loop;
    private final Mailbox<?> mailbox;
    private final Replica replica;
    private final TimeSource time;
    private final Meters meters;
    private final Runnable ended;
    private final ApplyWakeupPolicy applyWakeup;
    private final Deadlines deadlines;
    private final FitnessReports reports;
    private final ServingLog servingLog;
    private final boolean isCatalog;
    private final long tickNanos;
    private final int heartbeatTicks;
    private final int ticksPerTurnMax;

    private volatile boolean stopping;
    private volatile @Nullable Thread thread; // the thread that runs the turns
    private long tickedNanos;
    private long sleptTicks; // the ticks after tickedNanos for which no turn is planned

    /**
     * Creates the loop.
     *
     * @param ended runs as the last step when the loop ends, regardless of why it ends
     */
    NodeLoop(NodeSettings<?, ?> settings, GroupRuntime<?, ?> group, Meters meters, TimeSource time, Runnable ended) {
        GroupAssembly parts = group.assembly();
        this.loop = parts.loop();
        this.mailbox = parts.mailbox();
        this.replica = group.replica();
        this.time = time;
        this.meters = meters;
        this.ended = ended;
        this.applyWakeup = new ApplyWakeupPolicy(
                settings,
                replica,
                parts.mailbox(),
                parts.apply(),
                parts.batcher(),
                parts.proposals(),
                parts.admissionControl());
        this.deadlines = parts.deadlines();
        this.reports = parts.fitnessReports();
        this.servingLog = new ServingLog(settings, replica, loop);
        this.isCatalog = settings.group() == BootstrapConfig.CATALOG;
        this.tickNanos = settings.timing().tick().toNanos();
        this.heartbeatTicks = settings.timing().heartbeatTicks();
        this.ticksPerTurnMax = Math.max(1, settings.timing().electionTicks() / 2);
        this.tickedNanos = loop.nowNanos();
    }

    @Override
    public boolean step() {
        turn();
        mailbox.await(nextTickNanos() - time.nanoTime());
        return !stopping;
    }

    @Override
    public void ended() {
        ended.run();
    }

    @Override
    public long nextTickNanos() {
        return tickedNanos + (sleptTicks + 1) * tickNanos;
    }

    /** Processes all pending events and runs the work that is due. */
    @Override
    public void turn() {
        if (thread == null) {
            thread = Thread.currentThread();
        }
        // These ticks precede the events. Otherwise they would shorten the timeout that a heartbeat has just restarted.
        long slept = sleptTicks == 0 ? 0 : Math.min(sleptTicks, (time.nanoTime() - tickedNanos) / tickNanos);
        tickedNanos += slept * tickNanos;
        loop.tick(slept);

        loop.deliverEvents(true);
        loop.pollMonitors();
        if (slept > 0 || loop.nowNanos() - tickedNanos >= tickNanos) {
            OutOfLine.run(this::tick);
        }
        if (loop.isDue()) {
            OutOfLine.run(loop::runDue);
        }
        loop.submitAndFlush();
        applyWakeup.set(loop.reportedExecuted());

        boolean isIdle = replica.isAtRest() && replica.leader() != 0 && loop.isIdle();
        boolean isActive = loop.takeInput() || !isIdle;
        if (isActive) {
            deadlines.onActivity(Deadlines.POLL_NANOS);
        }
        sleptTicks = isActive ? 0 : ticksToSleep();
    }

    /**
     * Runs the ticks that are due. After a pause, only a limited number of the missed ticks are run. Otherwise a slow
     * node could conclude that a live leader has failed, before reading the leader's messages.
     */
    private void tick() {
        long nowNanos = loop.nowNanos();
        long due = (nowNanos - tickedNanos) / tickNanos;
        if (due > ticksPerTurnMax) {
            meters.stalled(nowNanos - tickedNanos);
        }
        tickedNanos += due * tickNanos;
        loop.pass(Math.min(due, ticksPerTurnMax), 1, nowNanos);
        // A follower spreads its routine messages over the other followers. Every host leads some groups, however.
        int spacing = isCatalog ? 1 : Math.max(1, replica.register().members().size() - 2);
        reports.spaceReports(spacing);
        loop.probeLinks(spacing);
        loop.campaignAtStart();
        servingLog.poll();
    }

    /**
     * Returns how many ticks of an idle member need no turn. A leader wakes for its next heartbeat. A follower wakes
     * when it has missed one, which is long before its election timeout.
     */
    private long ticksToSleep() {
        long nanos = SLEEP_NANOS_MAX;
        if (!replica.isLeader()) {
            nanos = Math.min(nanos, loop.lastHeartbeatNanos() + 2 * tickNanos * heartbeatTicks - tickedNanos);
        } else if (!replica.register().isOnly(replica.self())) {
            nanos = Math.min(nanos, Math.max(0, heartbeatTicks - loop.ticksSinceHeartbeat()) * tickNanos);
        }
        return Math.max(0, (deadlines.wakeNanos(tickedNanos + nanos) - tickedNanos - 1) / tickNanos);
    }

    @Override
    public boolean isStopping() {
        return stopping;
    }

    /** {@return whether the calling thread runs the turns} */
    boolean isOnThread() {
        return Thread.currentThread() == thread;
    }

    /** Stops the loop after the current turn. Any thread may call this. */
    void finish() {
        stopping = true;
        mailbox.poke();
    }
}
