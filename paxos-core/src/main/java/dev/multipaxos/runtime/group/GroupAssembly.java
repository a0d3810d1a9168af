package dev.multipaxos.runtime.group;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.calls.GroupServices;
import dev.multipaxos.runtime.calls.LeaderCalls;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.config.GroupConfig;
import dev.multipaxos.runtime.divergence.DivergenceDetector;
import dev.multipaxos.runtime.environment.Environment;
import dev.multipaxos.runtime.execution.Applier;
import dev.multipaxos.runtime.execution.Execution;
import dev.multipaxos.runtime.execution.SlotExecution;
import dev.multipaxos.runtime.feed.LogBackfill;
import dev.multipaxos.runtime.journal.JournalJob;
import dev.multipaxos.runtime.journal.JournalQueue;
import dev.multipaxos.runtime.journal.JournalWriter;
import dev.multipaxos.runtime.journal.LogReader;
import dev.multipaxos.runtime.leadership.AdmissionControl;
import dev.multipaxos.runtime.leadership.FitnessReports;
import dev.multipaxos.runtime.leadership.LeaderFitness;
import dev.multipaxos.runtime.leadership.Leadership;
import dev.multipaxos.runtime.leadership.SlowdownDetector;
import dev.multipaxos.runtime.leadership.VoteObstacles;
import dev.multipaxos.runtime.loop.Deadlines;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.runtime.loop.TurnClock;
import dev.multipaxos.runtime.membership.AutomaticMembership;
import dev.multipaxos.runtime.membership.MembershipMonitor;
import dev.multipaxos.runtime.peer.BootstrapBarrier;
import dev.multipaxos.runtime.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.runtime.peer.PeerNetwork;
import dev.multipaxos.runtime.service.RequestBridge;
import dev.multipaxos.runtime.snapshot.SnapshotJob;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.runtime.snapshot.TransferJob;
import dev.multipaxos.runtime.startup.MemberStart;
import dev.multipaxos.runtime.startup.RecoveredState;
import dev.multipaxos.util.OneLineLog;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates the components of one member of a group and connects them, without starting them. Each subsystem is wired by
 * its own class, from the subsystems before it. Some constructors already act on the recovered state, so their order
 * matters. The accessors are for the classes that run the member's event loop and jobs.
 */
public final class GroupAssembly {
    private static final OneLineLog LOG = NodeLog.of(GroupAssembly.class);

    private final GroupContext context;
    private final String configuredName;
    private final LoopParts parts;
    private final EventLoop loop;
    private final AdminService admin;
    private final SnapshotJob snapshotJob;
    private final FitnessReports fitnessReports;
    private final RequestBridge requests;
    private final LogBackfill backfill;
    private final @Nullable AutomaticMembership automaticMembership;

    /**
     * Assembles a member.
     *
     * @param slots executes slots on the state machine
     * @param status supplies the member's status for operators
     */
    GroupAssembly(
            GroupContext context,
            MemberStart start,
            RecoveredState recovered,
            SlotExecution slots,
            Supplier<NodeStatus> status) {
        this.context = context;
        this.configuredName = start.cluster();
        GroupConfig<?, ?> settings = context.settings();
        Environment environment = context.environment();
        Mailbox<EventDispatcher> mailbox = context.mailbox();
        TurnClock clock = context.clock();

        JournalWriter journal =
                new JournalWriter(settings.storage(), settings.group(), recovered.journalMetadata(), mailbox);
        journal.carry(context.execution().responses()::latest, recovered.checkedUpTo());
        JournalQueue storage = environment.journal(journal, mailbox::poke, new JournalContext());
        PeerAssembly peers = new PeerAssembly(context, start, recovered, journal);
        ApplyAssembly apply = new ApplyAssembly(context, recovered, slots);
        ProtocolAssembly protocol = new ProtocolAssembly(context, recovered, storage, peers, apply);
        SnapshotAssembly snapshot = new SnapshotAssembly(context, recovered, storage, apply, protocol);
        Snapshots snapshots = snapshot.snapshots;
        CallAssembly calls = new CallAssembly(context, peers, apply, protocol, snapshots);
        LeadershipAssembly leader = new LeadershipAssembly(context, storage, peers, apply, protocol, snapshots, calls);
        MembershipAssembly members = new MembershipAssembly(context, start, storage, peers, protocol, calls, leader);
        MetadataAssembly metadata = new MetadataAssembly(
                context, start, recovered, storage, peers, apply.applier, protocol, calls, leader, members.changes);
        this.admin = new AdminService(
                settings,
                new AdminService.Parts(
                        storage, apply.applier, protocol.reader, protocol.reads, snapshots, protocol.transfers),
                leader.leadership,
                clock,
                status);
        calls.clients.setHandlers(members.changes, admin);

        if (apply.applier.isWitness()) {
            WitnessSnapshotRequester.start(peers.network, snapshots, protocol.driver.replica(), context.deadlines());
        }
        snapshotJob = snapshot.job;
        fitnessReports = protocol.fitnessReports;
        requests = calls.requests;
        backfill = metadata.backfill;
        automaticMembership = metadata.automaticMembership;
        parts = new LoopParts(
                mailbox,
                clock,
                environment.listener(),
                context.execution().levels(),
                storage,
                peers.network,
                peers.flow,
                peers.bootstrapBarrier,
                peers.featureLevelUpgrade,
                apply.proposals,
                apply.check,
                apply.applier,
                protocol.transfers,
                protocol.reader,
                protocol.lease,
                protocol.reads,
                protocol.driver,
                protocol.divergenceDetector,
                snapshots,
                calls.services,
                calls.leaderCalls,
                calls.batcher,
                calls.forwarder,
                calls.clients,
                leader.leadership,
                leader.admissionControl,
                leader.voteObstacles,
                leader.fitness,
                leader.slowdowns,
                leader.failover,
                members.levelMonitor,
                members.monitor,
                members.changes);
        loop = new EventLoop(context, parts);
        awaitLeases(protocol.lease.awaited());
    }

    /** Keeps this node out of elections while a lease that it granted before its restart may still be valid. */
    private void awaitLeases(long nanos) {
        if (nanos > 0) {
            LOG.info(
                    "node {} will not take part in elections for {} ms, until earlier leases have expired",
                    context.node(),
                    nanos / 1_000_000);
            parts.driver().handle(new Input.AwaitLeases(nanos));
        }
    }

    /** The callbacks that the journal job needs when it writes the journal on the event loop's thread. */
    private final class JournalContext implements JournalJob.Context {

        @Override
        public boolean hasNoOtherWork() {
            Replica replica = parts.driver().replica();
            return replica.top() - replica.chosenUpTo() <= 1 && !parts.reads().hasRequestInFlight();
        }

        @Override
        public void flush() {
            parts.apply().flush();
            parts.check().flush();
        }

        @Override
        public void durable(long ticket) {
            parts.driver().durable(ticket);
        }

        @Override
        public void expireCalls() {
            loop.expireCalls();
        }
    }

    /** {@return the maximum command size that the cluster currently accepts} Any thread may call this. */
    int valueBytesMax() {
        return context.valueBytesMax(parts.snapshots());
    }

    /** Stops all jobs except the loop, after they have finished their current work. */
    public void finishJobs() {
        storage().finish();
        apply().finish();
        check().finish();
        reader().finish();
        snapshotJob.finish();
        transfers().finish();
    }

    public NodeIdentity identity() {
        return context.identity();
    }

    public Execution<?, ?> execution() {
        return context.execution();
    }

    public Mailbox<EventDispatcher> mailbox() {
        return parts.mailbox();
    }

    public JournalQueue storage() {
        return parts.storage();
    }

    public Applier apply() {
        return parts.apply();
    }

    public CommandCheck check() {
        return parts.check();
    }

    public LogReader reader() {
        return parts.reader();
    }

    public SnapshotJob snapshotJob() {
        return snapshotJob;
    }

    public TransferJob transfers() {
        return parts.transfers();
    }

    public Driver driver() {
        return parts.driver();
    }

    public AdminService admin() {
        return admin;
    }

    public EventLoop loop() {
        return loop;
    }

    /** {@return the value of {@link dev.multipaxos.NodeStatus.Members#cluster}} */
    String clusterName() {
        String name = configuredName.isEmpty() ? identity().bootstrapConfig().name() : configuredName;
        return name.isEmpty() ? Long.toHexString(identity().cluster()) : name;
    }

    public PeerNetwork network() {
        return parts.network();
    }

    public PendingProposals proposals() {
        return parts.proposals();
    }

    public PendingReads reads() {
        return parts.reads();
    }

    public Batcher batcher() {
        return parts.batcher();
    }

    public Snapshots snapshots() {
        return parts.snapshots();
    }

    public BootstrapBarrier bootstrapBarrier() {
        return parts.bootstrapBarrier();
    }

    public FeatureLevelUpgrade featureLevelUpgrade() {
        return parts.featureLevelUpgrade();
    }

    public TurnClock clock() {
        return parts.clock();
    }

    public Deadlines deadlines() {
        return context.deadlines();
    }

    public Leadership leadership() {
        return parts.leadership();
    }

    public AdmissionControl admissionControl() {
        return parts.admissionControl();
    }

    public VoteObstacles voteObstacles() {
        return parts.voteObstacles();
    }

    public FitnessReports fitnessReports() {
        return fitnessReports;
    }

    public LeaderFitness leaderFitness() {
        return parts.leaderFitness();
    }

    public SlowdownDetector slowdowns() {
        return Objects.requireNonNull(parts.slowdowns(), "the host's catalog detects the slowdowns of a hosted group");
    }

    public MembershipMonitor membershipMonitor() {
        return parts.membershipMonitor();
    }

    public AutomaticMembership automaticMembership() {
        return Objects.requireNonNull(automaticMembership, "a hosted group has no automatic membership");
    }

    public GroupServices services() {
        return parts.services();
    }

    public DivergenceDetector divergenceDetector() {
        return parts.divergenceDetector();
    }

    public LogBackfill backfill() {
        return backfill;
    }

    RequestBridge requests() {
        return requests;
    }

    LeaderCalls leaderCalls() {
        return parts.leaderCalls();
    }
}
