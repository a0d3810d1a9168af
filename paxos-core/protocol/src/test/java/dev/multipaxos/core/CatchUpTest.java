package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message.CatchUpReply;
import dev.multipaxos.core.Message.CatchUpRequest;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how a member responds to the catch-up request of a lagging member. */
class CatchUpTest {

    private static final int VALUES = 100;
    private static final int VALUE_BYTES = 100;
    private static final int IN_A_CHUNK = 3;
    private static final int CHUNK_BYTES = IN_A_CHUNK * (VALUE_BYTES + Parameters.ENTRY_OVERHEAD_BYTES);

    private final Cluster cluster = new Cluster(
            Configuration.majority(1, 2, 3), new Parameters(128, 256, 5, 25, 1, CHUNK_BYTES, 1 << 20, 1 << 20));

    @BeforeEach
    void write() {
        cluster.elect(1);
        cluster.settle();
        for (int i = 0; i < VALUES; i++) {
            cluster.propose(1, "x".repeat(VALUE_BYTES - 2) + (10 + i % 90));
            cluster.settle();
        }
        cluster.network.clear();
    }

    private List<CatchUpReply> answers(boolean inParts) {
        cluster.step(1, new Input.Received(3, new CatchUpRequest(1, VALUES, inParts)));
        return cluster.network.stream()
                .filter(flight -> flight.message() instanceof CatchUpReply)
                .map(flight -> (CatchUpReply) flight.message())
                .toList();
    }

    @Test
    void a_long_response_is_sent_in_consecutive_full_chunks() {
        List<CatchUpReply> answers = answers(true);
        long next = 1;
        for (CatchUpReply answer : answers) {
            assertThat(answer.fromSlot()).isEqualTo(next);
            next += answer.values().size();
        }
        List<CatchUpReply> before = answers.subList(0, answers.size() - 1);
        CatchUpReply last = answers.get(before.size());
        assertThat(before)
                .hasSizeGreaterThan(1)
                .allMatch(answer -> answer.more() && answer.values().size() == IN_A_CHUNK);
        assertThat(last.more()).isFalse();
        assertThat(last.values()).hasSizeBetween(1, IN_A_CHUNK);
        assertThat(next - 1).isEqualTo(Math.min(VALUES, cluster.parameters.responseBytes() / CHUNK_BYTES * IN_A_CHUNK));
    }

    @Test
    void a_requester_that_does_not_support_multipart_responses_gets_one_chunk() {
        assertThat(answers(false))
                .singleElement()
                .satisfies(answer -> assertThat(answer.values()).hasSize(IN_A_CHUNK));
    }
}
