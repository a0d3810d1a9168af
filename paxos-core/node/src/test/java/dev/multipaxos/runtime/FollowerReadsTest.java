package dev.multipaxos.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Replica;
import dev.multipaxos.driver.Driver;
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
import dev.multipaxos.runtime.state.execution.WitnessStateMachine;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.sender.ClientSession;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.PeerCodec;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the read index messages that a follower sends. A token is the id of a read index request. */
class FollowerReadsTest {
    private static final int LEADER = 2;
    private static final long FIRST_TOKEN = 1_000;
    private static final NodeIdentity IDENTITY =
            NodeIdentity.of(1, HeapSnapshots.FOUNDING, Bytes.utf8("founding"), 1, 1, 1);

    private final List<Object> sent = new ArrayList<>();
    private boolean isConnected = true;
    private final Transport transport = FakePorts.transport(header -> isConnected && sent.add(header));
    private final Mailbox<EventDispatcher> mailbox = new Mailbox<>(1 << 20);
    private final RequestBudget requestBudget = new RequestBudget(10, 0);
    private final Execution<Void, Void> execution = new Execution<>(
            new WitnessStateMachine(),
            WitnessStateMachine.CODEC,
            WitnessStateMachine.CODEC,
            new Sessions(SessionRules.STANDARD));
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
    private final JournalWriter journal =
            new JournalWriter(FakePorts.emptyStorage(), 1, new JournalMetadata(), mailbox);
    private final PeerLinks links = new PeerLinks(Timing.defaults(), new TurnClock(TimeSource.SYSTEM));
    private final PendingReads reads = new PendingReads(
            new Outbox(transport, IDENTITY, journal, node -> false, links),
            apply,
            new LeaseClock(TimeSource.SYSTEM, 0, 0),
            new SteppedLoop().deadlines(),
            1_000,
            1_000,
            FIRST_TOKEN);
    private final Driver driver = new Driver(
            new Replica(1, Configuration.majority(1, 2, 3), Parameters.DEFAULT, Durable.EMPTY),
            FakePorts.ignoring(Driver.Journal.class),
            FakePorts.ignoring(Driver.Network.class),
            FakePorts.ignoring(Driver.Application.class));

    private Bytes frame(int to, ControlMessage controlMessage) {
        return PeerCodec.head(IDENTITY.envelope(to, journal.position()), controlMessage);
    }

    @BeforeEach
    void follow() {
        driver.handle(new Input.Received(LEADER, new Message.Heartbeat(new Ballot(1, LEADER), 0, 0, 0)));
        assertThat(driver.replica().leader()).isEqualTo(LEADER);
    }

    @Test
    void a_follower_refuses_a_read_index_request_once_and_names_the_leader() {
        reads.onReadIndex(3, new ControlMessage.ReadIndex(77));
        reads.requestReadIndex(driver, () -> true, 0);
        reads.requestReadIndex(driver, () -> true, 0);
        assertThat(sent).containsExactly(frame(3, new ControlMessage.ReadIndexReply(77, false, 0, LEADER)));
    }

    @Test
    void read_index_tokens_increase_from_the_first_token_of_this_run() {
        for (int i = 0; i < 2; i++) {
            assertThat(requestBudget.enter(1, 0)).isTrue();
            ReadCall<Integer> call =
                    new ReadCall<>(requestBudget, Freshness.of(Consistency.LINEARIZABLE), at -> 7, Long.MAX_VALUE);
            reads.add(call.terms().guarantee(), call);
            reads.requestReadIndex(driver, () -> true, 0);
        }
        assertThat(sent)
                .containsExactly(
                        frame(LEADER, new ControlMessage.ReadIndex(FIRST_TOKEN + 1)),
                        frame(LEADER, new ControlMessage.ReadIndex(FIRST_TOKEN + 2)));
    }

    @Test
    void send_returns_false_if_the_transport_drops_the_request() {
        Outbox outbox = new Outbox(transport, IDENTITY, journal, node -> false, links);
        assertThat(outbox.send(LEADER, new ControlMessage.ReadIndex(77))).isTrue();
        isConnected = false;
        assertThat(outbox.send(LEADER, new ControlMessage.ReadIndex(78))).isFalse();
    }
}
