package dev.multipaxos.runtime;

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
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.calls.ProposalOutcomes;
import dev.multipaxos.runtime.calls.ProposeCall;
import dev.multipaxos.runtime.copies.Copies;
import dev.multipaxos.runtime.copies.Program;
import dev.multipaxos.runtime.execution.Applier;
import dev.multipaxos.runtime.execution.ExecutedSessions;
import dev.multipaxos.runtime.execution.Execution;
import dev.multipaxos.runtime.execution.Intervals;
import dev.multipaxos.runtime.execution.SlotExecution;
import dev.multipaxos.runtime.execution.SnapshotRestorer;
import dev.multipaxos.runtime.journal.DiskPace;
import dev.multipaxos.runtime.journal.JournalJob;
import dev.multipaxos.runtime.journal.JournalWriter;
import dev.multipaxos.runtime.journal.LogReader;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.Job;
import dev.multipaxos.runtime.loop.Joining;
import dev.multipaxos.runtime.loop.LeaseClock;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.runtime.loop.NodeThread;
import dev.multipaxos.runtime.loop.Room;
import dev.multipaxos.runtime.loop.SessionGrace;
import dev.multipaxos.runtime.loop.StampClock;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.runtime.peer.AddressBook;
import dev.multipaxos.runtime.peer.FoundingWait;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.runtime.peer.PeerGate;
import dev.multipaxos.runtime.peer.Raising;
import dev.multipaxos.runtime.snapshot.JournalTrim;
import dev.multipaxos.runtime.snapshot.SnapshotJob;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.runtime.snapshot.TransferJob;
import dev.multipaxos.session.ClientSession;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.Edge;
import dev.multipaxos.wire.Levels;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Creates the components of a node and connects them, without starting them. */
final class NodeAssembly {
    private static final Logger LOG = NodeLog.of(NodeAssembly.class);

    /**
     * The maximum size of a snapshot chunk: small enough not to delay other messages, large enough for efficient reads.
     */
    private static final int PART_BYTES_MAX = 256 << 10;
    /**
     * The stack size of the thread that checks commands: half of the default. A nested command that can be decoded with
     * this stack can be decoded on any thread after it is chosen, even at startup, when code is not yet compiled and
     * stack frames are larger.
     */
    static final int CHECK_STACK_BYTES = 512 << 10;

    /**
     * The number of marks that a hosted group keeps to locate the first divergent result. It is small because a host
     * may run thousands of groups.
     */
    private static final int HOSTED_MARKS = 8;

    private final NodeSettings<?, ?> settings;
    private final int node;
    private final TimeSource time;
    private final NodeIdentity identity;
    private final Execution<?, ?> execution;
    private final Mailbox<Inbox> mailbox;
    private final Room room;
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
    private final Driver driver;
    private final EventLoop loop;

    /**
     * Assembles a node.
     * @param wiring the connections between the components, which a simulation can intercept
     * @param recovered the state recovered from the storage
     * @param execution the state machine after the replay
     * @param slots executes slots on the state machine
     * @param mailbox the event loop's mailbox
     * @param room the budget for pending calls
     * @param host the event loop's callbacks to the node
     */
    NodeAssembly(
            NodeSettings<?, ?> settings,
            Wiring wiring,
            Recovered recovered,
            Execution<?, ?> execution,
            SlotExecution slots,
            Mailbox<Inbox> mailbox,
            Room room,
            Meters meters,
            EventLoop.Host host) {
        this.settings = settings;
        this.node = settings.node();
        this.time = wiring.time();
        this.hosting = wiring.hosting();
        this.identity = recovered.identity();
        this.execution = execution;
        this.mailbox = mailbox;
        this.room = room;
        this.meters = meters;
        this.batchBytes = ProtocolNumbers.batchBytes(
                settings.limits(), identity.frameBytes(execution.levels().now()));
        Register members = execution.members().now();
        boolean alwaysAlone = members.version() == 0 && members.isOnly(node);
        this.lease = new LeaseClock(
                time,
                // a node that has always been alone has granted no lease
                alwaysAlone ? 0 : settings.timing().lease().toNanos(),
                alwaysAlone ? 0 : recovered.standing().leaseNanosMax());

        journal = new JournalWriter(settings.storage(), settings.group(), recovered.standing(), mailbox);
        storage = new JournalJob(
                journal,
                mailbox::poke,
                onLoop(settings),
                new Host(),
                new DiskPace(time, settings.timing().electionTimeout().toNanos() / 2),
                hosting == null ? meters : hosting.host().forces());
        handshake = new Handshake(identity, members, execution.identity()::instanceId);
        addresses = addresses(recovered, members);
        recovered.standing().pinned().forEach(handshake::pinned);
        handshake.require(execution.levels().now());
        Levels votedFor = Raising.raisedBy(recovered.durable().entries());
        if (votedFor != null) { // the vote for higher levels may still be chosen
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
                recovered.durable().executed(),
                new CallOutcomes(new ProposalOutcomes(session, mailbox), outcomes),
                mailbox,
                meters);
        apply.begin(recovered.past().snapshot().slot());

        snapshotJob =
                new SnapshotJob(node, identity.founding(), settings.storage().snapshots(), mailbox, time, meters);
        transfers = transfers(wiring);
        reader = new LogReader(
                settings.storage(), settings.group(), recovered.lost(), recovered.silentUpTo(), mailbox, transfers);

        reads = new PendingReads(outbox, apply, lease, retryNanos(), heartbeatNanos(), identity.firstNumber());
        driver = driver(wiring, recovered);
        loop = new EventLoop(settings, identity, parts(recovered, wiring), time, lease, host);
        awaitLeases(lease.awaited());
    }

    /** An address that a member announced overrides a configured one, which overrides the bootstrap configuration. */
    private AddressBook addresses(Recovered recovered, Register members) {
        AddressBook book = new AddressBook(identity.contact(), settings.transport(), members);
        book.learnAll(recovered.standing().contacts());
        Joining joining = settings.joining();
        if (joining != null) {
            book.learnAll(joining.contacts());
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
     * {@return the maximum bytes of responses that are batched into one client frame} It uses the initial frame limit,
     * which every client accepts.
     */
    private int gatheredBytesMax() {
        return identity.founding().frameBytesMax() - ProtocolNumbers.FRAME_OVERHEAD_BYTES;
    }

    private int answerBytesMax() {
        return settings.limits().frameBytes() - ProtocolNumbers.FRAME_OVERHEAD_BYTES;
    }

    private PendingProposals proposals(ClientSession<ProposeCall<?>> session, Wiring wiring) {
        // Within one run, a host may be removed from a group and added again as another member. The new member executes
        // the log of the old one, and must not mistake the session that is opened there for its own.
        long member = hosting == null ? 0 : (long) node << 32;
        SplittableRandom random = new SplittableRandom(identity.storageId() ^ identity.bootCount() ^ member);
        return new PendingProposals(
                session, () -> random.nextLong() | Long.MIN_VALUE, retryNanos(), wiring.sessions(), time.nanoTime());
    }

    private TransferJob transfers(Wiring wiring) {
        int frameBytes =
                // the limit that every member accepts, whenever it was started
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

    private Driver driver(Wiring wiring, Recovered recovered) {
        Replica replica = new Replica(
                node,
                identity.storageId(),
                wiring.configuration(ProtocolNumbers.configuration(identity.founding())),
                wiring.parameters(ProtocolNumbers.parameters(
                        settings, identity, execution.levels().now())),
                recovered.durable());
        return new Driver(
                replica,
                wiring.journal(storage, this::tellDurable),
                wiring.network(outbox),
                wiring.application(new Application(node, time, apply, reads, reader)));
    }

    private LoopParts parts(Recovered recovered, Wiring wiring) {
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
                founding(recovered),
                batcher,
                new Forwarder(
                        node,
                        batchBytes,
                        new Forwarder.Parts(outbox, batcher, room, check, execution),
                        identity.firstNumber()),
                proposals,
                reads,
                clients(batcher),
                snapshots(recovered),
                transfers,
                copies(wiring),
                execution.levels(),
                raising(),
                settings.listener(),
                meters,
                hosting == null ? null : hosting.host());
    }

    private Copies copies(Wiring wiring) {
        long millis = wiring.intervalMillis();
        boolean compares = millis > 0 && !execution.isWitness();
        if (compares) {
            Intervals intervals = new Intervals(settings.stateMachine(), millis, time, mailbox::add);
            if (hosting != null) {
                intervals.keepMarks(HOSTED_MARKS);
            }
            execution.sumUpBy(intervals);
        }
        return new Copies(
                node,
                compares ? program() : new Program(0, false),
                millis * 1_000_000 / 2,
                new CopiesHost(
                        driver.replica(), addresses, handshake, gate::connected, outbox, storage, settings.listener()));
    }

    private Program program() {
        return hosting == null ? Program.of(settings.stateMachine().getClass(), settings.version()) : hosting.program();
    }

    private FoundingWait founding(Recovered recovered) {
        return new FoundingWait(
                identity,
                founder -> outbox.send(founder, new Edge.PinRequest()),
                recovered.confirmed(),
                heartbeatNanos(),
                time.nanoTime());
    }

    private Batcher batcher(Wiring wiring) {
        StampClock clock = new StampClock(
                time::currentTimeMillis,
                hosting == null ? () -> time.nanoTime() / 1_000_000 : hosting.host()::runningMillis,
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
        return new Batcher(batchBytes, room, clock, grace);
    }

    private ClientService clients(Batcher batcher) {
        return new ClientService(
                settings,
                addresses::members,
                batchBytes,
                gatheredBytesMax(),
                answerBytesMax(),
                new ClientService.Parts(
                        execution, mailbox, outbox, batcher, reads, apply, outcomes, check, room, this::valueBytesMax));
    }

    private Snapshots snapshots(Recovered recovered) {
        JournalTrim trim = new JournalTrim(
                node,
                settings.retention(),
                recovered.past(),
                storage,
                transfers::lowestNeeded,
                slot -> driver.handle(new Input.Snapshotted(slot)));
        Snapshots made = new Snapshots(
                node,
                settings.retention(),
                recovered.past(),
                apply,
                snapshotJob,
                journal,
                trim,
                event -> event.accept(settings.listener()));
        made.watchKeys(settings.storage()::encryption);
        return made;
    }

    private Raising raising() {
        return new Raising(
                identity,
                batchBytes,
                ProtocolNumbers.CHUNK_BYTES + ProtocolNumbers.FRAME_OVERHEAD_BYTES,
                execution.levels(),
                execution.usesEvents(),
                handshake,
                gate::connected);
    }

    /** Keeps this node out of elections until all leases that a previous run may have granted have expired. */
    private void awaitLeases(long nanos) {
        if (nanos > 0) {
            LOG.info(
                    "node {} takes part in no election for {} ms, until earlier leases have expired",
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

    /** The callbacks that the journal needs in order to be written on the loop's thread. */
    private final class Host implements JournalJob.Host {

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
            tellDurable(ticket);
        }

        @Override
        public void expireCalls() {
            loop.expireCalls();
        }
    }

    private void tellDurable(long ticket) {
        driver.durable(ticket);
    }

    /**
     * {@return the maximum command size that the cluster currently accepts} Any thread may call this. The only member
     * of a cluster applies its own limit immediately, because it records the limit in the log before the command.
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
     * @param host the transport's thread that runs the loop's turns; null if the loop runs them on its own thread
     * @param failed called by a thread whose failure must stop the node
     * @return the threads, not yet started, in the order in which they end
     */
    List<Thread> threads(Transport.@Nullable Host host, Consumer<Throwable> failed) {
        Job turns = host == null
                ? loop
                : new HostedLoop(loop, mailbox, host, settings.timing().tick().toNanos());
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

    NodeIdentity identity() {
        return identity;
    }

    Execution<?, ?> execution() {
        return execution;
    }

    Mailbox<Inbox> mailbox() {
        return mailbox;
    }

    JournalJob storage() {
        return storage;
    }

    Applier apply() {
        return apply;
    }

    CommandCheck check() {
        return check;
    }

    LogReader reader() {
        return reader;
    }

    SnapshotJob snapshotJob() {
        return snapshotJob;
    }

    TransferJob transfers() {
        return transfers;
    }

    Driver driver() {
        return driver;
    }

    EventLoop loop() {
        return loop;
    }

    AddressBook addresses() {
        return addresses;
    }

    PeerGate gate() {
        return gate;
    }
}
