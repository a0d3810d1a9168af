package dev.multipaxos.runtime.replication.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.FakePorts;
import dev.multipaxos.runtime.HeapSnapshots;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.wire.peer.ControlMessage.Probe;
import dev.multipaxos.wire.peer.PeerCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what becomes of a leader's messages that wait for the full window of a link. */
class FlowControlTest {
    private static final int PEER = 2;
    private static final NodeIdentity IDENTITY =
            NodeIdentity.of(1, HeapSnapshots.FOUNDING, Bytes.utf8("founding"), 1, 1, 1);
    private static final Ballot BALLOT = new Ballot(1, 1);
    private static final Message ACCEPT = new Message.Accept(BALLOT, 1, new Value.NoOp(), 0);
    private static final Message HEARTBEAT = new Message.Heartbeat(BALLOT, 1, 0, 0);
    private static final Message TAKE_OVER = new Message.TakeOver(BALLOT);

    private final List<Object> sent = new ArrayList<>();
    private final List<Probe> probes = new ArrayList<>();
    private final JournalWriter journal =
            new JournalWriter(FakePorts.emptyStorage(), 1, new JournalMetadata(), new Mailbox<>(1 << 20));
    private final PeerLinks links = new PeerLinks(Timing.defaults(), new TurnClock(TimeSource.SYSTEM));
    private final LinkState link = links.link(PEER);
    private final FlowControl flow = new FlowControl(
            new Outbox(FakePorts.transport(sent::add), IDENTITY, journal, node -> false, links), Timing.defaults(), 64);

    @BeforeEach
    void transferLeadershipOverFullWindow() {
        link.onConnected(probes::add, links.nowNanos());
        assertThat(link.window().admits(1 << 20)).isTrue();
        link.afterWindowed(links.nowNanos() + 1);

        Stream.of(ACCEPT, HEARTBEAT, TAKE_OVER).forEach(message -> flow.send(PEER, message));
    }

    @Test
    void a_transfer_follows_the_waiting_proposals_and_a_repeated_heartbeat() {
        assertSent(HEARTBEAT);

        openWindow();

        assertSent(HEARTBEAT, ACCEPT, HEARTBEAT, TAKE_OVER);
    }

    @Test
    void waiting_messages_are_dropped_once_a_higher_ballot_is_prepared() {
        Message prepare = new Message.Prepare(new Ballot(2, 1), 2);
        flow.send(PEER, prepare);

        openWindow();

        assertSent(HEARTBEAT, prepare);
    }

    private void openWindow() {
        long probedNanos = probes.get(probes.size() - 1).sentNanos();
        link.onResponse(new Probe(probedNanos, false, true, 0), probedNanos + 1);
        assertThat(link.window().isEmpty()).isTrue();
    }

    private void assertSent(Message... messages) {
        assertThat(sent)
                .isEqualTo(Stream.of(messages)
                        .map(message -> PeerCodec.head(IDENTITY.envelope(PEER, journal.position()), message))
                        .toList());
    }
}
