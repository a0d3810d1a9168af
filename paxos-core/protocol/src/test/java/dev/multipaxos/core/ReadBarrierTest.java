package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message.HeartbeatAck;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReadBarrierTest {

    private static final Ballot BALLOT = new Ballot(1, 1);

    private final List<String> emitted = new ArrayList<>();
    private final Effects effects = (Effects) Proxy.newProxyInstance(
            Effects.class.getClassLoader(), new Class<?>[] {Effects.class}, (proxy, method, given) -> {
                emitted.add(method.getName() + " " + given[0] + (given.length > 1 ? " at " + given[1] : ""));
                return null;
            });
    private final Members members =
            InitialMembers.members(1, Parameters.DEFAULT, new Configuration(Quorums.majority(5), 1, 2, 3, 4, 5));
    private final ReadBarrier reads = new ReadBarrier(1, members);

    private boolean startRead(long token, long chosenUpTo) {
        reads.onRead(token);
        return reads.begin(chosenUpTo, effects);
    }

    private void acknowledge(int from, long round) {
        reads.onHeartbeatAck(from, new HeartbeatAck(BALLOT, 0, round), effects);
    }

    /** Before it serves reads, a leader asks a quorum to confirm its leadership. Each such request is a round. */
    @Test
    void a_read_is_confirmed_when_a_quorum_acknowledges_its_round_or_a_later_one() {
        assertThat(startRead(71, 10)).isTrue();
        assertThat(startRead(72, 12)).isTrue();
        assertThat(reads.openRound()).isEqualTo(2);

        acknowledge(2, 1);
        acknowledge(3, 2);
        assertThat(emitted).containsExactly("readReady 71 at 10");
        acknowledge(4, 1);
        assertThat(emitted)
                .as("a response to an earlier round does not confirm a later round")
                .hasSize(1);
        acknowledge(2, 2);
        assertThat(emitted).containsExactly("readReady 71 at 10", "readReady 72 at 12");
        assertThat(reads.openRound()).isZero();
    }

    @Test
    void reads_wait_for_the_next_round_while_the_maximum_number_of_rounds_is_in_flight() {
        for (int round = 1; round <= ReadBarrier.ROUNDS_MAX; round++) {
            assertThat(startRead(round, round)).isTrue();
        }
        assertThat(startRead(71, 71)).isFalse();
        assertThat(startRead(72, 72)).isFalse();
        acknowledge(2, 1);
        acknowledge(3, 1);
        assertThat(emitted).containsExactly("readReady 1 at 1");
        assertThat(reads.begin(80, effects)).isTrue();
        emitted.clear();
        acknowledge(2, ReadBarrier.ROUNDS_MAX + 1);
        acknowledge(3, ReadBarrier.ROUNDS_MAX + 1);
        assertThat(emitted).hasSize(ReadBarrier.ROUNDS_MAX + 1).endsWith("readReady 71 at 80", "readReady 72 at 80");
    }

    @Test
    void pending_reads_are_refused_when_leadership_ends_and_the_next_leadership_starts_fresh() {
        startRead(1, 1);
        acknowledge(2, 1);
        reads.onRead(2);
        reads.refuseAll(effects);
        assertThat(emitted).containsExactly("readRefused 1", "readRefused 2");

        emitted.clear();
        startRead(3, 3);
        acknowledge(3, 1);
        assertThat(emitted)
                .as("the response to the first round of an earlier ballot is discarded")
                .isEmpty();
        acknowledge(4, 1);
        assertThat(emitted).containsExactly("readReady 3 at 3");
    }

    @Test
    void rounds_in_flight_continue_in_a_restored_copy() {
        startRead(1, 1);
        startRead(2, 2);
        acknowledge(2, 2);
        reads.onRead(3);
        ReadBarrier copy = new ReadBarrier(1, members);
        copy.restore(reads.state());
        assertThat(copy.state()).isEqualTo(reads.state());
        copy.onHeartbeatAck(3, new HeartbeatAck(BALLOT, 0, 2), effects);
        assertThat(emitted).containsExactly("readReady 1 at 1", "readReady 2 at 2");
        assertThat(copy.begin(5, effects)).isTrue();
    }
}
