package dev.multipaxos.runtime.group;

import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.OrderedStateMachine;
import dev.multipaxos.ViewStateMachine;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.CallOutcomes;
import dev.multipaxos.runtime.calls.ClientOutcomes;
import dev.multipaxos.runtime.calls.ClientService;
import dev.multipaxos.runtime.calls.CommandAdmission;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.calls.Forwarder;
import dev.multipaxos.runtime.calls.LeaderCalls;
import dev.multipaxos.runtime.calls.LocalAdmission;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.calls.ProposalOutcomes;
import dev.multipaxos.runtime.calls.ProposeCall;
import dev.multipaxos.runtime.calls.ServiceRequestHandler;
import dev.multipaxos.runtime.calls.SessionProtection;
import dev.multipaxos.runtime.checkpoint.CheckpointStore;
import dev.multipaxos.runtime.clock.LeaseClock;
import dev.multipaxos.runtime.clock.LogClock;
import dev.multipaxos.runtime.clock.SessionGrace;
import dev.multipaxos.runtime.config.GroupConfig;
import dev.multipaxos.runtime.divergence.BuildFingerprint;
import dev.multipaxos.runtime.divergence.DivergenceDetector;
import dev.multipaxos.runtime.environment.Environment;
import dev.multipaxos.runtime.execution.Applier;
import dev.multipaxos.runtime.execution.ClusterFeatureLevels;
import dev.multipaxos.runtime.execution.DigestAccumulator;
import dev.multipaxos.runtime.execution.ExecutedSessions;
import dev.multipaxos.runtime.execution.Execution;
import dev.multipaxos.runtime.execution.SlotExecution;
import dev.multipaxos.runtime.execution.SnapshotRestorer;
import dev.multipaxos.runtime.feed.FeedLog;
import dev.multipaxos.runtime.feed.FeedService;
import dev.multipaxos.runtime.feed.LogBackfill;
import dev.multipaxos.runtime.feed.LogPeers;
import dev.multipaxos.runtime.journal.JournalJob;
import dev.multipaxos.runtime.journal.JournalQueue;
import dev.multipaxos.runtime.journal.JournalWriter;
import dev.multipaxos.runtime.journal.LogReader;
import dev.multipaxos.runtime.leadership.AdmissionControl;
import dev.multipaxos.runtime.leadership.ApplyTimer;
import dev.multipaxos.runtime.leadership.FastFailover;
import dev.multipaxos.runtime.leadership.FitnessReports;
import dev.multipaxos.runtime.leadership.LeaderFitness;
import dev.multipaxos.runtime.leadership.Leadership;
import dev.multipaxos.runtime.leadership.LeadershipTransfers;
import dev.multipaxos.runtime.leadership.LockService;
import dev.multipaxos.runtime.leadership.MetadataProposer;
import dev.multipaxos.runtime.leadership.PeerDiskStatus;
import dev.multipaxos.runtime.leadership.PeerProgress;
import dev.multipaxos.runtime.leadership.SlowdownDetector;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.runtime.loop.TurnClock;
import dev.multipaxos.runtime.membership.AutomaticMembership;
import dev.multipaxos.runtime.membership.FeatureLevelMonitor;
import dev.multipaxos.runtime.membership.MemberChanges;
import dev.multipaxos.runtime.membership.MembershipMonitor;
import dev.multipaxos.runtime.monitoring.Meters;
import dev.multipaxos.runtime.peer.AddressBook;
import dev.multipaxos.runtime.peer.BootstrapBarrier;
import dev.multipaxos.runtime.peer.FeatureGuard;
import dev.multipaxos.runtime.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.peer.FlowControl;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.runtime.peer.PeerGate;
import dev.multipaxos.runtime.peer.PeerLinks;
import dev.multipaxos.runtime.snapshot.JournalTrim;
import dev.multipaxos.runtime.snapshot.SnapshotJob;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.runtime.snapshot.TransferJob;
import dev.multipaxos.runtime.startup.MemberStart;
import dev.multipaxos.runtime.startup.ProtocolNumbers;
import dev.multipaxos.runtime.startup.RecoveredState;
import dev.multipaxos.runtime.store.QueryRunner;
import dev.multipaxos.runtime.store.StoreLifecycle;
import dev.multipaxos.session.ClientSession;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Creates the components of one member of a group and connects them, without starting them. */
public final class GroupAssembly {
    private static final Logger LOG = NodeLog.of(GroupAssembly.class);

    /**
     * The maximum size of a snapshot chunk: small enough not to delay other messages, large enough for efficient reads.
     */
    private static final int PART_BYTES_MAX = 256 << 10;

    private final GroupConfig<?, ?> settings;
    private final int node;
    private final TimeSource time;
    private final NodeIdentity identity;
    private final Execution<?, ?> execution;
    private final Mailbox<EventDispatcher> mailbox;
    private final RequestBudget requestBudget;
    private final Meters meters;
    private final int batchBytes;
    private final LeaseClock lease;
    private final Environment environment;

    // the journal and peer admission
    private final JournalWriter journal;
    private final JournalQueue storage;
    private final Handshake handshake;
    private final String configuredName;
    private final AddressBook addresses;
    private final PeerGate gate;
    private final Outbox outbox;
    private final FlowControl flow;

    // the state machine and the calls that wait for it
    private final PendingProposals proposals;
    private final ClientOutcomes outcomes;
    private final CommandCheck check;
    private final CommandAdmission<?> admission;
    private final Applier apply;

    // snapshots and catch-up
    private final SnapshotJob snapshotJob;
    private final TransferJob transfers;
    private final LogReader reader;

    private final PendingReads reads;
    private final ServiceRequestHandler serviceRequests;
    private final LeaderCalls leaderCalls;
    private final Driver driver;
    private final Batcher batcher;
    private final Snapshots snapshots;
    private final BootstrapBarrier bootstrapBarrier;
    private final FeatureLevelUpgrade featureLevelUpgrade;
    private final TurnClock clock;
    private final Leadership leadership;
    private final AdmissionControl admissionControl;
    private final FitnessReports fitnessReports;
    private final LeaderFitness leaderFitness;
    private final @Nullable SlowdownDetector slowdowns;
    private final MembershipMonitor membershipMonitor;
    private final EventLoop loop;
    private final FeedService feed;
    private final LockService locks;
    private final @Nullable AutomaticMembership automaticMembership;

    /**
     * Assembles a member.
     *
     * @param wiring the connections between the components, which a simulation can intercept
     * @param recoveredState the state recovered from the storage
     * @param execution the state machine after the replay
     * @param slots executes slots on the state machine
     * @param status supplies the member's status for operators
     */
    GroupAssembly(
            GroupConfig<?, ?> settings,
            MemberStart start,
            Environment environment,
            Wiring wiring,
            RecoveredState recoveredState,
            Execution<?, ?> execution,
            SlotExecution slots,
            Mailbox<EventDispatcher> mailbox,
            Supplier<NodeStatus> status) {
        this.settings = settings;
        this.node = settings.node();
        this.time = wiring.time();
        this.environment = environment;

        this.identity = recoveredState.identity();
        this.execution = execution;
        this.mailbox = mailbox;
        this.requestBudget = environment.requestBudget();
        this.meters = environment.meters();
        this.batchBytes = ProtocolNumbers.batchBytes(
                settings.limits(), identity.frameBytes(execution.levels().now()));
        Register members = execution.members().now();
        // A node that is rebuilding has lost its membership changes along with its state.
        boolean alwaysAlone = members.version() == 0
                && members.isOnly(node)
                && !recoveredState.durable().isRebuilding();
        this.lease = new LeaseClock(
                time,
                // a node that has always been the only member has granted no lease
                alwaysAlone ? 0 : settings.timing().lease().toNanos(),
                alwaysAlone ? 0 : recoveredState.journalMetadata().leaseNanosMax());

        journal = new JournalWriter(settings.storage(), settings.group(), recoveredState.journalMetadata(), mailbox);
        storage = environment.journal(journal, mailbox::poke, new JournalContext());
        handshake = new Handshake(identity, members, execution.identity()::instanceId);
        configuredName = start.cluster();
        addresses = addresses(recoveredState, start, members);
        recoveredState.journalMetadata().pinned().forEach(handshake::pinned);
        handshake.require(execution.levels().now());
        FeatureLevels votedFor =
                FeatureLevelUpgrade.raisedBy(recoveredState.durable().entries());
        // If this node has voted for a value that raises the feature levels, that value may still be chosen. Peers must
        // therefore already support the raised levels.
        if (votedFor != null) {
            handshake.require(votedFor);
        }
        gate = new PeerGate(handshake, journal, mailbox);
        clock = new TurnClock(time);
        outbox = new Outbox(
                settings.transport(),
                identity,
                journal,
                handshake::isLagging,
                environment.links(settings.timing(), clock));
        flow = new FlowControl(
                outbox, handshake::levels, settings.timing(), settings.limits().ring());

        ClientSession<ProposeCall<?>> session =
                new ClientSession<>(wiring.sessions().window());
        proposals = proposals(session, wiring);
        if (!environment.renewsIdleSession()) {
            proposals.letSessionLapse();
        }
        outcomes = new ClientOutcomes(gatheredBytesMax(), responseBytesMax(), mailbox);
        check = new CommandCheck(mailbox);
        admission = new CommandAdmission<>(settings, execution, environment.isHosted(), this::valueBytesMax);
        SnapshotStore snapshotStore = snapshotStore();
        enableViews();
        ApplyTimer applyTimer = new ApplyTimer(slots, time);
        SessionProtection protection =
                new SessionProtection(execution.levels()::now, execution::resultBytes, this::wantSessions);
        apply = new Applier(
                applyTimer,
                new SnapshotRestorer(snapshotStore, identity.bootstrapConfig(), execution),
                recoveredState.durable().executed(),
                new CallOutcomes(new ProposalOutcomes(session, mailbox), outcomes, protection::onResult),
                mailbox,
                meters,
                time::nanoTime);
        apply.begin(recoveredState.initialSnapshotState().snapshot().slot());

        snapshotJob = new SnapshotJob(node, identity.bootstrapConfig(), snapshotStore, mailbox, time, meters);
        transfers = transfers(wiring, snapshotStore);
        if (settings.stateMachine() instanceof CheckpointStateMachine<?, ?> machine) {
            // Delete the snapshot files whose slots are already durable in the state machine's own store, such as the
            // snapshot of a restored backup.
            transfers.discardBefore(machine.durableSlot() + 1);
        }
        reader = new LogReader(
                settings.storage(),
                settings.group(),
                recoveredState.lost(),
                recoveredState.silentUpTo(),
                mailbox,
                transfers);

        reads = new PendingReads(outbox, apply, lease, retryNanos(), heartbeatNanos(), identity.firstNumber());
        ServicePeers peers = new ServicePeers(handshake, outbox);
        serviceRequests = serviceRequests(peers);
        leaderCalls = new LeaderCalls(node, peers, serviceRequests, mailbox, time, identity.firstNumber());
        driver = driver(wiring, recoveredState);
        Replica replica = driver.replica();
        Supplier<Set<Integer>> connected = gate::connected;
        NodeListener listener = environment.listener();
        ClusterFeatureLevels levels = execution.levels();
        batcher = batcher(wiring);
        batcher.protectSessions(protection);
        bootstrapBarrier = bootstrapBarrier(recoveredState);
        Forwarder forwarder = new Forwarder(
                node,
                batchBytes,
                new Forwarder.Parts(outbox, batcher, requestBudget, check, admission, execution),
                identity.firstNumber());
        snapshots = snapshots(recoveredState);
        DivergenceDetector divergenceDetector = divergenceDetector(wiring);
        featureLevelUpgrade = newFeatureLevelUpgrade();
        FeatureGuard guard = new FeatureGuard(featureLevelUpgrade);
        admission.guardBy(guard);
        proposals.guardBy(guard);

        fitnessReports = new FitnessReports(
                settings.timing(),
                new FitnessReports.Parts(
                        replica, outbox, handshake, connected, applyTimer, apply::finishedUpTo, storage::writingNanos),
                clock);
        ClientService clients =
                clients(batcher, new PeerProgress(replica, addresses, fitnessReports, clock.nowNanos()));
        leadership = new Leadership(
                node,
                new Leadership.Parts(
                        replica,
                        batcher,
                        forwarder,
                        new LocalAdmission(
                                admission,
                                check,
                                batcher,
                                proposals,
                                settings.limits().pendingBytes()),
                        proposals,
                        reads,
                        leaderCalls,
                        clients,
                        featureLevelUpgrade,
                        listener,
                        meters,
                        new LeadershipTransfers.Parts(
                                replica, driver, outbox, handshake, addresses, connected, fitnessReports)),
                clock);
        admissionControl = new AdmissionControl(
                settings,
                new AdmissionControl.Parts(
                        replica,
                        driver,
                        storage,
                        apply,
                        batcher,
                        proposals,
                        clients,
                        snapshots,
                        listener,
                        environment,
                        fitnessReports,
                        new PeerDiskStatus.Parts(outbox, handshake, connected)),
                leadership,
                clock);
        leaderFitness = new LeaderFitness(
                new LeaderFitness.Parts(replica, addresses, leadership, admissionControl::isBehind),
                fitnessReports,
                clock);
        slowdowns = environment.isHosted()
                ? null
                : new SlowdownDetector(
                        replica, addresses, fitnessReports, batcher, requestBudget::rejected, clock.nowNanos());
        FeatureLevelMonitor levelMonitor = new FeatureLevelMonitor(
                node,
                new FeatureLevelMonitor.Parts(
                        driver, storage, handshake, batcher, levels, featureLevelUpgrade, listener),
                clock);
        membershipMonitor = new MembershipMonitor(
                settings,
                identity,
                new MembershipMonitor.Parts(
                        replica, storage, handshake, addresses, connected, levels, featureLevelUpgrade, listener),
                lease,
                clock);
        MemberChanges changes = new MemberChanges(
                settings,
                start.hasJoined(),
                identity,
                new MemberChanges.Parts(
                        replica,
                        driver,
                        storage,
                        outbox,
                        handshake,
                        addresses,
                        connected,
                        wiring::announcedStorage,
                        clients,
                        levels),
                leadership,
                admissionControl.disks(),
                clock);
        long seed = identity.storageId() ^ identity.bootCount() << 32 ^ environment.sessionSeed();
        MetadataProposer metadata =
                new MetadataProposer(execution.metadata(), leadership, handshake, reads, requestBudget, clock, seed);
        locks = new LockService(
                new LockService.Parts(
                        execution.locks(),
                        levels,
                        leadership,
                        metadata,
                        reads,
                        mailbox,
                        new RequestBudget(settings.limits().pendingCalls(), 0),
                        time),
                identity.cluster(),
                identity.bootstrapConfig().origin() != null || wiring.isRestored(),
                seed);
        feed = feed(metadata, recoveredState);
        clients.setFeed(feed::serve);
        clients.setLocks(locks::serve);
        automaticMembership = environment.isHosted()
                ? null
                : new AutomaticMembership(
                        identity,
                        start,
                        settings.transport(),
                        wiring.hostedReplicas(),
                        new AutomaticMembership.Parts(
                                replica,
                                changes,
                                metadata,
                                reads,
                                clients,
                                handshake,
                                bootstrapBarrier,
                                addresses,
                                admissionControl.disks(),
                                connected,
                                execution.members()::now),
                        clock);
        clients.setHandlers(
                changes,
                new AdminService(
                        settings,
                        new AdminService.Parts(mailbox, storage, apply, reader, reads, snapshots, transfers),
                        leadership,
                        clock,
                        status,
                        new KeyRotationRequests(environment::finishKeyRotation)));

        PeerMessageDispatcher frames = new PeerMessageDispatcher(
                settings,
                identity,
                new PeerMessageDispatcher.Parts(
                        replica,
                        driver,
                        storage,
                        apply,
                        outbox,
                        flow,
                        handshake,
                        addresses,
                        connected,
                        bootstrapBarrier,
                        forwarder,
                        proposals,
                        reads,
                        leaderCalls,
                        serviceRequests,
                        feed,
                        transfers,
                        divergenceDetector,
                        leaderFitness,
                        levels),
                leadership,
                admissionControl,
                changes,
                clock);
        EventDispatcher events = new EventDispatcher(
                node,
                new EventDispatcher.Parts(
                        replica,
                        driver,
                        storage,
                        apply,
                        reader,
                        outbox,
                        handshake,
                        addresses,
                        bootstrapBarrier,
                        batcher,
                        proposals,
                        reads,
                        leaderCalls,
                        serviceRequests,
                        clients,
                        snapshots,
                        transfers,
                        feed.backfill(),
                        divergenceDetector,
                        new FastFailover(driver, addresses, gate::connected, admissionControl.disks(), fitnessReports),
                        slowdowns,
                        listener),
                leadership,
                admissionControl,
                frames,
                changes,
                clock);
        WitnessSnapshotRequester witnessSnapshots = new WitnessSnapshotRequester(
                new WitnessSnapshotRequester.Parts(outbox, handshake, snapshots), leadership, clock.nowNanos());
        loop = new EventLoop(
                new EventLoop.Parts(
                        driver,
                        mailbox,
                        storage,
                        apply,
                        check,
                        outbox,
                        flow,
                        handshake,
                        connected,
                        bootstrapBarrier,
                        batcher,
                        forwarder,
                        proposals,
                        reads,
                        leaderCalls,
                        serviceRequests,
                        snapshots,
                        divergenceDetector,
                        featureLevelUpgrade),
                new EventLoop.Monitors(
                        leadership,
                        leaderFitness,
                        admissionControl,
                        levelMonitor,
                        membershipMonitor,
                        changes,
                        witnessSnapshots,
                        feed.backfill()),
                frames,
                events,
                time,
                clock,
                lease);
        awaitLeases(lease.awaited());
    }

    /**
     * Builds the address book. If a member has announced an address, that address is used. Otherwise an address that
     * this node learned when it joined takes precedence over the address in the bootstrap configuration.
     */
    private AddressBook addresses(RecoveredState recoveredState, MemberStart start, Register members) {
        AddressBook book = new AddressBook(identity.contact(), settings.transport(), members);
        book.learnAll(recoveredState.journalMetadata().contacts());
        book.learnAll(start.contacts());
        identity.bootstrapConfig()
                .members()
                .forEach(member -> book.learn(new Contact(member.node(), member.address(), 0)));
        return book;
    }

    private long retryNanos() {
        return settings.timing().electionTimeout().toNanos() * 2;
    }

    private long heartbeatNanos() {
        return settings.timing().heartbeat().toNanos();
    }

    /**
     * {@return the maximum total size of the responses that are batched into one frame for a client} The size is
     * derived from the cluster's initial frame limit, which every client accepts.
     */
    private int gatheredBytesMax() {
        return identity.bootstrapConfig().frameBytesMax() - ProtocolNumbers.FRAME_OVERHEAD_BYTES;
    }

    private int responseBytesMax() {
        return settings.limits().frameBytes() - ProtocolNumbers.FRAME_OVERHEAD_BYTES;
    }

    private PendingProposals proposals(ClientSession<ProposeCall<?>> session, Wiring wiring) {
        SplittableRandom random =
                new SplittableRandom(identity.storageId() ^ identity.bootCount() ^ environment.sessionSeed());
        return new PendingProposals(
                session, () -> random.nextLong() | Long.MIN_VALUE, retryNanos(), wiring.sessions(), time.nanoTime());
    }

    private ServiceRequestHandler serviceRequests(ServicePeers peers) {
        return new ServiceRequestHandler(
                new ServiceRequestHandler.Parts(
                        peers,
                        mailbox,
                        requestBudget,
                        apply::run,
                        execution::serve,
                        () -> identity.frameBytes(execution.levels().now()) - ProtocolNumbers.FRAME_OVERHEAD_BYTES),
                settings.timing().callDeadline().toNanos());
    }

    private SnapshotStore snapshotStore() {
        SnapshotStore files = settings.storage().snapshots();
        return settings.stateMachine() instanceof CheckpointStateMachine<?, ?> machine
                ? new CheckpointStore(machine, files, time)
                : files;
    }

    private void enableViews() {
        if (settings.stateMachine() instanceof ViewStateMachine<?, ?, ?> machine) {
            execution.enableViews(new QueryRunner(
                    machine.concurrentQueries(),
                    environment.queryThreads(),
                    Objects.requireNonNullElseGet(environment.storeLifecycle(), StoreLifecycle::new),
                    failure -> mailbox.add(loop -> {
                        throw failure;
                    })));
        }
    }

    private TransferJob transfers(Wiring wiring, SnapshotStore snapshotStore) {
        int frameBytes =
                // the frame limit that every member accepts, regardless of when the member was started
                identity.frameBytes(execution.levels().now());
        return new TransferJob(
                identity,
                settings,
                snapshotStore,
                journal,
                Math.min(PART_BYTES_MAX, frameBytes - ProtocolNumbers.FRAME_OVERHEAD_BYTES),
                apply::covered,
                mailbox,
                wiring.transferTime());
    }

    private Driver driver(Wiring wiring, RecoveredState recoveredState) {
        Replica replica = new Replica(
                node,
                identity.storageId(),
                wiring.configuration(ProtocolNumbers.configuration(identity.bootstrapConfig())),
                wiring.parameters(ProtocolNumbers.parameters(
                        settings, identity, execution.levels().now())),
                recoveredState.durable());
        return new Driver(
                replica,
                wiring.journal(storage, this::reportDurable),
                wiring.network(flow),
                wiring.application(new Application(node, time, apply, reads, reader)));
    }

    private DivergenceDetector divergenceDetector(Wiring wiring) {
        long millis = wiring.intervalMillis();
        boolean compares = millis > 0 && !execution.isWitness();
        if (compares) {
            DigestAccumulator digestAccumulator =
                    new DigestAccumulator(settings.stateMachine(), millis, time, mailbox::add);
            digestAccumulator.keepMarks(environment.digestMarks());
            execution.enableDigests(digestAccumulator);
        }
        return new DivergenceDetector(
                node,
                compares ? environment.program() : new BuildFingerprint(0, false),
                millis * 1_000_000 / 2,
                new DivergenceContext(
                        driver.replica(),
                        addresses,
                        handshake,
                        gate::connected,
                        outbox,
                        storage,
                        environment.listener()));
    }

    private BootstrapBarrier bootstrapBarrier(RecoveredState recoveredState) {
        return new BootstrapBarrier(
                identity,
                member -> outbox.send(member, new ControlMessage.PinRequest()),
                recoveredState.confirmed(),
                heartbeatNanos(),
                time.nanoTime());
    }

    private void wantSessions() {
        featureLevelUpgrade.wantSessions();
    }

    private Batcher batcher(Wiring wiring) {
        LogClock logClock =
                environment.logClock(execution::logTimeMillis, execution::timerMillis, apply::requestSessions);
        int largestBytes =
                Math.max(batchBytes, identity.valueBytes(execution.levels().now()));
        SessionGrace grace = new SessionGrace(
                logClock,
                new ExecutedSessions(execution, apply, mailbox),
                wiring.sessions().timeoutMillis(),
                largestBytes);
        Batcher.Downstream downstream = new Batcher.Downstream(
                apply::progress, () -> execution.levels().now().covers(FeatureLevels.ORDER));
        Batcher made = new Batcher(batchBytes, requestBudget, logClock, grace, downstream);
        if (environment.isHosted()) {
            made.growBatchesUpTo(largestBytes);
        }
        return made;
    }

    private FeedService feed(MetadataProposer proposer, RecoveredState recoveredState) {
        FeedLog log = new FeedLog(
                driver.replica(),
                apply,
                journal,
                reader,
                execution.metadata(),
                Math.min(PART_BYTES_MAX, gatheredBytesMax() / 2));
        journal.retainForCursors(
                execution.metadata()::retainedFrom,
                recoveredState.initialSnapshotState().trimmedUpTo());
        LogPeers peers = new LogPeers(
                new LogPeers.Parts(driver.replica(), mailbox, outbox, flow, handshake, gate::connected),
                identity.firstNumber());
        LogBackfill backfill = new LogBackfill(
                new LogBackfill.Parts(log, driver, storage, transfers, peers, clock),
                recoveredState.lost(),
                identity.bootstrapConfig().alpha());
        return new FeedService(
                new FeedService.Parts(log, proposer, reads, mailbox, peers, backfill, requestBudget, clock),
                identity.cluster());
    }

    private ClientService clients(Batcher batcher, PeerProgress peerProgress) {
        return new ClientService(
                settings,
                addresses::members,
                batchBytes,
                gatheredBytesMax(),
                responseBytesMax(),
                new ClientService.Parts(
                        execution,
                        mailbox,
                        outbox,
                        batcher,
                        reads,
                        apply,
                        outcomes,
                        check,
                        admission,
                        requestBudget,
                        this::valueBytesMax,
                        leaderCalls::leader,
                        peerProgress::isBehind));
    }

    private Snapshots snapshots(RecoveredState recoveredState) {
        JournalTrim trim = new JournalTrim(
                node,
                settings.retention(),
                recoveredState.initialSnapshotState(),
                storage,
                transfers::lowestNeeded,
                slot -> driver.handle(new Input.Snapshotted(slot)),
                transfers::discardBefore);
        trim.retainForCursors(execution.metadata()::retainedFrom);
        trim.retainForBackups(transfers.retention(), transfers::lowestExported);
        Snapshots made = new Snapshots(
                node,
                settings.retention(),
                recoveredState.initialSnapshotState(),
                apply,
                snapshotJob,
                journal,
                trim,
                event -> event.accept(environment.listener()));
        made.watchKeys(settings.storage()::encryption);
        return made;
    }

    private FeatureLevelUpgrade newFeatureLevelUpgrade() {
        FeatureLevelUpgrade upgrade = new FeatureLevelUpgrade(
                identity,
                batchBytes,
                ProtocolNumbers.CHUNK_BYTES + ProtocolNumbers.FRAME_OVERHEAD_BYTES,
                execution.levels(),
                execution.usesEvents(),
                handshake,
                gate::connected);
        upgrade.wantLocks(execution.locks()::isWanted);
        if (execution.hasService()) {
            upgrade.wantServices();
        }
        if (execution.hasMachineOf(OrderedStateMachine.class)) {
            upgrade.wantOrder();
        }
        upgrade.observe(execution.identity()::instanceId, this::hasExecutedProposals);
        return upgrade;
    }

    private boolean hasExecutedProposals() {
        return driver.replica().isLeader()
                && apply.executedUpTo() >= driver.replica().slotIn() - 1;
    }

    /** Keeps this node out of elections while a lease that it granted before its restart may still be valid. */
    private void awaitLeases(long nanos) {
        if (nanos > 0) {
            LOG.info(
                    "node {} will not take part in elections for {} ms, until earlier leases have expired",
                    node,
                    nanos / 1_000_000);
            driver.handle(new Input.AwaitLeases(nanos));
        }
    }

    /** The callbacks that the journal job needs when it writes the journal on the event loop's thread. */
    private final class JournalContext implements JournalJob.Context {

        @Override
        public boolean hasNoOtherWork() {
            Replica replica = driver.replica();
            return replica.top() - replica.chosenUpTo() <= 1 && !reads.hasRequestInFlight();
        }

        @Override
        public void flush() {
            apply.flush();
            check.flush();
        }

        @Override
        public void durable(long ticket) {
            reportDurable(ticket);
        }

        @Override
        public void expireCalls() {
            loop.expireCalls();
        }
    }

    private void reportDurable(long ticket) {
        driver.durable(ticket);
    }

    /**
     * {@return the maximum command size that the cluster currently accepts} Any thread may call this. If this node is
     * the cluster's only member, its configured limit applies immediately. That is safe because the node records the
     * limit in the log before it proposes a command.
     */
    int valueBytesMax() {
        return execution.members().now().isOnly(node) && !snapshots.isRebuilding()
                ? settings.limits().valueBytes()
                : identity.valueBytes(execution.levels().now());
    }

    /** Handles the replica's effects other than disk writes and network messages. */
    private record Application(int node, TimeSource time, Applier apply, PendingReads reads, LogReader reader)
            implements Driver.Application {

        @Override
        public void execute(long slot, Value value) {
            apply.execute(slot, value);
        }

        @Override
        public void readReady(long token, long slot) {
            reads.readReady(token, slot, node);
        }

        @Override
        public void readRefused(long token) {
            reads.readRefused(token, time.nanoTime());
        }

        @Override
        public void readLog(int to, long fromSlot, long toSlot, int maxBytes) {
            reader.read(to, fromSlot, toSlot, maxBytes);
        }
    }

    /** Stops all jobs except the loop, after they have finished their current work. */
    public void finishJobs() {
        storage.finish();
        apply.finish();
        check.finish();
        reader.finish();
        snapshotJob.finish();
        transfers.finish();
    }

    public NodeIdentity identity() {
        return identity;
    }

    public Execution<?, ?> execution() {
        return execution;
    }

    public Mailbox<EventDispatcher> mailbox() {
        return mailbox;
    }

    public JournalQueue storage() {
        return storage;
    }

    public Applier apply() {
        return apply;
    }

    public CommandCheck check() {
        return check;
    }

    public LogReader reader() {
        return reader;
    }

    public SnapshotJob snapshotJob() {
        return snapshotJob;
    }

    public TransferJob transfers() {
        return transfers;
    }

    public Driver driver() {
        return driver;
    }

    public EventLoop loop() {
        return loop;
    }

    /** {@return the value of {@link dev.multipaxos.NodeStatus.Members#cluster}} */
    String clusterName() {
        String name = configuredName.isEmpty() ? identity.bootstrapConfig().name() : configuredName;
        return name.isEmpty() ? Long.toHexString(identity.cluster()) : name;
    }

    public AddressBook addresses() {
        return addresses;
    }

    public PeerLinks links() {
        return outbox.links();
    }

    public PeerGate gate() {
        return gate;
    }

    public Handshake handshake() {
        return handshake;
    }

    public PendingProposals proposals() {
        return proposals;
    }

    public PendingReads reads() {
        return reads;
    }

    public Batcher batcher() {
        return batcher;
    }

    public Snapshots snapshots() {
        return snapshots;
    }

    public BootstrapBarrier bootstrapBarrier() {
        return bootstrapBarrier;
    }

    public FeatureLevelUpgrade featureLevelUpgrade() {
        return featureLevelUpgrade;
    }

    public TurnClock clock() {
        return clock;
    }

    public Leadership leadership() {
        return leadership;
    }

    public AdmissionControl admissionControl() {
        return admissionControl;
    }

    public FitnessReports fitnessReports() {
        return fitnessReports;
    }

    public LeaderFitness leaderFitness() {
        return leaderFitness;
    }

    public SlowdownDetector slowdowns() {
        return Objects.requireNonNull(slowdowns, "the host's catalog detects the slowdowns of a hosted group");
    }

    public MembershipMonitor membershipMonitor() {
        return membershipMonitor;
    }

    public AutomaticMembership automaticMembership() {
        return Objects.requireNonNull(automaticMembership, "a hosted group has no automatic membership");
    }

    LockService locks() {
        return locks;
    }

    FeedService feed() {
        return feed;
    }

    public LogBackfill backfill() {
        return feed.backfill();
    }

    ServiceRequestHandler serviceRequests() {
        return serviceRequests;
    }

    LeaderCalls leaderCalls() {
        return leaderCalls;
    }
}
