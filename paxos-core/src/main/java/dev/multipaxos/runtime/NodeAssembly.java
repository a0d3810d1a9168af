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

/** The parts of a node, put together room by room, not started yet. */
final class NodeAssembly {
    private static final Logger LOG = NodeLog.of(NodeAssembly.class);

    /** The largest part of a snapshot: small enough to wait for, large enough to be read in one go. */
    private static final int PART_BYTES_MAX = 256 << 10;
    /**
     * Half of what a thread has by default: a command whose nesting fits here fits wherever it is decoded once it is chosen, at a start
     * too, when nothing is compiled and each call takes more.
     */
    static final int CHECK_STACK_BYTES = 512 << 10;

    /** Of thousands of groups each can spare few bytes for telling which answer was the first to differ. */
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

    // the journal, and who may speak to this node
    private final JournalWriter journal;
    private final JournalJob storage;
    private final Handshake handshake;
    private final AddressBook addresses;
    private final PeerGate gate;
    private final Outbox outbox;

    // the state machine, and those who wait for it
    private final PendingProposals proposals;
    private final ClientOutcomes outcomes;
    private final CommandCheck check;
    private final Applier apply;

    // snapshots, and members that lag
    private final SnapshotJob snapshotJob;
    private final TransferJob transfers;
    private final LogReader reader;

    private final PendingReads reads;
    private final Driver driver;
    private final EventLoop loop;

    /**
     * Puts a node together.
     *
     * @param settings what it was told
     * @param wiring how its parts are connected
     * @param recovered what it found on its disk
     * @param execution its state machine, as far as the disk went
     * @param slots what is asked to execute with it
     * @param mailbox the loop's
     * @param room what may wait
     * @param meters who measures it
     * @param host the node, as its loop sees it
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
                alwaysAlone ? 0 : settings.timing().lease().toNanos(), // nobody has a lease from it
                alwaysAlone ? 0 : recovered.standing().leaseNanosMax());

        journal = new JournalWriter(settings.storage(), settings.group(), recovered.standing(), mailbox);
        storage = new JournalJob(
                journal,
                mailbox::poke,
                onLoop(settings),
                new Host(),
                new DiskPace(time, settings.timing().election().toNanos() / 2),
                hosting == null ? meters : hosting.host().forces());
        handshake = new Handshake(identity, members, execution.identity()::instanceId);
        addresses = addresses(recovered, members);
        recovered.standing().pinned().forEach(handshake::pinned);
        handshake.require(execution.levels().now());
        Levels votedFor = Raising.raisedBy(recovered.durable().entries());
        if (votedFor != null) { // it may yet be chosen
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

    /** Who has said where he is counts more than people, and these more than the founding record. */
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
        return settings.timing().election().toNanos() * 2;
    }

    private long heartbeatNanos() {
        return settings.timing().heartbeat().toNanos();
    }

    /** {@return the bytes of answers that are gathered for a client in one frame: whatever limits it knows} */
    private int gatheredBytesMax() {
        return identity.founding().frameBytesMax() - ProtocolNumbers.FRAME_OVERHEAD_BYTES;
    }

    private int answerBytesMax() {
        return settings.limits().frameBytes() - ProtocolNumbers.FRAME_OVERHEAD_BYTES;
    }

    private PendingProposals proposals(ClientSession<ProposeCall<?>> session, Wiring wiring) {
        // A host may be one member of a group after the other within one life. The later one executes the log of the
        // earlier one, and must not take the session that is opened there for its own.
        long member = hosting == null ? 0 : (long) node << 32;
        SplittableRandom random = new SplittableRandom(identity.storageId() ^ identity.bootCount() ^ member);
        return new PendingProposals(
                session, () -> random.nextLong() | Long.MIN_VALUE, retryNanos(), wiring.sessions(), time.nanoTime());
    }

    private TransferJob transfers(Wiring wiring) {
        int frameBytes =
                identity.frameBytes(execution.levels().now()); // what every member takes, whenever it was started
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

    /** What an earlier life may have granted ends before this one takes part in an election. */
    private void awaitLeases(long nanos) {
        if (nanos > 0) {
            LOG.info(
                    "node {} takes part in no election for {} ms, as long as leases may last", node, nanos / 1_000_000);
            driver.handle(new Input.AwaitLeases(nanos));
        }
    }

    private static JournalJob.OnLoop onLoop(NodeSettings<?, ?> settings) {
        if (settings.forcesOnLoop()) {
            return JournalJob.OnLoop.ALWAYS;
        }
        return settings.storage().takesTwoThreads() ? JournalJob.OnLoop.WHEN_CALM : JournalJob.OnLoop.NEVER;
    }

    /** What the journal must know of the loop, to be written there. */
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
     * {@return the largest command that the cluster takes now; any thread} Who is alone takes its own at once, having said so in the log
     * before.
     */
    int valueBytesMax() {
        return execution.members().now().isOnly(node)
                ? settings.limits().valueBytes()
                : identity.valueBytes(execution.levels().now());
    }

    /** Where the replica's wishes that are neither disk nor network go. */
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
     * Makes the threads.
     *
     * @param host the transport's thread that takes the loop's turns; null if it is to have its own
     * @param failed is told, by one of them, that the node must stop
     * @return all of them, in the order in which they end; not started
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

    /** Ends the jobs behind the loop, after what they are at. */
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
