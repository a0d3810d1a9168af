package dev.multipaxos.runtime.node;

import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.config.NodeSettings;
import dev.multipaxos.runtime.group.EventLoop;
import dev.multipaxos.runtime.group.GroupAssembly;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.leadership.LeaderPriority;
import dev.multipaxos.runtime.leadership.PeerDiskStatus;
import dev.multipaxos.runtime.leadership.SlowdownDetector;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.runtime.membership.AutomaticJoin;
import dev.multipaxos.runtime.membership.AutomaticMembership;
import dev.multipaxos.runtime.membership.IsolationDetector;
import dev.multipaxos.runtime.membership.MembershipMonitor;
import dev.multipaxos.runtime.membership.SeedSearch;
import dev.multipaxos.runtime.monitoring.HealthLog;
import dev.multipaxos.runtime.monitoring.Meters;
import dev.multipaxos.runtime.startup.SeedCheck;
import dev.multipaxos.util.OutOfLine;
import dev.multipaxos.wire.BootstrapConfig;
import org.jspecify.annotations.Nullable;

/**
 * Runs the event loop of a member that has its own connections. Every turn includes all steps of the {@link EventLoop},
 * and ticks follow the clock. This class also runs the periodic tasks that only such a member needs: finding the
 * current addresses of unreachable members, reconnecting, requesting leadership by priority, and logging health
 * problems.
 */
public final class NodeLoop implements TransportThreadLoop.Loop {

    /** The interval for checking deadlines and retrying requests whose responses were lost. */
    private static final long CHECK_INTERVAL_NANOS = 20_000_000;

    private final EventLoop loop;
    private final Mailbox<?> mailbox;
    private final Replica replica;
    private final TimeSource time;
    private final Meters meters;
    private final Runnable ended;
    private final ApplyWakeupPolicy applyWakeup;
    private final SeedCheck seedCheck;
    private final SeedSearch seeds;
    private final AutomaticMembership automaticMembership;
    private final MembershipMonitor members;
    private final IsolationDetector isolationDetector;
    private final LeaderPriority leaderPriority;
    private final PeerDiskStatus disks;
    private final SlowdownDetector slowdowns;
    private final @Nullable HealthLog health; // null for the catalog of a host, because the host logs its own health
    private final long tickNanos;
    private final int ticksPerTurnMax;

    private volatile boolean stopping;
    private volatile @Nullable Thread thread; // the thread that runs the turns
    private long tickedNanos;
    private long checkedNanos;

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
        long now = loop.nowNanos();
        this.applyWakeup = new ApplyWakeupPolicy(
                settings,
                replica,
                parts.mailbox(),
                parts.apply(),
                parts.batcher(),
                parts.proposals(),
                parts.admissionControl());
        this.seedCheck =
                new SeedCheck(settings, group.identity(), parts.network().handshake()::instanceId, replica);
        this.seeds = new SeedSearch(
                settings,
                group.identity(),
                parts.network().handshake()::instanceId,
                parts.network().addresses().contacts(),
                parts.mailbox(),
                now);
        this.automaticMembership = parts.automaticMembership();
        this.members = parts.membershipMonitor();
        this.isolationDetector = new IsolationDetector(settings, parts.network(), parts.leadership(), parts.clock());
        this.leaderPriority = new LeaderPriority(
                settings,
                replica,
                parts.network().addresses(),
                parts.fitnessReports(),
                parts.leaderFitness()::allowsTransfer,
                parts.leadership(),
                parts.admissionControl(),
                now);
        this.disks = parts.admissionControl().disks();
        this.slowdowns = parts.slowdowns();
        this.health = settings.group() == BootstrapConfig.CATALOG
                ? null
                : new HealthLog(settings.node(), () -> group.status().health(), time.nanoTime());
        this.tickNanos = settings.timing().tick().toNanos();
        this.ticksPerTurnMax = Math.max(1, settings.timing().electionTicks() / 2);
        this.tickedNanos = now;
        this.checkedNanos = now;
        loop.restrictBy(seedCheck);
        if (health != null) {
            loop.runWhileBlocked(health::logIfDue);
        }
        AutomaticJoin join = automaticMembership.join();
        if (join != null) {
            loop.holdCallsFor(join);
        }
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

    /** {@return when the next tick is due, on the clock of the loop} */
    public long nextTickNanos() {
        return tickedNanos + tickNanos;
    }

    /** Processes all pending events and runs the work that is due. */
    @Override
    public void turn() {
        if (thread == null) {
            thread = Thread.currentThread();
        }
        loop.deliverEvents(true);
        loop.pollMonitors();
        long nowNanos = loop.nowNanos();
        if (nowNanos - tickedNanos >= tickNanos || nowNanos - checkedNanos >= CHECK_INTERVAL_NANOS) {
            OutOfLine.run(this::tick);
        }
        loop.submitAndFlush();
        applyWakeup.set(loop.reportedExecuted());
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
        if (due > 0) {
            tickedNanos += due * tickNanos;
            loop.pass(Math.min(due, ticksPerTurnMax), 1, nowNanos);
            loop.probeLinks();
            loop.campaignAtStart();
        }
        if (nowNanos - checkedNanos >= CHECK_INTERVAL_NANOS) {
            checkedNanos = nowNanos;
            checkTimeouts(nowNanos);
        }
    }

    private void checkTimeouts(long nowNanos) {
        loop.checkTimeouts(nowNanos);
        seedCheck.checkTimeouts(replica.register().isMember(replica.self()), nowNanos);
        seeds.checkTimeouts(members.isMissingSome(), nowNanos);
        isolationDetector.checkTimeouts(loop.lastFrameNanos());
        leaderPriority.requestIfDue(nowNanos);
        disks.refreshReports();
        slowdowns.update(nowNanos);
        automaticMembership.checkTimeouts(nowNanos);
        if (health != null) {
            health.logIfDue(nowNanos);
        }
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
