package dev.multipaxos.runtime.group;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.calls.GroupServices;
import dev.multipaxos.runtime.calls.LeaderCalls;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.calls.bridge.RequestBridge;
import dev.multipaxos.runtime.cluster.leadership.AdmissionControl;
import dev.multipaxos.runtime.cluster.leadership.FitnessReports;
import dev.multipaxos.runtime.cluster.leadership.LeaderFitness;
import dev.multipaxos.runtime.cluster.leadership.Leadership;
import dev.multipaxos.runtime.cluster.leadership.SlowdownDetector;
import dev.multipaxos.runtime.cluster.leadership.VoteObstacles;
import dev.multipaxos.runtime.cluster.membership.AutomaticMembership;
import dev.multipaxos.runtime.cluster.membership.MembershipMonitor;
import dev.multipaxos.runtime.cluster.startup.RecoveredState;
import dev.multipaxos.runtime.cluster.startup.StartupInfo;
import dev.multipaxos.runtime.group.environment.Environment;
import dev.multipaxos.runtime.replication.journal.JournalJob;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.runtime.replication.journal.LogReader;
import dev.multipaxos.runtime.replication.peer.BootstrapBarrier;
import dev.multipaxos.runtime.replication.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.runtime.replication.snapshot.SnapshotJob;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import dev.multipaxos.runtime.replication.snapshot.TransferJob;
import dev.multipaxos.runtime.services.feed.LogBackfill;
import dev.multipaxos.runtime.state.divergence.DivergenceDetector;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.SlotExecution;
import dev.multipaxos.spi.SnapshotStore;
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
    private final AdminDispatcher admin;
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
            StartupInfo start,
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
        this.admin = new AdminDispatcher(
                settings,
                new AdminDispatcher.Parts(
                        storage, apply.applier, protocol.reader, protocol.reads, snapshots, protocol.transfers),
                leader.leadership,
                clock,
                status);
        calls.clients.setHandlers(members.changes, admin);

        if (apply.applier.isWitness()) {
            WitnessSnapshotRequester.start(peers.network, snapshots, protocol.driver.replica(), context.deadlines());
        }
        backfill = metadata.backfill;
        automaticMembership = metadata.automaticMembership;
        parts = new LoopParts(context, storage, peers, apply, protocol, snapshot, calls, leader, members);
        loop = new EventLoop(parts);
        awaitLeases(protocol.lease.awaited());
    }

    /** Keeps this node out of elections while a lease that it granted before its restart may still be valid. */
    private void awaitLeases(long nanos) {
        if (nanos > 0) {
            LOG.info(
                    "node {} will not take part in elections for {} ms, until earlier leases have expired",
                    context.node(),
                    nanos / 1_000_000);
            parts.protocol().driver.handle(new Input.AwaitLeases(nanos));
        }
    }

    /** The callbacks that the journal job needs when it writes the journal on the event loop's thread. */
    private final class JournalContext implements JournalJob.Context {

        @Override
        public boolean hasNoOtherWork() {
            Replica replica = parts.protocol().driver.replica();
            return replica.top() - replica.chosenUpTo() <= 1
                    && !parts.protocol().reads.hasRequestInFlight();
        }

        @Override
        public void flush() {
            parts.apply().applier.flush();
            parts.apply().check.flush();
        }

        @Override
        public void durable(long ticket) {
            parts.protocol().driver.durable(ticket);
        }

        @Override
        public void expireCalls() {
            loop.expireCalls();
        }
    }

    /** {@return the maximum command size that the cluster currently accepts} Any thread may call this. */
    int valueBytesMax() {
        return context.valueBytesMax(parts.snapshot().snapshots);
    }

    /** Stops all jobs except the loop, after they have finished their current work. */
    public void finishJobs() {
        storage().finish();
        apply().finish();
        check().finish();
        reader().finish();
        snapshotJob().finish();
        transfers().finish();
    }

    public NodeIdentity identity() {
        return context.identity();
    }

    public Execution<?, ?> execution() {
        return context.execution();
    }

    public Mailbox<EventDispatcher> mailbox() {
        return context.mailbox();
    }

    public JournalQueue storage() {
        return parts.storage();
    }

    public Applier apply() {
        return parts.apply().applier;
    }

    public CommandCheck check() {
        return parts.apply().check;
    }

    public LogReader reader() {
        return parts.protocol().reader;
    }

    SnapshotStore snapshotStore() {
        return parts.apply().snapshotStore;
    }

    public SnapshotJob snapshotJob() {
        return parts.snapshot().job;
    }

    public TransferJob transfers() {
        return parts.protocol().transfers;
    }

    public Driver driver() {
        return parts.protocol().driver;
    }

    public AdminDispatcher admin() {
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
        return parts.peers().network;
    }

    public PendingProposals proposals() {
        return parts.apply().proposals;
    }

    public PendingReads reads() {
        return parts.protocol().reads;
    }

    public Batcher batcher() {
        return parts.calls().batcher;
    }

    public Snapshots snapshots() {
        return parts.snapshot().snapshots;
    }

    public BootstrapBarrier bootstrapBarrier() {
        return parts.peers().bootstrapBarrier;
    }

    public FeatureLevelUpgrade featureLevelUpgrade() {
        return parts.peers().featureLevelUpgrade;
    }

    public TurnClock clock() {
        return context.clock();
    }

    public Deadlines deadlines() {
        return context.deadlines();
    }

    public Leadership leadership() {
        return parts.leader().leadership;
    }

    public AdmissionControl admissionControl() {
        return parts.leader().admissionControl;
    }

    public VoteObstacles voteObstacles() {
        return parts.leader().voteObstacles;
    }

    public FitnessReports fitnessReports() {
        return parts.protocol().fitnessReports;
    }

    public LeaderFitness leaderFitness() {
        return parts.leader().fitness;
    }

    public SlowdownDetector slowdowns() {
        return Objects.requireNonNull(
                parts.leader().slowdowns, "the host's catalog detects the slowdowns of a hosted group");
    }

    public MembershipMonitor membershipMonitor() {
        return parts.members().monitor;
    }

    public AutomaticMembership automaticMembership() {
        return Objects.requireNonNull(automaticMembership, "a hosted group has no automatic membership");
    }

    public GroupServices services() {
        return parts.calls().services;
    }

    public DivergenceDetector divergenceDetector() {
        return parts.protocol().divergenceDetector;
    }

    public LogBackfill backfill() {
        return backfill;
    }

    RequestBridge requests() {
        return parts.calls().requests;
    }

    LeaderCalls leaderCalls() {
        return parts.calls().leaderCalls;
    }
}
