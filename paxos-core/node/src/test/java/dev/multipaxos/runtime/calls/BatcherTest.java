package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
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
import dev.multipaxos.runtime.Garbage;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.state.clock.LogClock;
import dev.multipaxos.runtime.state.execution.ApplyProgress;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.FeatureLevels;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class BatcherTest {

    private static final int BATCH_BYTES = 2_000;

    private final RequestBudget requestBudget = new RequestBudget(100, 1 << 20);
    private final Batcher batcher = new Batcher(
            BATCH_BYTES,
            requestBudget,
            new LogClock(() -> 77, () -> 0, () -> 0, () -> Long.MAX_VALUE, () -> {}),
            null,
            null);
    private final Disk disk = new Disk();
    private final List<Value> executed = new ArrayList<>();
    private final Driver driver = new Driver(
            new Replica(1, Configuration.majority(1), Parameters.DEFAULT, Durable.EMPTY),
            disk,
            new NoPeers(),
            new Slots());
    private long sequence;

    @BeforeEach
    void lead() {
        for (int tick = 0; tick < 200 && driver.replica().openSlots() == 0; tick++) {
            driver.handle(new Input.Tick());
            driver.endTurn();
            disk.settle();
        }
        assertThat(driver.replica().openSlots()).isPositive();
    }

    private Command command(int payloadBytes) {
        return new Command(Command.Kind.APPLY, 5, ++sequence, 1, Bytes.wrap(new byte[payloadBytes]));
    }

    private ProposeCall<Bytes> call() {
        assertThat(requestBudget.enter(1, 10)).isTrue();
        return new ProposeCall<>(requestBudget, Bytes.wrap(new byte[10]), Codec.bytes(), Long.MAX_VALUE, null);
    }

    /** Runs one iteration of the event loop. The fsync that the iteration requests stays pending. */
    private void turn() {
        batcher.propose(driver, 0);
        driver.endTurn();
    }

    private List<Integer> executedCounts() throws Exception {
        List<Integer> counts = new ArrayList<>();
        for (Value value : executed) {
            counts.add(Commands.count(((Value.Batch) value).commands()));
        }
        return counts;
    }

    @Test
    void commands_are_proposed_immediately_until_the_pipeline_is_full_and_are_then_batched() throws Exception {
        for (int slot = 0; slot < Batcher.SLOTS_IN_FLIGHT; slot++) {
            batcher.add(command(10), null);
            turn();
        }
        for (int i = 0; i < 20; i++) {
            batcher.add(command(10), null);
            turn();
        }
        assertThat(driver.replica().slotsInFlight()).isEqualTo(Batcher.SLOTS_IN_FLIGHT);
        disk.settle();
        assertThat(batcher.propose(driver, 0)).isTrue();
        driver.endTurn();
        disk.settle();
        assertThat(executedCounts()).containsExactly(1, 1, 1, 1, 20);
        assertThat(((Value.Batch) executed.get(0)).stampMillis()).isEqualTo(77);
    }

    @Test
    void equal_keep_alives_do_not_pile_up_while_the_leader_cannot_propose() throws Exception {
        for (int i = 0; i < 1_000; i++) {
            batcher.add(keepAlive(1), null);
        }
        batcher.add(keepAlive(2), null); // acknowledges more
        turn();
        disk.settle();
        batcher.add(keepAlive(2), null); // The equal one has left the queue.
        batcher.clear();
        batcher.add(keepAlive(2), null);
        turn();
        disk.settle();
        assertThat(executedCounts()).containsExactly(2, 1);
    }

    private static Command keepAlive(long acknowledgedBelow) {
        return new Command(Command.Kind.KEEP_ALIVE, 5, 0, acknowledgedBelow, Bytes.EMPTY);
    }

    @Test
    void a_full_batch_is_proposed_immediately_and_no_batch_exceeds_the_limit() {
        for (int i = 0; i < 99; i++) {
            batcher.add(command(500), null);
        }
        turn();
        assertThat(driver.replica().slotsInFlight()).isGreaterThan(Batcher.SLOTS_IN_FLIGHT);
        while (batcher.propose(driver, 0) || disk.hasPendingSync()) {
            driver.endTurn();
            disk.settle();
        }
        assertThat(executed).allSatisfy(value -> assertThat(value.bytes()).isBetween(1_500, BATCH_BYTES));
    }

    @Test
    void full_batches_wait_while_the_window_has_no_free_slot() {
        int batches = driver.replica().openSlots() + 2;
        for (int i = 0; i < batches; i++) {
            batcher.add(command(BATCH_BYTES), null);
        }
        turn();
        assertThat(driver.replica().openSlots()).isZero();
        batcher.onOpenSessions(List.of(7L));
        assertThat(batcher.propose(driver, 0)).isFalse();
        disk.settle();
        turn();
        disk.settle();
        assertThat(executed).as("the session refresh is proposed too").hasSize(batches + 1);
    }

    @Test
    void a_command_larger_than_a_batch_gets_its_own_slot() throws Exception {
        batcher.add(command(10), null);
        batcher.add(command(5_000), null);
        batcher.add(command(10), null);
        turn();
        disk.settle();
        assertThat(executedCounts()).containsExactly(1, 1, 1);
    }

    @Test
    void an_expired_call_is_not_proposed() {
        ProposeCall<Bytes> call = call();
        batcher.add(command(10), call);
        call.expire();
        assertThat(batcher.propose(driver, 0)).isFalse();
        turn();
        disk.settle();
        assertThat(executed).isEmpty();
        assertThat(call.submissions()).isZero();
        assertThat(requestBudget.count()).isZero();
    }

    @Test
    void remote_commands_release_their_budget_when_they_are_proposed_or_dropped() {
        RecordingFrame frame = new RecordingFrame(requestBudget.newAccount(), 0, false, 0);
        Bytes commands = Commands.encode(List.of(command(10), command(10)));
        assertThat(frame.sender.enter(2, commands.length(), false)).isTrue();
        batcher.add(commands, 2, frame);
        turn();
        assertThat(requestBudget.count()).isZero();
        assertThat(frame.sender.enter(2, commands.length(), false)).isTrue();
        batcher.add(commands, 2, frame);
        batcher.clear();
        assertThat(requestBudget.count()).isZero();
        assertThat(frame.told).containsExactly("dropped 2");
        assertThat(requestBudget.bytes()).isZero();
    }

    @Test
    void load_shedding_drops_remote_commands_and_keeps_local_ones() throws Exception {
        RecordingFrame frame = new RecordingFrame(requestBudget.newAccount(), 0, false, 0);
        Bytes commands = Commands.encode(List.of(command(10), command(10)));
        assertThat(frame.sender.enter(2, commands.length(), false)).isTrue();
        batcher.add(commands, 2, frame);
        batcher.add(command(10), null);
        batcher.shed();
        assertThat(frame.told).containsExactly("dropped 2");
        assertThat(requestBudget.bytes()).isZero();
        assertThat(requestBudget.count()).isZero();
        turn();
        disk.settle();
        assertThat(executedCounts()).containsExactly(1);
    }

    @Test
    void local_calls_count_as_unsent_again_when_leadership_is_lost() {
        ProposeCall<Bytes> call = call();
        batcher.add(command(10), call);
        assertThat(call.stage()).isEqualTo(ProposeCall.Stage.IN_BATCHER);
        batcher.clear();
        assertThat(call.stage()).isEqualTo(ProposeCall.Stage.HERE);
        assertThat(call.submissions()).isZero();
    }

    /** A journal whose records become durable only when the test calls {@code settle}. */
    private final class Disk implements Driver.Journal {
        private long wanted;
        private long done;

        @Override
        public void append(Record record, Ballot promised) {}

        @Override
        public void sync(long ticket) {
            wanted = ticket;
        }

        boolean hasPendingSync() {
            return done < wanted;
        }

        void settle() {
            while (hasPendingSync()) {
                done = wanted;
                driver.durable(done);
                driver.endTurn();
            }
        }
    }

    private static final class NoPeers implements Driver.Network {
        @Override
        public void send(int to, Message message) {}

        @Override
        public void flush() {}
    }

    private final class Slots implements Driver.Application {
        @Override
        public void execute(long slot, Value value) {
            if (value.bytes() > 0) {
                executed.add(value);
            }
        }

        @Override
        public void readReady(long token, long slot) {}

        @Override
        public void readRefused(long token) {}

        @Override
        public void readLog(int to, long fromSlot, long toSlot, int maxBytes) {}
    }

    private WeakReference<byte[]> addExpiring() {
        assertThat(requestBudget.enter(1, 10)).isTrue();
        byte[] payload = new byte[10];
        ProposeCall<Bytes> call = new ProposeCall<>(requestBudget, Bytes.wrap(payload), Codec.bytes(), 1, null);
        batcher.add(new Command(Command.Kind.APPLY, 5, ++sequence, 1, call.payload()), call);
        call.expire();
        return new WeakReference<>(payload);
    }

    @Test
    @Timeout(60)
    void calls_that_expire_while_the_disk_hangs_are_not_retained() throws Exception {
        for (int slot = 0; slot < Batcher.SLOTS_IN_FLIGHT; slot++) {
            batcher.add(command(10), null);
            turn();
        }
        WeakReference<byte[]> expired = addExpiring();
        batcher.add(command(10), null);
        turn();
        batcher.forgetEnded();
        Garbage.await(expired);
        disk.settle();
        turn();
        disk.settle();
        driver.endTurn();
        assertThat(executedCounts()).containsExactly(1, 1, 1, 1, 1);
    }

    private WeakReference<byte[]> addAndPropose() {
        byte[] payload = new byte[10];
        batcher.add(new Command(Command.Kind.APPLY, 5, ++sequence, 1, Bytes.wrap(payload)), null);
        turn();
        return new WeakReference<>(payload);
    }

    @Test
    @Timeout(60)
    void a_proposed_command_is_not_retained_by_the_batcher() {
        Garbage.await(addAndPropose());
    }

    private void fillPipeline() {
        for (int slot = 0; slot < Batcher.SLOTS_IN_FLIGHT; slot++) {
            batcher.add(command(10), null);
            turn();
        }
    }

    /** Queues a command whose deadline is 400 ms away, and lets a batch close 250 ms later. */
    private RecordingFrame closeBatchLate(Batcher late) {
        for (int slot = 0; slot < Batcher.SLOTS_IN_FLIGHT; slot++) {
            late.add(command(10), null);
            late.propose(driver, 0);
        }
        RecordingFrame frame = new RecordingFrame(requestBudget.newAccount(), 400, false, 0);
        Bytes commands = Commands.encode(List.of(command(10)));
        assertThat(frame.sender.enter(1, commands.length(), false)).isTrue();
        late.add(commands, 1, frame);
        assertThat(late.propose(driver, 0)).isFalse();
        late.add(command(BATCH_BYTES), null);
        assertThat(late.propose(driver, 250_000_000)).isTrue();
        return frame;
    }

    /** {@return a batcher with flow control, whose earlier slots were chosen after the given times} */
    private Batcher pacedAfter(long... commitMillis) {
        ApplyProgress[] progress = {ApplyProgress.NONE};
        Batcher paced = new Batcher(
                BATCH_BYTES,
                requestBudget,
                new LogClock(() -> 77, () -> 0, () -> 0, () -> Long.MAX_VALUE, () -> {}),
                null,
                new Batcher.Downstream(() -> progress[0], () -> FeatureLevels.ORDER, new CommandCosts()));
        long nanos = -LongStream.of(commitMillis).sum() * 1_000_000;
        for (long millis : commitMillis) {
            long slot = driver.replica().slotIn();
            paced.add(command(10), null);
            assertThat(paced.propose(driver, nanos)).isTrue();
            driver.endTurn();
            disk.settle();
            nanos += millis * 1_000_000;
            progress[0] = new ApplyProgress(slot, nanos, nanos, 0, 0, 0);
        }
        return paced;
    }

    @Test
    void a_command_is_refused_if_it_has_less_time_left_than_the_slots_before_it_take() {
        assertThat(closeBatchLate(pacedAfter(1, 250, 250)).told).containsExactly("refused 1");
    }

    @Test
    void a_command_is_not_refused_because_quick_slots_have_met_a_stall() {
        assertThat(closeBatchLate(pacedAfter(1, 1)).told).doesNotContain("refused 1");
    }

    @Test
    void a_command_is_not_refused_because_a_stall_has_delayed_the_last_slot() {
        assertThat(closeBatchLate(pacedAfter(1, 1, 1_200)).told).doesNotContain("refused 1");
    }

    @Test
    void a_command_is_refused_if_it_has_less_time_left_than_the_slots_of_other_groups_take() {
        SharedWindow window = new SharedWindow((sentNanos, bytes) -> false, active -> {});
        SharedWindow.User other = new SharedWindow.User(() -> 2, () -> {}, window);
        other.onProposed(1, BATCH_BYTES, -500_000_000);
        window.turn(-250_000_000);
        other.onProposed(2, BATCH_BYTES, -250_000_000);
        window.turn(0);
        other.onProposed(3, BATCH_BYTES, 0);
        batcher.shareLinks(new SharedWindow.User(() -> 0, () -> {}, window));

        assertThat(closeBatchLate(batcher).told).containsExactly("refused 1");
    }

    @Test
    void the_batch_size_stays_exact_after_expired_calls_are_removed() throws Exception {
        int half = BATCH_BYTES / 2 - Commands.OVERHEAD_BYTES;
        fillPipeline();
        ProposeCall<Bytes> call = call();
        batcher.add(command(BATCH_BYTES), call);
        call.expire();
        batcher.add(command(half), null);
        batcher.forgetEnded();
        assertThat(batcher.propose(driver, 0))
                .as("a half-full batch is not proposed")
                .isFalse();
        batcher.add(command(half), null);
        assertThat(batcher.propose(driver, 0)).isTrue();
        batcher.add(command(10), null);
        assertThat(batcher.propose(driver, 0))
                .as("the next batch is almost empty")
                .isFalse();
        driver.endTurn();
        disk.settle();
        assertThat(executedCounts()).containsExactly(1, 1, 1, 1, 2);
    }

    @Test
    void clear_discards_both_commands_and_a_pending_session_refresh() {
        batcher.add(command(10), null);
        batcher.onOpenSessions(List.of(7L));
        batcher.clear();
        assertThat(batcher.propose(driver, 0)).isFalse();
    }

    /** A state machine's timer fires only when a batch advances the time, so an idle leader proposes a batch. */
    @Test
    void a_due_timer_triggers_a_timestamp_batch_unless_commands_are_proposed_anyway() throws Exception {
        long[] millis = {1_700_000_000_000L};
        long[] timer = {millis[0] + 10};
        Batcher timed = new Batcher(
                BATCH_BYTES,
                requestBudget,
                new LogClock(() -> millis[0], () -> millis[0], () -> 0, () -> timer[0], () -> {}),
                null,
                null);
        assertThat(timed.propose(driver, -20_000_000)).isFalse();
        millis[0] += 10;
        assertThat(timed.propose(driver, -10_000_000)).isTrue();
        millis[0] += 10;
        timer[0] += 10;
        timed.add(command(10), null);
        timed.add(command(10), null);
        assertThat(timed.propose(driver, 0)).isTrue();
        driver.endTurn();
        disk.settle();
        assertThat(executedCounts()).containsExactly(1, 2);
        assertThat(executed)
                .extracting(value -> ((Value.Batch) value).stampMillis())
                .containsExactly(millis[0] - 10, millis[0]);
    }

    private long stamp(int batch) {
        return ((Value.Batch) executed.get(batch)).stampMillis();
    }

    /**
     * Log time is the time given by the batches' timestamps. A forward jump of log time could make sessions expire, so
     * the leader first refreshes every session with a keep-alive.
     */
    @Test
    void log_time_jumps_forward_only_after_a_refresh_of_all_sessions_is_chosen() throws Exception {
        long begun = 1_700_000_000_000L;
        long[] wall = {begun};
        Batcher timed = new Batcher(
                BATCH_BYTES,
                requestBudget,
                new LogClock(() -> wall[0], () -> 0, () -> begun, () -> Long.MAX_VALUE, () -> {}),
                null,
                null);
        wall[0] += 3_600_000;
        assertThat(timed.propose(driver, 10_000_000)).isFalse();
        timed.onOpenSessions(List.of(7L, 8L));
        assertThat(timed.propose(driver, 20_000_000)).isTrue();
        for (int i = 0; i < 2; i++) {
            timed.add(command(10), null);
            assertThat(timed.propose(driver, 30_000_000 + i * 10_000_000L)).isTrue();
            driver.endTurn();
            disk.settle();
        }
        assertThat(executedCounts()).containsExactly(2, 1, 1);
        assertThat(stamp(1)).isEqualTo(begun + LogClock.NEAR_MILLIS);
        assertThat(stamp(2)).isGreaterThan(stamp(1));
    }

    /**
     * The wall clock jumps from 1970 to the current date. The leader refreshes all sessions with a batch of
     * keep-alives, and that batch already carries the new time.
     */
    @Test
    void a_clock_that_is_set_for_the_first_time_is_adopted_with_the_session_refresh() {
        long[] wall = {0};
        Batcher timed = new Batcher(
                BATCH_BYTES,
                requestBudget,
                new LogClock(() -> wall[0], () -> 0, () -> 0, () -> Long.MAX_VALUE, () -> {}),
                null,
                null);
        wall[0] = 1_700_000_000_000L;
        timed.onOpenSessions(List.of(7L));
        assertThat(timed.propose(driver, 10_000_000)).isTrue();
        driver.endTurn();
        disk.settle();
        assertThat(stamp(0)).isEqualTo(wall[0]);
    }
}
