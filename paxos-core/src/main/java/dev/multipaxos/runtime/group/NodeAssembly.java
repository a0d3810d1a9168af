package dev.multipaxos.runtime.group;

import dev.multipaxos.core.Input;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.CallOutcomes;
import dev.multipaxos.runtime.calls.ClientOutcomes;
import dev.multipaxos.runtime.calls.ClientService;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.calls.Forwarder;
import dev.multipaxos.runtime.calls.LeaderCalls;
import dev.multipaxos.runtime.calls.MemberRequests;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.calls.ProposalOutcomes;
import dev.multipaxos.runtime.calls.ProposeCall;
import dev.multipaxos.runtime.divergence.BuildFingerprint;
import dev.multipaxos.runtime.divergence.DivergenceDetector;
import dev.multipaxos.runtime.environment.Hosting;
import dev.multipaxos.runtime.execution.Applier;
import dev.multipaxos.runtime.execution.DigestAccumulator;
import dev.multipaxos.runtime.execution.ExecutedSessions;
import dev.multipaxos.runtime.execution.Execution;
import dev.multipaxos.runtime.execution.SlotExecution;
import dev.multipaxos.runtime.execution.SnapshotRestorer;
import dev.multipaxos.runtime.journal.JournalJob;
import dev.multipaxos.runtime.journal.JournalWriter;
import dev.multipaxos.runtime.journal.LogReader;
import dev.multipaxos.runtime.journal.SyncLatency;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.Job;
import dev.multipaxos.runtime.loop.JoinConfig;
import dev.multipaxos.runtime.loop.LeaseClock;
import dev.multipaxos.runtime.loop.LogClock;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.runtime.loop.NodeThread;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.runtime.loop.SessionGrace;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.runtime.peer.AddressBook;
import dev.multipaxos.runtime.peer.BootstrapBarrier;
import dev.multipaxos.runtime.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.runtime.peer.PeerGate;
import dev.multipaxos.runtime.snapshot.JournalTrim;
import dev.multipaxos.runtime.snapshot.SnapshotJob;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.runtime.snapshot.TransferJob;
import dev.multipaxos.runtime.startup.ProtocolNumbers;
import dev.multipaxos.runtime.startup.RecoveredState;
import dev.multipaxos.session.ClientSession;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Creates the components of a node and connects them, without starting them. */
public final class NodeAssembly {
    private static final Logger LOG = NodeLog.of(NodeAssembly.class);

    /**
     * The maximum size of a snapshot chunk: small enough not to delay other messages, large enough for efficient reads.
     */
    private static final int PART_BYTES_MAX = 256 << 10;
    /**
     * The stack size of the thread that checks commands: half of the default. If a deeply nested command can be decoded
     * with this smaller stack, any thread can decode the command after it is chosen. This holds even at startup, when
     * code is not yet compiled and stack frames are larger.
     */
    public static final int CHECK_STACK_BYTES = 512 << 10;

    /**
     * The number of marks (samples of the running hash of the results) that a hosted group keeps, in order to locate
     * the first result that differs between members. The number is small because a host may run thousands of groups.
     */
    private static final int HOSTED_MARKS = 8;

    private final NodeSettings<?, ?> settings;
    private final int node;
    private final TimeSource time;
    private final NodeIdentity identity;
    private final Execution<?, ?> execution;
    private final Mailbox<EventDispatcher> mailbox;
    private final RequestBudget requestBudget;
    private final Meters meters;
    private final int batchBytes;
    private final LeaseClock lease;
    private final @Nullable Hosting hosting;

    // the journal and peer admission
    private final JournalWriter journal;
    private final JournalJob storage;
    private final Handshake handshake;
    private final AddressBook addresses;
    private final PeerGate gate;
    private final Outbox outbox;

    // the state machine and the calls that wait for it
    private final PendingProposals proposals;
    private final ClientOutcomes outcomes;
    private final CommandCheck check;
    private final Applier apply;

    // snapshots and catch-up
    private final SnapshotJob snapshotJob;
    private final TransferJob transfers;
    private final LogReader reader;

    private final PendingReads reads;
    private final MemberRequests memberRequests;
    private final LeaderCalls leaderCalls;
    private final Driver driver;
    private final EventLoop loop;

    /**
     * Assembles a node.
     *
     * @param wiring the connections between the components, which a simulation can intercept
     * @param recoveredState the state recovered from the storage
     * @param execution the state machine after the replay
     * @param slots executes slots on the state machine
     * @param mailbox the event loop's mailbox
     * @param requestBudget the budget for pending calls
     * @param context the event loop's callbacks to the node
     */
    NodeAssembly(
            NodeSettings<?, ?> settings,
            Wiring wiring,
            RecoveredState recoveredState,
            Execution<?, ?> execution,
            SlotExecution slots,
            Mailbox<EventDispatcher> mailbox,
            RequestBudget requestBudget,
            Meters meters,
            EventLoop.Context context) {
        this.settings = settings;
        this.node = settings.node();
        this.time = wiring.time();
        this.hosting = wiring.hosting();
        this.identity = recoveredState.identity();
        this.execution = execution;
        this.mailbox = mailbox;
        this.requestBudget = requestBudget;
        this.meters = meters;
        this.batchBytes = ProtocolNumbers.batchBytes(
                settings.limits(), identity.frameBytes(execution.levels().now()));
        Register members = execution.members().now();
        boolean alwaysAlone = members.version() == 0 && members.isOnly(node);
        this.lease = new LeaseClock(
                time,
                // a node that has always been alone has granted no lease
                alwaysAlone ? 0 : settings.timing().lease().toNanos(),
                alwaysAlone ? 0 : recoveredState.journalMetadata().leaseNanosMax());

        journal = new JournalWriter(settings.storage(), settings.group(), recoveredState.journalMetadata(), mailbox);
        storage = new JournalJob(
                journal,
                mailbox::poke,
                onLoop(settings),
                new Host(),
                new SyncLatency(time, settings.timing().electionTimeout().toNanos() / 2),
                hosting == null ? meters : hosting.context().forces());
        handshake = new Handshake(identity, members, execution.identity()::instanceId);
        addresses = addresses(recoveredState, members);
        recoveredState.journalMetadata().pinned().forEach(handshake::pinned);
        handshake.require(execution.levels().now());
        FeatureLevels votedFor =
                FeatureLevelUpgrade.raisedBy(recoveredState.durable().entries());
        // this node voted for a value that raises the feature levels, and that value may still be chosen
        if (votedFor != null) {
            handshake.require(votedFor);
        }
        gate = new PeerGate(handshake, journal, mailbox);
        outbox = new Outbox(settings.transport(), identity, journal, handshake::isLagging);

        ClientSession<ProposeCall<?>> session =
                new ClientSession<>(wiring.sessions().window());
        proposals = proposals(session, wiring);
        outcomes = new ClientOutcomes(gatheredBytesMax(), answerBytesMax(), mailbox);
        check = new CommandCheck(mailbox);
        apply = new Applier(
                slots,
                new SnapshotRestorer(settings.storage().snapshots(), identity.founding(), execution),
                recoveredState.durable().executed(),
                new CallOutcomes(new ProposalOutcomes(session, mailbox), outcomes),
                mailbox,
                meters);
        apply.begin(recoveredState.initialSnapshotState().snapshot().slot());

        snapshotJob =
                new SnapshotJob(node, identity.founding(), settings.storage().snapshots(), mailbox, time, meters);
        transfers = transfers(wiring);
        reader = new LogReader(
                settings.storage(),
                settings.group(),
                recoveredState.lost(),
                recoveredState.silentUpTo(),
                mailbox,
                transfers);

        reads = new PendingReads(outbox, apply, lease, retryNanos(), heartbeatNanos(), identity.firstNumber());
        ServicePeers peers = new ServicePeers(handshake, outbox);
        memberRequests = memberRequests(peers);
        leaderCalls = new LeaderCalls(node, peers, memberRequests, mailbox, time, identity.firstNumber());
        driver = driver(wiring, recoveredState);
        loop = new EventLoop(settings, identity, parts(recoveredState, wiring), time, lease, context);
        awaitLeases(lease.awaited());
    }

    /**
     * Builds the address book. If a member has announced an address, that address is used. Otherwise the join
     * configuration takes precedence over the bootstrap configuration.
     */
    private AddressBook addresses(RecoveredState recoveredState, Register members) {
        AddressBook book = new AddressBook(identity.contact(), settings.transport(), members);
        book.learnAll(recoveredState.journalMetadata().contacts());
        JoinConfig joinConfig = settings.joinConfig();
        if (joinConfig != null) {
            book.learnAll(joinConfig.contacts());
        }
        identity.founding().members().forEach(founder -> book.learn(new Contact(founder.node(), founder.address(), 0)));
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
        return identity.founding().frameBytesMax() - ProtocolNumbers.FRAME_OVERHEAD_BYTES;
    }

    private int answerBytesMax() {
        return settings.limits().frameBytes() - ProtocolNumbers.FRAME_OVERHEAD_BYTES;
    }

    private PendingProposals proposals(ClientSession<ProposeCall<?>> session, Wiring wiring) {
        // Without restarting, a host may be removed from a group and added again as a different member. The new member
        // executes the slot that opened the old member's session, and must not mistake that session for its own. The
        // member id is therefore part of the random seed.
        long member = hosting == null ? 0 : (long) node << 32;
        SplittableRandom random = new SplittableRandom(identity.storageId() ^ identity.bootCount() ^ member);
        return new PendingProposals(
                session, () -> random.nextLong() | Long.MIN_VALUE, retryNanos(), wiring.sessions(), time.nanoTime());
    }

    private MemberRequests memberRequests(ServicePeers peers) {
        return new MemberRequests(
                new MemberRequests.Parts(
                        peers,
                        mailbox,
                        requestBudget,
                        apply::run,
                        execution::serve,
                        () -> identity.frameBytes(execution.levels().now()) - ProtocolNumbers.FRAME_OVERHEAD_BYTES),
                settings.timing().callDeadline().toNanos());
    }

    private TransferJob transfers(Wiring wiring) {
        int frameBytes =
                // the frame limit that every member accepts, regardless of when the member was started
                identity.frameBytes(execution.levels().now());
        return new TransferJob(
                identity,
                settings,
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
                wiring.configuration(ProtocolNumbers.configuration(identity.founding())),
                wiring.parameters(ProtocolNumbers.parameters(
                        settings, identity, execution.levels().now())),
                recoveredState.durable());
        return new Driver(
                replica,
                wiring.journal(storage, this::reportDurable),
                wiring.network(outbox),
                wiring.application(new Application(node, time, apply, reads, reader)));
    }

    private LoopParts parts(RecoveredState recoveredState, Wiring wiring) {
        Batcher batcher = batcher(wiring);
        return new LoopParts(
                driver,
                mailbox,
                storage,
                apply,
                check,
                reader,
                outbox,
                handshake,
                addresses,
                gate::connected,
                wiring::announcedStorage,
                founding(recoveredState),
                batcher,
                new Forwarder(
                        node,
                        batchBytes,
                        new Forwarder.Parts(outbox, batcher, requestBudget, check, execution),
                        identity.firstNumber()),
                proposals,
                reads,
                leaderCalls,
                memberRequests,
                clients(batcher),
                snapshots(recoveredState),
                transfers,
                divergenceDetector(wiring),
                execution.levels(),
                featureLevelUpgrade(),
                settings.listener(),
                meters,
                hosting == null ? null : hosting.context());
    }

    private DivergenceDetector divergenceDetector(Wiring wiring) {
        long millis = wiring.intervalMillis();
        boolean compares = millis > 0 && !execution.isWitness();
        if (compares) {
            DigestAccumulator digestAccumulator =
                    new DigestAccumulator(settings.stateMachine(), millis, time, mailbox::add);
            if (hosting != null) {
                digestAccumulator.keepMarks(HOSTED_MARKS);
            }
            execution.enableDigests(digestAccumulator);
        }
        return new DivergenceDetector(
                node,
                compares ? program() : new BuildFingerprint(0, false),
                millis * 1_000_000 / 2,
                new DivergenceContext(
                        driver.replica(), addresses, handshake, gate::connected, outbox, storage, settings.listener()));
    }

    private BuildFingerprint program() {
        return hosting == null
                ? BuildFingerprint.of(settings.stateMachine().getClass(), settings.version())
                : hosting.program();
    }

    private BootstrapBarrier founding(RecoveredState recoveredState) {
        return new BootstrapBarrier(
                identity,
                founder -> outbox.send(founder, new ControlMessage.PinRequest()),
                recoveredState.confirmed(),
                heartbeatNanos(),
                time.nanoTime());
    }

    private Batcher batcher(Wiring wiring) {
        LogClock clock = new LogClock(
                time::currentTimeMillis,
                hosting == null ? () -> time.nanoTime() / 1_000_000 : hosting.context()::runningMillis,
                execution::logTimeMillis,
                execution::timerMillis,
                apply::askSessions);
        if (hosting != null) {
            clock.readRarely();
        }
        SessionGrace grace = new SessionGrace(
                clock,
                new ExecutedSessions(execution, apply, mailbox),
                wiring.sessions().timeoutMillis(),
                Math.max(batchBytes, identity.valueBytes(execution.levels().now())));
        return new Batcher(batchBytes, requestBudget, clock, grace);
    }

    private ClientService clients(Batcher batcher) {
        return new ClientService(
                settings,
                addresses::members,
                batchBytes,
                gatheredBytesMax(),
                answerBytesMax(),
                new ClientService.Parts(
                        execution,
                        mailbox,
                        outbox,
                        batcher,
                        reads,
                        apply,
                        outcomes,
                        check,
                        requestBudget,
                        this::valueBytesMax,
                        leaderCalls::leader));
    }

    private Snapshots snapshots(RecoveredState recoveredState) {
        JournalTrim trim = new JournalTrim(
                node,
                settings.retention(),
                recoveredState.initialSnapshotState(),
                storage,
                transfers::lowestNeeded,
                slot -> driver.handle(new Input.Snapshotted(slot)));
        Snapshots made = new Snapshots(
                node,
                settings.retention(),
                recoveredState.initialSnapshotState(),
                apply,
                snapshotJob,
                journal,
                trim,
                event -> event.accept(settings.listener()));
        made.watchKeys(settings.storage()::encryption);
        return made;
    }

    private FeatureLevelUpgrade featureLevelUpgrade() {
        FeatureLevelUpgrade upgrade = new FeatureLevelUpgrade(
                identity,
                batchBytes,
                ProtocolNumbers.CHUNK_BYTES + ProtocolNumbers.FRAME_OVERHEAD_BYTES,
                execution.levels(),
                execution.usesEvents(),
                handshake,
                gate::connected);
        if (execution.hasService()) {
            upgrade.wantServices();
        }
        return upgrade;
    }

    /** Keeps this node out of elections while a lease from a previous run may still be valid. */
    private void awaitLeases(long nanos) {
        if (nanos > 0) {
            LOG.info(
                    "node {} will not take part in elections for {} ms, until earlier leases have expired",
                    node,
                    nanos / 1_000_000);
            driver.handle(new Input.AwaitLeases(nanos));
        }
    }

    private static JournalJob.OnLoop onLoop(NodeSettings<?, ?> settings) {
        if (settings.forcesOnLoop()) {
            return JournalJob.OnLoop.ALWAYS;
        }
        return settings.storage().takesTwoThreads() ? JournalJob.OnLoop.WHEN_CALM : JournalJob.OnLoop.NEVER;
    }

    /** The callbacks that the journal job needs when it writes the journal on the event loop's thread. */
    private final class Host implements JournalJob.Context {

        @Override
        public boolean isCalm() {
            Replica replica = driver.replica();
            return replica.top() - replica.chosenUpTo() <= 1 && !reads.isAsking();
        }

        @Override
        public void handOver() {
            apply.handOver();
            check.handOver();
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
     * the cluster's only member, its configured limit applies immediately, because the node records that limit in the
     * log before it proposes the command.
     */
    int valueBytesMax() {
        return execution.members().now().isOnly(node)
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

    /**
     * Creates the threads.
     *
     * @param host the transport thread on which the event loop runs; null if the loop has its own thread
     * @param failed called by a thread whose failure must stop the node
     * @return the threads, not yet started, in the order in which they end
     */
    List<Thread> threads(Transport.@Nullable Host host, Consumer<Throwable> failed) {
        Job turns = host == null
                ? loop
                : new TransportThreadLoop(
                        loop, mailbox, host, settings.timing().tick().toNanos());
        return List.of(
                thread("loop", turns, failed),
                thread("storage", storage, failed),
                thread("apply", apply, failed),
                new Thread(null, thread("check", check, failed), "paxos-" + node + "-check", CHECK_STACK_BYTES),
                thread("catchup", reader, failed),
                thread("snapshot", snapshotJob, failed),
                thread("transfer", transfers, failed));
    }

    private Thread thread(String name, Job job, Consumer<Throwable> failed) {
        return new NodeThread("paxos-" + node + "-" + name, job, failed);
    }

    /** Stops all jobs except the loop, after they have finished their current work. */
    void finishJobs() {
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

    public JournalJob storage() {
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

    AddressBook addresses() {
        return addresses;
    }

    public PeerGate gate() {
        return gate;
    }
}
