package dev.multipaxos.runtime.state.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.Garbage;
import dev.multipaxos.runtime.state.session.Sessions.Verdict;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the replicated table of client sessions, which makes a command execute at most once. The window is the range of
 * sequence numbers that a session currently accepts.
 */
class SessionsTest {

    private static final int WINDOW = 64;
    private static final int ANSWERS_BYTES = 10_000;
    private final Sessions sessions = new Sessions(new SessionRules(1_000, WINDOW, 3, ANSWERS_BYTES));
    private long slot;

    private void batch(long stamp, long... touched) {
        sessions.beginBatch(++slot, stamp);
        for (long session : touched) {
            sessions.touch(session);
        }
        sessions.expire();
    }

    private Verdict judge(long session, long sequence, long acknowledgedBelow) {
        return sessions.judge(session, sequence, acknowledgedBelow);
    }

    private void execute(long session, long sequence, long acknowledgedBelow) {
        execute(session, sequence, acknowledgedBelow, Bytes.utf8("answer " + sequence));
    }

    private void execute(long session, long sequence, long acknowledgedBelow, Bytes answer) {
        assertThat(judge(session, sequence, acknowledgedBelow)).isEqualTo(Verdict.EXECUTE);
        sessions.putResult(session, sequence, answer);
    }

    private Bytes remembered(long session, long sequence) {
        return sessions.remembered(session, sequence);
    }

    private static Bytes bytes(int length) {
        return Bytes.wrap(new byte[length]);
    }

    @Test
    void commands_with_the_highest_sequence_numbers_are_executed_once() {
        batch(0);
        long session = sessions.open();
        long last = Long.MAX_VALUE;
        assertThat(judge(session, last, 1)).isEqualTo(Verdict.OUTSIDE_WINDOW);
        execute(session, last, last - 1);
        execute(session, last - 1, last - 1);
        assertThat(judge(session, last, last - 1)).isEqualTo(Verdict.REPEATED);
        assertThat(remembered(session, last)).isEqualTo(Bytes.utf8("answer " + last));
        assertThat(judge(session, last, last)).isEqualTo(Verdict.REPEATED);
        assertThat(judge(session, last - 1, last - 1)).isEqualTo(Verdict.ACKNOWLEDGED);
        assertThat(judge(session, 1, 1)).isEqualTo(Verdict.ACKNOWLEDGED);
    }

    private boolean hasRoom(long session, long sequence, long acknowledgedBelow) {
        assertThat(judge(session, sequence, acknowledgedBelow)).isEqualTo(Verdict.EXECUTE);
        return sessions.makeRoom(session, sequence);
    }

    @Test
    void a_session_with_large_results_waits_until_it_acknowledges_them_and_others_go_on() {
        batch(0);
        long large = sessions.open();
        long other = sessions.open();
        execute(large, 1, 1, bytes(2_000));

        assertThat(hasRoom(large, 2, 1)).isFalse();
        assertThat(hasRoom(other, 1, 1)).isTrue();
        assertThat(hasRoom(large, 2, 2)).isTrue();
    }

    @Test
    void the_oldest_command_is_executed_although_later_results_exceed_the_share() {
        batch(0);
        long session = sessions.open();
        execute(session, 2, 1, bytes(4_000));

        assertThat(hasRoom(session, 1, 1)).isTrue();
        assertThat(hasRoom(sessions.open(), 2, 1)).as("behind a gap").isFalse();
    }

    @Test
    void a_full_table_waits_for_live_sessions_and_evicts_silent_ones() {
        batch(0);
        long live = sessions.open();
        long dead = sessions.open();
        long waiting = sessions.open();
        execute(live, 1, 1, bytes(5_000));
        execute(dead, 1, 1, bytes(3_000));
        batch(100, live, waiting);
        assertThat(hasRoom(waiting, 1, 1)).isFalse();

        batch(200, live, waiting);
        assertThat(hasRoom(waiting, 1, 1)).isTrue();
        assertThat(sessions.takeEnded()).containsExactly(dead);
    }

    @Test
    void a_keep_alive_releases_results_unless_a_leader_has_sent_it() {
        batch(0);
        long session = sessions.open();
        execute(session, 1, 1);

        sessions.acknowledge(session, Sessions.graceMarker(0));
        assertThat(sessions.resultBytes()).isPositive();
        sessions.acknowledge(session, 2);
        assertThat(sessions.resultBytes()).isZero();
    }

    @Test
    void a_skipped_command_neither_blocks_later_commands_nor_lets_them_pass_earlier_ones() {
        batch(0);
        long session = sessions.open();
        sessions.skip(session, 2, 1);
        sessions.skip(session, 3, 1);
        assertThat(sessions.awaitsPredecessor(session, 4)).isTrue();

        execute(session, 1, 1);
        sessions.skip(session, 1, 1);

        assertThat(sessions.awaitsPredecessor(session, 4)).isFalse();
        assertThat(remembered(session, 1)).isEqualTo(Bytes.utf8("answer 1"));
        assertThat(judge(session, 2, 1)).isEqualTo(Verdict.REPEATED);
    }

    @Test
    void session_ids_are_never_reused() {
        batch(0);
        long first = sessions.open();
        long second = sessions.open();
        batch(0);
        long third = sessions.open();
        assertThat(first).isPositive();
        assertThat(second).isNotIn(first, third);
        assertThat(third).isNotEqualTo(first);
        assertThat(sessions.count()).isEqualTo(3);
    }

    @Test
    void a_repeated_command_gets_its_stored_result() {
        batch(0);
        long session = sessions.open();
        execute(session, 1, 1);
        assertThat(judge(session, 1, 1)).isEqualTo(Verdict.REPEATED);
        assertThat(remembered(session, 1)).isEqualTo(Bytes.utf8("answer 1"));
    }

    @Test
    void commands_may_arrive_in_any_order_within_the_window() {
        batch(0);
        long session = sessions.open();
        for (long sequence = WINDOW; sequence >= 1; sequence--) {
            execute(session, sequence, 1);
        }
        for (long sequence = 1; sequence <= WINDOW; sequence++) {
            assertThat(judge(session, sequence, 1)).isEqualTo(Verdict.REPEATED);
            assertThat(remembered(session, sequence)).isEqualTo(Bytes.utf8("answer " + sequence));
        }
    }

    @Test
    void a_command_whose_result_was_acknowledged_is_refused() {
        batch(0);
        long session = sessions.open();
        execute(session, 1, 1);
        execute(session, 2, 2);
        assertThat(judge(session, 1, 1)).isEqualTo(Verdict.ACKNOWLEDGED);
        assertThat(judge(session, 2, 1)).isEqualTo(Verdict.REPEATED);
    }

    @Test
    void a_command_that_the_client_abandoned_is_not_executed_later() {
        batch(0);
        long session = sessions.open();
        execute(session, 9, 9);
        assertThat(judge(session, 8, 1)).isEqualTo(Verdict.ACKNOWLEDGED);
    }

    @Test
    void a_command_beyond_the_window_is_rejected() {
        batch(0);
        long session = sessions.open();
        assertThat(judge(session, WINDOW + 1, 1)).isEqualTo(Verdict.OUTSIDE_WINDOW);
        execute(session, WINDOW, 1);
        execute(session, WINDOW + 1, 2);
    }

    @Test
    void an_acknowledgement_that_jumps_far_ahead_discards_all_earlier_results() {
        batch(0);
        long session = sessions.open();
        for (long sequence = 1; sequence <= WINDOW; sequence++) {
            execute(session, sequence, 1);
        }
        execute(session, 1_000_000, 1_000_000);
        assertThat(judge(session, 1_000_001, 1_000_000)).isEqualTo(Verdict.EXECUTE);
        assertThat(judge(session, 1_000_000, 1)).isEqualTo(Verdict.REPEATED);
        assertThat(judge(session, 999_999, 1)).isEqualTo(Verdict.ACKNOWLEDGED);
    }

    @Test
    void a_session_expires_by_log_time_and_its_commands_are_rejected() {
        batch(0);
        long session = sessions.open();
        batch(1_000);
        assertThat(sessions.count()).isEqualTo(1);
        batch(1_001);
        assertThat(sessions.count()).isZero();
        assertThat(judge(session, 1, 1)).isEqualTo(Verdict.EXPIRED);
        assertThat(sessions.keepAlive(session)).isFalse();
        assertThat(sessions.close(session)).isFalse();
    }

    @Test
    void a_session_does_not_expire_in_a_batch_that_contains_one_of_its_commands() {
        batch(0);
        long used = sessions.open();
        long idle = sessions.open();
        batch(5_000, used);
        assertThat(judge(used, 1, 1)).isEqualTo(Verdict.EXECUTE);
        assertThat(judge(idle, 1, 1)).isEqualTo(Verdict.EXPIRED);
        batch(6_000);
        assertThat(sessions.keepAlive(used)).isTrue();
    }

    @Test
    void log_time_never_goes_back() {
        batch(5_000);
        batch(3_000);
        assertThat(sessions.logTimeMillis()).isEqualTo(5_000);
    }

    @Test
    void the_least_recently_used_session_is_evicted_when_the_table_is_full() {
        batch(0);
        long first = sessions.open();
        long second = sessions.open();
        long third = sessions.open();
        batch(10, first);
        sessions.open();
        assertThat(sessions.count()).isEqualTo(3);
        assertThat(sessions.keepAlive(second)).isFalse();
        assertThat(sessions.keepAlive(first)).isTrue();
        assertThat(sessions.keepAlive(third)).isTrue();
    }

    @Test
    void a_closed_session_counts_as_expired() {
        batch(0);
        long session = sessions.open();
        assertThat(sessions.close(session)).isTrue();
        assertThat(judge(session, 1, 1)).isEqualTo(Verdict.EXPIRED);
    }

    @Test
    void the_session_with_the_most_result_bytes_is_evicted_when_the_limit_is_exceeded() {
        batch(0);
        long small = sessions.open();
        long greedy = sessions.open();
        long asking = sessions.open();
        execute(small, 1, 1, bytes(100));
        execute(greedy, 1, 1, bytes(3_000));
        execute(greedy, 2, 1, bytes(3_000));
        execute(asking, 1, 1, bytes(3_000));
        assertThat(sessions.count()).isEqualTo(3);
        execute(asking, 2, 1, bytes(1_000));
        assertThat(judge(greedy, 3, 1)).isEqualTo(Verdict.EXPIRED);
        assertThat(judge(small, 1, 1)).isEqualTo(Verdict.REPEATED);
        assertThat(judge(asking, 1, 1)).isEqualTo(Verdict.REPEATED);
        assertThat(judge(asking, 2, 1)).isEqualTo(Verdict.REPEATED);
        assertThat(sessions.resultBytes()).isEqualTo(100 + 3_000 + 1_000 + 3 * Sessions.RESULT_OVERHEAD_BYTES);
    }

    @Test
    void of_two_sessions_with_equal_result_bytes_the_lower_id_is_evicted() {
        batch(0);
        long first = sessions.open();
        long second = sessions.open();
        long third = sessions.open();
        execute(second, 1, 1, bytes(4_000));
        execute(first, 1, 1, bytes(4_000)); // The session with the lower id is the more recently used one.
        execute(third, 1, 1, bytes(3_000));
        assertThat(judge(first, 1, 1)).isEqualTo(Verdict.EXPIRED);
        assertThat(judge(second, 1, 1)).isEqualTo(Verdict.REPEATED);
    }

    @Test
    void a_result_larger_than_the_total_limit_ends_only_its_own_session() {
        batch(0);
        long small = sessions.open();
        long greedy = sessions.open();
        execute(small, 1, 1);
        execute(greedy, 1, 1, bytes(ANSWERS_BYTES));
        assertThat(sessions.keepAlive(greedy)).isFalse();
        assertThat(judge(small, 1, 1)).isEqualTo(Verdict.REPEATED);
    }

    @Test
    void an_empty_result_still_counts_its_overhead() {
        batch(0);
        long session = sessions.open();
        execute(session, 1, 1, Bytes.EMPTY);
        assertThat(sessions.resultBytes()).isEqualTo(Sessions.RESULT_OVERHEAD_BYTES);
    }

    @Test
    void result_bytes_are_released_on_acknowledgement_expiry_close_and_eviction() {
        batch(0);
        long session = sessions.open();
        execute(session, 1, 1, bytes(100));
        execute(session, 2, 1, bytes(10));
        execute(session, 3, 2, Bytes.EMPTY);
        assertThat(sessions.resultBytes()).isEqualTo(10 + 2 * Sessions.RESULT_OVERHEAD_BYTES);
        sessions.close(session);
        assertThat(sessions.resultBytes()).isZero();

        execute(sessions.open(), 1, 1, bytes(100));
        batch(5_000);
        assertThat(sessions.resultBytes()).isZero();

        execute(sessions.open(), 1, 1, bytes(100));
        for (int others = 0; others < 3; others++) {
            sessions.open();
        }
        assertThat(sessions.resultBytes()).isZero();
    }

    @Test
    void a_result_that_is_a_slice_does_not_retain_the_larger_array() {
        batch(0);
        long session = sessions.open();
        Bytes command = Bytes.utf8("a command that is answered with a part of itself");
        execute(session, 1, 1, command.slice(2, 7));
        assertThat(judge(session, 1, 1)).isEqualTo(Verdict.REPEATED);
        assertThat(remembered(session, 1)).isEqualTo(Bytes.utf8("command"));
        assertThat(remembered(session, 1).array()).isNotSameAs(command.array());
    }

    @Test
    void the_highest_sequence_numbers_survive_a_snapshot() throws IOException {
        batch(0);
        long session = sessions.open();
        execute(session, 1, 1);
        execute(session, Long.MAX_VALUE - 1, Long.MAX_VALUE - 1);
        execute(session, Long.MAX_VALUE, Long.MAX_VALUE - 1);
        assertThat(judge(session, Long.MAX_VALUE, 1)).isEqualTo(Verdict.REPEATED);

        ByteArrayOutputStream written = new ByteArrayOutputStream();
        sessions.capture().writeTo(written);
        Sessions restored = new Sessions(new SessionRules(1_000, WINDOW, 3, ANSWERS_BYTES));
        restored.restore(
                new SnapshotPart.Header(1, 0, 0, 1, 1, FeatureLevels.NONE, null),
                new ByteArrayInputStream(written.toByteArray()));
        assertThat(restored.resultBytes()).isEqualTo(sessions.resultBytes());
    }

    @Test
    void an_acknowledgement_far_below_the_latest_one_deletes_no_result_from_a_durable_store() throws WireException {
        sessions.track(); // Track changes as for a durable state machine.
        batch(0);
        long session = sessions.open();
        execute(session, 1L << 33, 1L << 33);
        List<DurableStateMachine.Entry> stored = new ArrayList<>(sessions.takeChanges());

        batch(0, session);
        assertThat(judge(session, 1L << 33, 1)).isEqualTo(Verdict.REPEATED);
        stored.addAll(sessions.takeChanges());

        Map<Bytes, Bytes> store = new HashMap<>();
        for (DurableStateMachine.Entry entry : stored) {
            if (entry.value() == null) {
                store.remove(entry.key());
            } else {
                store.put(entry.key(), entry.value());
            }
        }
        Sessions restarted = new Sessions(new SessionRules(1_000, WINDOW, 3, ANSWERS_BYTES));
        restarted.track();
        restarted.restore(store.entrySet().stream()
                .map(entry -> new DurableStateMachine.Entry(entry.getKey(), entry.getValue()))
                .toList());
        restarted.beginBatch(++slot, 0);
        assertThat(restarted.judge(session, 1L << 33, 1))
                .as("otherwise this member alone would execute the command again after a restart")
                .isEqualTo(Verdict.REPEATED);
    }

    @ParameterizedTest
    @ValueSource(longs = {(1L << 31) + 1, (1L << 32) - 5, Long.MAX_VALUE - WINDOW})
    void an_old_acknowledgement_deletes_no_entry_at_any_sequence_number(long floor) {
        sessions.track();
        batch(0);
        long session = sessions.open();
        for (long sequence = floor; sequence < floor + 20; sequence++) {
            execute(session, sequence, floor);
        }
        sessions.takeChanges();

        assertThat(judge(session, floor, 0)).isEqualTo(Verdict.REPEATED);
        assertThat(sessions.takeChanges()).noneMatch(entry -> entry.value() == null);
    }

    private WeakReference<byte[]> answered(long session, long sequence, int length) {
        byte[] answer = new byte[length];
        execute(session, sequence, 1, Bytes.wrap(answer));
        return new WeakReference<>(answer);
    }

    @Test
    @Timeout(60)
    void discarded_results_can_be_garbage_collected() {
        sessions.track(); // Track changes as for a durable state machine.
        batch(0);
        long closed = sessions.open();
        WeakReference<byte[]> ofClosed = answered(closed, 1, 10);
        long greedy = sessions.open();
        WeakReference<byte[]> ofGreedy = answered(greedy, 1, ANSWERS_BYTES);
        long session = sessions.open();
        WeakReference<byte[]> acknowledged = answered(session, 1, 10);
        assertThat(judge(session, 1, 1)).isEqualTo(Verdict.REPEATED);
        assertThat(remembered(session, 1).length()).isEqualTo(10);
        WeakReference<byte[]> expired = answered(session, 2, 10);
        sessions.takeChanges();

        sessions.close(closed);
        assertThat(judge(session, 2, 2)).isEqualTo(Verdict.REPEATED);
        sessions.takeChanges();
        Garbage.await(ofClosed);
        Garbage.await(ofGreedy);
        Garbage.await(acknowledged);
        batch(5_000);
        sessions.takeChanges();
        Garbage.await(expired);
        assertThat(sessions.count()).isZero();
    }
}
