package dev.multipaxos.runtime.state.divergence;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.state.execution.ExecutedHistory;
import dev.multipaxos.wire.HistoryDigest;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage.ReplicaDigest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests how three members compare the commands that they have executed. */
class HistoryCheckTest {
    private final ArrayDeque<Runnable> network = new ArrayDeque<>();
    private final List<Integer> stopped = new ArrayList<>();
    private final List<String> reports = new ArrayList<>();
    private final List<Member> members = List.of(new Member(1), new Member(2), new Member(3));
    private int messages;

    private final class Member implements DivergenceDetector.Context {
        private final int id;
        private final ExecutedHistory history = new ExecutedHistory();
        private final HistoryCheck check;
        private boolean isUp = true;

        Member(int id) {
            this.id = id;
            this.check = new HistoryCheck(id, history, this);
        }

        /** Starts from a state that an earlier version has stored. */
        void upgradeAt(long slot) throws WireException {
            history.restore(slot, Bytes.EMPTY);
        }

        void executeUpTo(long last, String command) {
            for (long slot = history.digest().upTo() + 1; slot <= last; slot++) {
                history.add(slot, new Value.Batch(slot, Bytes.utf8(command)));
            }
        }

        @Override
        public Set<Integer> holders() {
            return Set.of(1, 2, 3);
        }

        @Override
        public Set<Integer> members() {
            return holders();
        }

        @Override
        public boolean hasHistory() {
            return true;
        }

        @Override
        public boolean isConnected(int peer) {
            return member(peer).isUp;
        }

        @Override
        public void send(int peer, ReplicaDigest digest) {
            if (isUp && isConnected(peer)) {
                messages++;
                network.add(() -> member(peer).check.onDigest(id, digest));
            }
        }

        @Override
        public void broadcast(ReplicaDigest digest) {
            holders().stream().filter(peer -> peer != id).forEach(peer -> send(peer, digest));
        }

        @Override
        public void stop(StorageRefused why) {
            stopped.add(id);
        }

        @Override
        public String replacementAdvice(int member) {
            return "replace it";
        }

        @Override
        public void reportDivergence(String what) {
            reports.add(what);
        }
    }

    private Member member(int id) {
        return members.get(id - 1);
    }

    private void executeUpTo(long last) {
        members.forEach(member -> member.executeUpTo(last, "a"));
    }

    private void settle() {
        members.forEach(member -> member.check.poll());
        while (!network.isEmpty()) {
            network.remove().run();
        }
    }

    private void endInterval() {
        for (Member member : members) {
            member.broadcast(ReplicaDigest.of(member.history.digest(), false));
            member.check.onReported(member.history.digest());
        }
        settle();
    }

    @Test
    void one_different_slot_stops_a_member_however_long_ago_it_was_executed() {
        member(2).executeUpTo(1, "b");
        executeUpTo(1_000);
        endInterval();
        assertThat(stopped).containsExactly(2);
        assertThat(reports).anyMatch(text -> text.startsWith("node 1: members differ in their history: nodes [2] "));
    }

    @Test
    void a_difference_without_a_majority_is_reported_once_and_stops_no_member() {
        member(3).isUp = false;
        member(2).executeUpTo(1, "b");
        for (int slot = 5; slot < 10; slot++) {
            executeUpTo(slot);
            endInterval();
        }
        assertThat(stopped).isEmpty();
        assertThat(reports).hasSize(2);
        assertThat(member(1).check.disagreement().peers()).containsExactly(2);

        member(3).isUp = true;
        executeUpTo(10);
        endInterval();
        assertThat(member(1).check.disagreement()).isEqualTo(Disagreement.NONE);
    }

    @Test
    void a_request_is_answered_when_the_peers_reach_its_slot() {
        member(1).executeUpTo(5, "b");
        member(1).check.onConnected(2);
        settle();
        assertThat(stopped).isEmpty();
        executeUpTo(5);
        settle();
        assertThat(stopped).containsExactly(1);
    }

    @Test
    void a_member_sends_no_more_requests_once_it_has_been_compared() {
        member(1).check.onConnected(2);
        for (int slot = 1; slot < 10; slot++) {
            executeUpTo(slot);
            settle();
        }
        assertThat(messages).as("two requests and two responses").isEqualTo(4);
    }

    @Test
    void a_member_sends_no_more_requests_to_peers_of_an_earlier_version() {
        executeUpTo(5);
        member(1).check.onConnected(2);
        member(1).check.onReported(member(1).history.digest());
        for (int peer = 2; peer <= 3; peer++) {
            member(1)
                    .check
                    .onDigest(
                            peer,
                            new ReplicaDigest(
                                    5, 7, 1, 7, 0, Bytes.EMPTY, OptionalLong.empty(), HistoryDigest.NONE, false));
        }
        executeUpTo(6);
        settle();
        assertThat(messages).isZero();
        assertThat(reports).isEmpty();
    }

    @Test
    void upgraded_members_come_to_cover_the_same_slots() throws WireException {
        member(1).upgradeAt(7);
        member(2).upgradeAt(3);
        member(3).upgradeAt(9);
        executeUpTo(20);
        endInterval();
        assertThat(members)
                .extracting(member -> member.history.digest())
                .containsOnly(member(2).history.digest());
        assertThat(reports).isEmpty();

        member(3).executeUpTo(21, "b");
        executeUpTo(30);
        endInterval();
        assertThat(stopped).containsExactly(3);
    }

    @Test
    void an_upgraded_member_takes_no_side_between_members_that_differ() throws WireException {
        member(1).executeUpTo(1, "b");
        member(3).upgradeAt(9);
        for (int slot = 20; slot < 24; slot++) {
            member(2).isUp = slot > 21;
            executeUpTo(slot);
            endInterval();
        }
        assertThat(member(3).history.digest().from()).isEqualTo(10);
        assertThat(stopped).isEmpty();
    }

    @Test
    void a_stored_digest_is_used_only_with_the_state_of_its_slot() throws WireException {
        executeUpTo(5);
        Bytes stored = member(1).history.digest().appendTo(Bytes.EMPTY);
        assertThat(HistoryDigest.decode(5, stored)).isEqualTo(member(1).history.digest());
        assertThat(HistoryDigest.decode(8, stored)).isEqualTo(new HistoryDigest(9, 8, 0));
    }
}
