package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.calls.ClientOutcomes.ClientReply;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.sender.ClientSession;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage.Result;
import dev.multipaxos.wire.client.ClientMessage.Results;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the frames that carry command results to a client. */
class ClientResultsTest {
    private static final long SESSION = 5;
    private static final int FRAME_BYTES = 1_000;
    private static final int ANSWER_BYTES_MAX = FRAME_BYTES - ClientOutcomes.RESULT_OVERHEAD_BYTES;

    private final Mailbox<CallEvents> mailbox = new Mailbox<>(1 << 20);
    private final ClientOutcomes clients = new ClientOutcomes(FRAME_BYTES, FRAME_BYTES, mailbox);
    private final CallOutcomes outcomes = new CallOutcomes(
            new ProposalOutcomes(new ClientSession<>(SessionRules.STANDARD.window()), mailbox), clients);

    private void answer(long session, long sequence, int bytes) {
        outcomes.ended(
                CommandAt.of(new Command(Command.Kind.APPLY, session, sequence, 1, Bytes.EMPTY)),
                Status.OK,
                Bytes.wrap(new byte[bytes]));
    }

    private List<Results> flushed() throws IOException {
        outcomes.flush();
        List<Results> frames = new ArrayList<>();
        for (LoopEvent<? super CallEvents> loopEvent : mailbox.drain()) {
            ClientReply reply = (ClientReply) loopEvent;
            ByteArrayOutputStream frame = new ByteArrayOutputStream();
            frame.write(reply.head().toArray());
            frame.write(reply.body().toArray());
            assertThat(frame.size()).isLessThanOrEqualTo(FRAME_BYTES);
            frames.add((Results) ClientCodec.decode(Bytes.wrap(frame.toByteArray())));
        }
        return frames;
    }

    @Test
    void a_result_frame_carries_the_executed_slot_and_wakes_the_loop() throws IOException {
        List<String> woken = new ArrayList<>();
        mailbox.wakeBy(() -> woken.add("woken"));
        clients.watch(SESSION, 9);
        outcomes.executes(12);
        answer(SESSION, 1, 0);
        answer(SESSION + 1, 1, 0); // No client of this node waits for this session.
        assertThat(flushed()).containsExactly(new Results(List.of(new Result(SESSION, 1, Status.OK, Bytes.EMPTY)), 12));
        assertThat(outcomes.respondedUpTo()).isEqualTo(12);
        assertThat(woken).isNotEmpty();
    }

    @Test
    void a_client_that_opens_a_session_receives_the_session_id_and_then_its_results() throws IOException {
        clients.watch(-3, 9);
        Bytes id = Codec.int64().encode(SESSION);
        outcomes.ended(CommandAt.of(new Command(Command.Kind.OPEN, -3, 0, 0, Bytes.EMPTY)), Status.OK, id);
        answer(SESSION, 1, 0);
        assertThat(flushed())
                .flatExtracting(Results::results)
                .containsExactly(new Result(-3, 0, Status.OK, id), new Result(SESSION, 1, Status.OK, Bytes.EMPTY));
    }

    @Test
    void results_share_a_frame_up_to_the_frame_limit() throws IOException {
        clients.watch(SESSION, 9);
        for (int sequence = 1; sequence <= 5; sequence++) {
            answer(SESSION, sequence, FRAME_BYTES / 2 - ClientOutcomes.RESULT_OVERHEAD_BYTES);
        }
        assertThat(flushed()).extracting(frame -> frame.results().size()).containsExactly(2, 2, 1);
    }

    @Test
    void a_result_too_large_for_a_frame_is_reported_as_executed() throws IOException {
        clients.watch(SESSION, 9);
        answer(SESSION, 1, ANSWER_BYTES_MAX);
        answer(SESSION, 2, ANSWER_BYTES_MAX + 1);
        List<Results> frames = flushed();
        assertThat(frames.get(0).results())
                .containsExactly(new Result(SESSION, 1, Status.OK, Bytes.wrap(new byte[ANSWER_BYTES_MAX])));
        Result tooLarge = frames.get(1).results().get(0);
        assertThat(tooLarge.status()).isEqualTo(Status.QUERY_FAILED);
        assertThat(tooLarge.payload().toUtf8()).contains("was executed", "does not fit into a frame of 1000");
    }

    @Test
    void the_results_of_a_session_follow_it_to_a_new_connection() {
        clients.watch(SESSION, 9);
        answer(SESSION, 1, 0);
        clients.watch(SESSION, 10);
        answer(SESSION, 2, 0);
        outcomes.flush();
        assertThat(mailbox.drain())
                .extracting(loopEvent -> ((ClientReply) loopEvent).connection())
                .containsExactly(9L, 10L);
    }
}
