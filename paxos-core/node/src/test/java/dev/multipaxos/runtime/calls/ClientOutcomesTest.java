package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.calls.ClientOutcomes.ClientLost;
import dev.multipaxos.runtime.calls.ClientOutcomes.ClientReply;
import dev.multipaxos.sender.ClientSession;
import dev.multipaxos.wire.Allocation;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClientOutcomesTest {

    private static final long CONNECTION = 9;

    private final Mailbox<CallEvents> mailbox = new Mailbox<>(2_000);
    private final ClientOutcomes clients = new ClientOutcomes(10_000, 10_000, mailbox);

    private void answer(long sequence, int bytes) {
        clients.ended(
                CommandAt.of(new Command(Command.Kind.APPLY, 5, sequence, 1, Bytes.EMPTY)),
                Status.OK,
                Bytes.wrap(new byte[bytes]));
        clients.flush();
    }

    /**
     * Simulates a lagging event loop, so that results wait in the loop's mailbox (its input queue). Unsent results must
     * not pile up, and the client must not wait for a result that was dropped.
     */
    @Test
    void a_client_is_disconnected_when_its_results_overflow_the_mailbox() {
        clients.watch(5, CONNECTION);
        answer(1, 300);
        answer(2, 300);
        List<LoopEvent<? super CallEvents>> mail = mailbox.drain();
        assertThat(mail).hasSize(2);
        assertThat(mail.get(0)).isInstanceOf(ClientReply.class);
        assertThat(mail.get(1)).isEqualTo(new ClientLost(CONNECTION));
        assertThat(mailbox.bytes()).isLessThan(500);
    }

    private void answerAnother(long session, int bytes) {
        clients.ended(
                CommandAt.of(new Command(Command.Kind.APPLY, session, 1, 1, Bytes.EMPTY)),
                Status.OK,
                Bytes.wrap(new byte[bytes]));
        clients.flush();
    }

    @Test
    void a_client_is_not_disconnected_because_of_another_clients_backlog() {
        clients.watch(5, CONNECTION);
        clients.watch(6, 10);
        clients.watch(7, 11);
        answer(1, 100);
        answerAnother(7, 10);
        answerAnother(6, 60);
        assertThat(mailbox.drain())
                .satisfiesExactly(
                        loopEvent -> assertThat(((ClientReply) loopEvent).connection())
                                .isEqualTo(11),
                        loopEvent -> assertThat(loopEvent).isEqualTo(new ClientLost(CONNECTION)),
                        loopEvent -> assertThat(((ClientReply) loopEvent).connection())
                                .isEqualTo(10));
        assertThat(mailbox.bytes()).isLessThan(150);
    }

    @Test
    void a_session_on_a_new_connection_gets_its_results_after_the_old_connection_closes() {
        clients.watch(5, CONNECTION);
        clients.watch(5, 10);
        clients.forget(CONNECTION);
        answer(1, 10);
        assertThat(mailbox.drain())
                .extracting(loopEvent -> ((ClientReply) loopEvent).connection())
                .containsExactly(10L);
    }

    @Test
    void results_that_the_loop_has_drained_leave_mailbox_space_for_new_results() {
        clients.watch(5, CONNECTION);
        clients.watch(6, 10);
        answer(1, 370); // This result exceeds all the mailbox space for results.
        mailbox.drain();
        answerAnother(6, 100);
        assertThat(mailbox.drain()).hasSize(1).first().isInstanceOf(ClientReply.class);
    }

    /** Each result takes 21 bytes in the frame. The test allows 30 bytes, to cover the overhead per frame. */
    @Test
    void sending_a_result_allocates_no_object_per_result() {
        Mailbox<CallEvents> large = new Mailbox<>(1 << 24);
        ClientOutcomes many = new ClientOutcomes(1 << 20, 1 << 20, large);
        many.watch(5, CONNECTION);
        CommandReader command = CommandAt.of(new Command(Command.Kind.APPLY, 5, 1, 1, Bytes.EMPTY));
        Bytes answer = Bytes.wrap(new byte[8]);
        for (int round = 0; round < 4; round++) { // Warm up until both lists of the mailbox have grown.
            answer(many, command, answer, 100);
            large.drain();
        }
        long before = Allocation.bytes();
        answer(many, command, answer, 100);
        assertThat((Allocation.bytes() - before) / (100 * 64.0)).isLessThan(30);
    }

    private static void answer(ClientOutcomes many, CommandReader command, Bytes answer, int frames) {
        for (int i = 0; i < frames; i++) {
            for (int j = 0; j < 64; j++) {
                many.ended(command, Status.OK, answer);
            }
            many.flush();
        }
    }

    @Test
    void results_are_sent_from_within_a_slot_that_takes_long() {
        CallOutcomes outcomes = new CallOutcomes(new ProposalOutcomes(new ClientSession<>(16), mailbox), clients);
        clients.watch(5, CONNECTION);
        outcomes.ended(CommandAt.of(new Command(Command.Kind.APPLY, 5, 1, 1, Bytes.EMPTY)), Status.OK, Bytes.EMPTY);
        assertThat(mailbox.drain()).isEmpty();

        outcomes.hurry();
        outcomes.ended(CommandAt.of(new Command(Command.Kind.APPLY, 5, 2, 1, Bytes.EMPTY)), Status.OK, Bytes.EMPTY);

        assertThat(mailbox.drain()).singleElement().isInstanceOf(ClientReply.class);
    }
}
