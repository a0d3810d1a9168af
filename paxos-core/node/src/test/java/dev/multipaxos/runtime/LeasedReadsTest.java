package dev.multipaxos.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.SteppedLoop;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.calls.CallOutcomes;
import dev.multipaxos.runtime.calls.ClientOutcomes;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.calls.ProposalOutcomes;
import dev.multipaxos.runtime.calls.ReadCall;
import dev.multipaxos.runtime.group.EventDispatcher;
import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.peer.Outbox;
import dev.multipaxos.runtime.replication.peer.PeerLinks;
import dev.multipaxos.runtime.state.clock.LeaseClock;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.runtime.state.execution.ApplyStall;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.SnapshotRestorer;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.sender.ClientSession;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests lease reads on the leader of a three-member cluster. The test controls the clock. */
class LeasedReadsTest {

    private static final class StatelessMachine implements StateMachine<Bytes, Bytes> {
        @Override
        public Bytes apply(Context at, Bytes command) {
            return command;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    /** Completes every fsync immediately and records the messages that are sent. */
    private final class Ports implements Driver.Journal, Driver.Network, Driver.Application {
        private final List<Message> sent = new ArrayList<>();

        @Override
        public void append(Record record, Ballot promised) {}

        @Override
        public void sync(long ticket) {
            driver.durable(ticket);
        }

        @Override
        public void send(int to, Message message) {
            sent.add(message);
        }

        @Override
        public void flush() {}

        @Override
        public void execute(long slot, Value value) {}

        @Override
        public void readReady(long token, long slot) {
            reads.readReady(token, slot, 1);
        }

        @Override
        public void readRefused(long token) {
            reads.readRefused(token, nanos);
        }

        @Override
        public void readLog(int to, long fromSlot, long toSlot, int maxBytes) {}
    }

    private static final NodeIdentity IDENTITY =
            NodeIdentity.of(1, HeapSnapshots.FOUNDING, Bytes.utf8("founding"), 1, 1, 1);

    private long nanos = -1_000;
    private final LeaseClock clock = new LeaseClock(
            new TimeSource() {
                @Override
                public long nanoTime() {
                    return nanos;
                }

                @Override
                public long currentTimeMillis() {
                    return 0;
                }
            },
            100,
            0);
    private final Mailbox<EventDispatcher> mailbox = new Mailbox<>(1 << 20);
    private final RequestBudget requestBudget = new RequestBudget(1 << 20, 0);
    private final Execution<Bytes, Bytes> execution =
            new Execution<>(new StatelessMachine(), Codec.bytes(), Codec.bytes(), new Sessions(SessionRules.STANDARD));
    private final Applier apply = new Applier(
            execution,
            new SnapshotRestorer(new HeapSnapshots(), HeapSnapshots.FOUNDING, execution),
            0,
            new CallOutcomes(
                    new ProposalOutcomes(new ClientSession<>(SessionRules.STANDARD.window()), mailbox),
                    new ClientOutcomes(1_000, 1_000, mailbox)),
            mailbox,
            new Meters(1, TimeSource.SYSTEM),
            () -> 0,
            new ApplyStall());
    private final PendingReads reads = new PendingReads(
            new Outbox(
                    FakePorts.unused(Transport.class),
                    IDENTITY,
                    journal(),
                    node -> false,
                    new PeerLinks(Timing.defaults(), new TurnClock(TimeSource.SYSTEM))),
            apply,
            clock,
            new SteppedLoop().deadlines(),
            1_000,
            1_000,
            1);
    private final Ports ports = new Ports();
    private final Driver driver = new Driver(
            new Replica(1, Configuration.majority(1, 2, 3), Parameters.DEFAULT.withLease(100, 90), Durable.EMPTY),
            ports,
            ports,
            ports);

    private JournalWriter journal() {
        return new JournalWriter(FakePorts.emptyStorage(), 1, new JournalMetadata(), mailbox);
    }

    @BeforeEach
    void lead() {
        while (ports.sent.isEmpty()) {
            turn(new Input.Tick());
        }
        Ballot asked = ((Message.PreVote) ports.sent.get(0)).ballot();
        turn(new Input.Received(2, new Message.PreVoteReply(asked, true, Ballot.ZERO, 0)));
        Ballot ballot = driver.replica().ballot();
        turn(new Input.Received(
                2, new Message.Promise(ballot, 1, 1, Long.MAX_VALUE, List.of(), 0, 0, List.of(), false)));
        assertThat(driver.replica().isLeader()).isTrue();
        turn(new Input.Received(2, new Message.HeartbeatAck(ballot, 0, 0, 100, 0)));
        assertThat(driver.replica().leaseUntil()).isEqualTo(90);
        ports.sent.clear();
    }

    private void turn(Input... inputs) {
        driver.handle(new Input.Now(clock.now()));
        for (Input input : inputs) {
            driver.handle(input);
        }
        reads.requestReadIndex(driver, () -> true, nanos);
        driver.endTurn();
        clock.heldUntil(driver.replica().leaseUntil());
        apply.flush();
    }

    private CompletableFuture<Integer> read() {
        assertThat(requestBudget.enter(1, 0)).isTrue();
        ReadCall<Integer> call =
                new ReadCall<>(requestBudget, Freshness.of(Consistency.LEASE), at -> 7, Long.MAX_VALUE);
        reads.add(call.terms().guarantee(), call);
        return call.future();
    }

    @Test
    void a_leader_with_a_lease_serves_a_read_without_sending_messages() {
        CompletableFuture<Integer> read = read();
        turn();
        apply.work(10);
        assertThat(read).isCompletedWithValue(7);
        assertThat(ports.sent).isEmpty();
    }

    @Test
    void a_lease_renewed_in_the_same_loop_iteration_as_a_read_serves_that_read() {
        nanos += 90;
        CompletableFuture<Integer> read = read();
        turn(new Input.Received(2, new Message.HeartbeatAck(driver.replica().ballot(), 0, 0, 100, 50)));
        apply.work(10);
        assertThat(read).isCompletedWithValue(7);
        assertThat(ports.sent).isEmpty();
    }

    @Test
    void a_read_without_a_lease_is_confirmed_by_a_quorum() {
        nanos += 90;
        CompletableFuture<Integer> read = read();
        turn();
        apply.work(10);
        assertThat(read).isNotDone();
        assertThat(ports.sent).hasOnlyElementsOfType(Message.Heartbeat.class).isNotEmpty();
        confirm();
        apply.work(10);
        assertThat(read).isCompletedWithValue(7);
    }

    private void confirm() {
        turn(new Input.Received(2, new Message.HeartbeatAck(driver.replica().ballot(), 0, 1)));
    }

    @Test
    void a_read_that_runs_after_the_lease_expired_is_confirmed_by_a_quorum() {
        CompletableFuture<Integer> read = read();
        turn();
        nanos += 90;
        apply.work(10);
        assertThat(read).isNotDone();
        List<LoopEvent<? super EventDispatcher>> letters = List.copyOf(mailbox.drain());
        assertThat(letters)
                .hasSize(1)
                .first()
                .isInstanceOfSatisfying(
                        Applier.ReadDiscarded.class, back -> reads.add(Guarantee.LINEARIZABLE, back.read()));
        turn();
        assertThat(ports.sent).hasOnlyElementsOfType(Message.Heartbeat.class).isNotEmpty();
        confirm();
        apply.work(10);
        assertThat(read).isCompletedWithValue(7);
    }

    @Test
    void a_read_goes_back_to_the_loop_for_confirmation_if_its_query_throws_after_the_lease_expired() {
        assertThat(requestBudget.enter(1, 0)).isTrue();
        ReadCall<Integer> call = new ReadCall<>(
                requestBudget,
                Freshness.of(Consistency.LEASE),
                at -> {
                    throw new IllegalStateException("no such key");
                },
                Long.MAX_VALUE);
        reads.add(call.terms().guarantee(), call);
        turn();
        nanos += 90;
        apply.work(10);
        assertThat(call.future()).isNotDone();
        assertThat(mailbox.drain()).hasSize(1).hasOnlyElementsOfType(Applier.ReadDiscarded.class);
    }

    @Test
    void a_leader_loses_its_lease_as_soon_as_it_promises_a_higher_ballot() {
        CompletableFuture<Integer> read = read();
        turn(new Input.Received(3, new Message.Prepare(new Ballot(99, 3), 1)));
        apply.work(10);
        assertThat(read).isNotDone();
        assertThat(clock.isHeld()).isFalse();
    }

    @Test
    void a_bounded_staleness_read_sends_no_message_right_after_a_quorum_has_confirmed_another_read() {
        nanos += 90;
        CompletableFuture<Integer> confirmed = read();
        turn();
        confirm();
        apply.work(10);
        assertThat(confirmed).isDone();
        assertThat(requestBudget.enter(1, 0)).isTrue();
        ReadCall<Integer> call =
                new ReadCall<>(requestBudget, Freshness.within(Duration.ofSeconds(1)), at -> 7, Long.MAX_VALUE);
        reads.add(call.terms().guarantee(), call);
        turn();
        apply.work(10);
        assertThat(call.future()).isCompletedWithValue(7);
        assertThat(reads.hasRequestInFlight()).isFalse();
        assertThat(mailbox.drain()).as("no read is returned to the event loop").isEmpty();
    }

    private CompletableFuture<Integer> readWithin(long ageNanos) {
        assertThat(requestBudget.enter(1, 0)).isTrue();
        ReadCall<Integer> call =
                new ReadCall<>(requestBudget, Freshness.within(Duration.ofNanos(ageNanos)), at -> 7, Long.MAX_VALUE);
        reads.add(call.terms().guarantee(), call);
        turn();
        apply.work(10);
        return call.future();
    }

    @Test
    void the_read_index_is_refreshed_at_half_the_staleness_bound_and_not_used_beyond_the_bound() {
        long age = 1_000_000_000;
        nanos = 5 * age;
        assertThat(readWithin(age)).as("the state has never been confirmed").isNotDone();
        confirm();
        nanos += age / 2;
        assertThat(readWithin(age)).isCompletedWithValue(7);
        assertThat(reads.hasRequestInFlight()).isFalse();
        nanos += age / 2;
        assertThat(readWithin(age)).isCompletedWithValue(7);
        assertThat(reads.hasRequestInFlight()).isTrue();
        nanos++;
        assertThat(readWithin(age)).isNotDone();
    }

    @Test
    void a_completed_read_is_not_confirmed_again_when_the_lease_expires() {
        CompletableFuture<Integer> read = read();
        turn();
        apply.work(10);
        assertThat(read).isDone();
        nanos += 90;
        turn();
        assertThat(reads.hasRequestInFlight()).isFalse();
    }

    @Test
    void a_query_that_throws_under_a_valid_lease_fails_its_read() {
        assertThat(requestBudget.enter(1, 0)).isTrue();
        ReadCall<Integer> call = new ReadCall<>(
                requestBudget,
                Freshness.of(Consistency.LEASE),
                at -> {
                    throw new IllegalStateException("no such key");
                },
                Long.MAX_VALUE);
        reads.add(call.terms().guarantee(), call);
        turn();
        apply.work(10);
        assertThat(call.future()).isCompletedExceptionally();
        assertThat(mailbox.drain()).isEmpty();
    }
}
