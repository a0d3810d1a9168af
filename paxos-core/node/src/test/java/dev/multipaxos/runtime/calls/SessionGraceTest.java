package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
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
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.state.clock.LogClock;
import dev.multipaxos.runtime.state.clock.SessionGrace;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.ResultSink;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.WireException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that an outage does not make sessions expire. After an outage, the leader renews the sessions with keep-alives
 * before it lets log time (the time given by the batches' timestamps) catch up with the wall clock. The test runs a
 * single leader with the real batcher and session table, and controls the clocks, the disk and the apply thread.
 */
class SessionGraceTest {
    private static final int IDS_PER_BATCH = 10;
    private static final int BATCH_BYTES = IDS_PER_BATCH * Commands.OVERHEAD_BYTES;
    private static final long TIMEOUT = SessionRules.STANDARD.timeoutMillis();
    private static final long HOUR = Duration.ofHours(1).toMillis();

    /** A command that advances log time and uses no session. */
    private static final Command SESSIONLESS = new Command(Command.Kind.KEEP_ALIVE, 1, 0, 0, Bytes.EMPTY);

    private long millis = 1_700_000_000_000L;
    private long syncRequested;
    private long synced;
    private final Sessions sessions = new Sessions(SessionRules.STANDARD);
    private final Execution<?, ?> execution = new Execution<>(new Holder(), Codec.bytes(), Codec.bytes(), sessions);
    private final ArrayDeque<Runnable> applyQueue = new ArrayDeque<>();
    private final List<Value.Batch> log = new ArrayList<>();
    private final Ports ports = new Ports();
    private final Driver driver = new Driver(
            new Replica(1, Configuration.majority(1), Parameters.DEFAULT, Durable.EMPTY), ports, ports, ports);
    private Batcher batcher = newBatcher();

    /** Implements {@code sessionEnded}, so that even an idle leader works toward the end of a dead session. */
    private static final class Holder implements StateMachine<Bytes, Bytes> {
        @Override
        public Bytes apply(Context at, Bytes command) {
            return Bytes.EMPTY;
        }

        @Override
        public void sessionEnded(Context at, long session) {}

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private final class Ports implements Driver.Journal, Driver.Network, Driver.Application, SessionGrace.Table {
        @Override
        public void append(Record record, Ballot promised) {}

        @Override
        public void sync(long ticket) {
            syncRequested = ticket;
        }

        @Override
        public void send(int to, Message message) {}

        @Override
        public void flush() {}

        @Override
        public void execute(long slot, Value value) {
            applyQueue.add(() -> {
                log.add((Value.Batch) value);
                execution.execute(slot, value, ResultSink.NONE);
                driver.handle(new Input.Executed(slot));
            });
        }

        @Override
        public void readReady(long token, long slot) {}

        @Override
        public void readRefused(long token) {}

        @Override
        public void readLog(int to, long fromSlot, long toSlot, int maxBytes) {}

        @Override
        public long logTimeMillis() {
            return sessions.logTimeMillis();
        }

        @Override
        public long oldestUseMillis() {
            return sessions.oldestUseMillis();
        }

        @Override
        public void requestRenewable(Consumer<List<Long>> receiver) {
            applyQueue.add(() -> receiver.accept(sessions.renewableIds()));
        }
    }

    private Batcher newBatcher() {
        LogClock clock = new LogClock(
                () -> millis,
                () -> millis,
                sessions::logTimeMillis,
                execution::timerMillis,
                () -> applyQueue.add(() -> batcher.onOpenSessions(sessions.ids())));
        return new Batcher(
                BATCH_BYTES,
                new RequestBudget(100, 1 << 20),
                clock,
                new SessionGrace(clock, ports, TIMEOUT, BATCH_BYTES),
                null);
    }

    @BeforeEach
    void lead() {
        while (driver.replica().openSlots() == 0) {
            driver.handle(new Input.Tick());
            driver.endTurn();
            sync();
        }
    }

    private boolean turn() {
        boolean proposed = batcher.propose(driver, millis * 1_000_000);
        driver.endTurn();
        return proposed;
    }

    private void sync() {
        while (synced < syncRequested) {
            synced = syncRequested;
            driver.durable(synced);
            driver.endTurn();
        }
    }

    private void apply() {
        while (!applyQueue.isEmpty()) {
            applyQueue.remove().run();
        }
    }

    private void settle() {
        while (turn() || synced < syncRequested || !applyQueue.isEmpty()) {
            sync();
            apply();
        }
    }

    /**
     * Advances the time and runs one event loop iteration per second, while the disk and the apply thread make no
     * progress.
     */
    private void pass(long duration) {
        for (long left = duration; left > 0; left -= 1_000) {
            millis += 1_000;
            turn();
        }
    }

    private void open(int count) {
        for (int i = 0; i < count; i++) {
            batcher.add(new Command(Command.Kind.OPEN, -1 - i, 0, 0, Bytes.EMPTY), null);
        }
        settle();
    }

    private void command() {
        batcher.add(SESSIONLESS, null);
        settle();
        assertThat(batcher.isEmpty()).isTrue();
    }

    private void restartAfter(long outage) {
        millis += outage;
        batcher = newBatcher();
        turn();
    }

    private void assertSessionsLastExactlyOneTimeout(int count) {
        command();
        assertThat(sessions.logTimeMillis()).isEqualTo(millis);
        for (long left = TIMEOUT; left > 0; left -= 1_000) {
            millis += 1_000;
            settle();
        }
        command();
        assertThat(sessions.count()).isEqualTo(count);
        pass(1_000);
        command();
        assertThat(sessions.count()).isZero();
    }

    @Test
    void one_batch_renews_the_sessions_after_an_outage_of_any_length() {
        open(IDS_PER_BATCH);
        restartAfter(10_000 * HOUR);
        command();
        assertThat(log).hasSize(3);
        assertSessionsLastExactlyOneTimeout(IDS_PER_BATCH);
    }

    /** A second batch could outdate each list of sessions before a busy apply thread has delivered it. */
    @Test
    void a_leader_that_waits_for_the_apply_thread_proposes_one_empty_batch_for_each_outage() {
        open(IDS_PER_BATCH);
        for (int outage = 0; outage < 2; outage++) {
            restartAfter(HOUR);
            long slot = driver.replica().slotIn();
            long logTime = sessions.logTimeMillis();
            batcher.add(SESSIONLESS, null);
            turn();
            millis += 999;
            turn();
            assertThat(driver.replica().slotIn()).isEqualTo(slot);

            pass(1_000);
            sync();
            apply();
            assertThat(log.get(log.size() - 1)).isEqualTo(new Value.Batch(logTime, Commands.encode(List.of())));
            pass(3_000);
            assertThat(driver.replica().slotIn()).isEqualTo(slot + 1);

            settle();
            assertThat(sessions.count()).isEqualTo(IDS_PER_BATCH);
        }
    }

    /**
     * A round renews every session once. After each round, log time is allowed to advance, but by less than one session
     * timeout.
     */
    @Test
    void sessions_that_need_several_batches_are_renewed_in_rounds() {
        open(35);
        restartAfter(HOUR + 1);
        assertSessionsLastExactlyOneTimeout(35);
        assertThat(log)
                .allSatisfy(batch -> assertThat(batch.commands().length()).isLessThanOrEqualTo(BATCH_BYTES));
    }

    @Test
    void a_leader_that_takes_over_in_the_middle_of_a_round_keeps_every_session() {
        open(35);
        restartAfter(HOUR);
        batcher.add(SESSIONLESS, null);
        for (int turns = 0; turns < 10; turns++) {
            turn();
            sync();
            apply();
        }
        turn();
        sync();
        applyQueue.remove().run();
        restartAfter(1_000);
        assertSessionsLastExactlyOneTimeout(35);
    }

    @Test
    void an_outage_that_needs_too_many_rounds_keeps_the_most_recently_used_sessions() {
        open(35);
        List<Long> ids = sessions.ids();
        restartAfter(5 * HOUR);
        command();
        assertThat(sessions.ids()).isEqualTo(ids.subList(35 - IDS_PER_BATCH, 35));
    }

    @Test
    void the_timeout_starts_when_the_outage_ends_and_not_at_the_first_command() {
        open(1);
        restartAfter(HOUR);
        pass(TIMEOUT - 1_000);
        assertThat(driver.replica().slotIn())
                .as("an idle leader proposes nothing")
                .isEqualTo(2);
        command();
        assertThat(sessions.count()).isOne();
        pass(2_000);
        command();
        assertThat(sessions.count()).isZero();
    }

    @Test
    void commands_wait_until_the_renewal_is_chosen_and_a_renewal_that_hangs_is_repeated() {
        open(1);
        restartAfter(HOUR);
        batcher.add(SESSIONLESS, null);
        turn();
        apply();
        pass(2 * TIMEOUT);
        assertThat(driver.replica().slotsInFlight()).isOne();
        assertThat(batcher.isEmpty()).isFalse();
        assertSessionsLastExactlyOneTimeout(1);
    }

    @Test
    void a_session_opened_in_a_slot_that_is_not_yet_executed_is_also_renewed() {
        batcher.add(new Command(Command.Kind.OPEN, -1, 0, 0, Bytes.EMPTY), null);
        turn();
        sync();
        restartAfter(HOUR);
        batcher.add(SESSIONLESS, null);
        pass(2 * TIMEOUT);
        assertSessionsLastExactlyOneTimeout(1);
    }

    @Test
    void time_without_proposals_does_not_count_toward_expiry_even_if_the_clock_is_read_rarely() {
        LogClock clock =
                new LogClock(() -> millis, () -> millis, sessions::logTimeMillis, () -> Long.MAX_VALUE, () -> {});
        clock.readRarely(() -> millis);
        batcher = new Batcher(
                BATCH_BYTES,
                new RequestBudget(100, 1 << 20),
                clock,
                new SessionGrace(clock, ports, TIMEOUT, BATCH_BYTES),
                null);
        open(1);
        batcher.blocked(millis * 1_000_000);
        millis += HOUR;
        assertSessionsLastExactlyOneTimeout(1);
    }

    @Test
    void commands_are_still_proposed_if_the_disk_takes_ten_seconds_per_slot() {
        open(1);
        restartAfter(HOUR);
        batcher.add(SESSIONLESS, null);
        for (int slots = 0; slots < 6 && !batcher.isEmpty(); slots++) {
            pass(10_000);
            sync();
            apply();
            turn();
            apply();
        }
        assertThat(batcher.isEmpty()).isTrue();
    }

    @Test
    void a_batch_that_cannot_wait_for_the_renewal_does_not_advance_log_time() {
        open(1);
        long before = millis;
        restartAfter(HOUR);
        batcher.proposeNow(driver, Commands.encode(List.of(SESSIONLESS)), millis * 1_000_000);
        settle();
        assertThat(sessions.logTimeMillis()).isEqualTo(before);
        assertSessionsLastExactlyOneTimeout(1);
    }

    @Test
    void a_keep_alive_restores_the_full_timeout_and_cancels_the_expiry_timer() {
        open(1);
        Command keepAlive = new Command(Command.Kind.KEEP_ALIVE, sessions.ids().get(0), 0, 0, Bytes.EMPTY);
        for (int round = 0; round < 3; round++) {
            for (int outage = 0; outage < 2; outage++) {
                pass(25_000);
                command();
                restartAfter(HOUR);
                command();
            }
            assertThat(execution.timerMillis()).isLessThan(Long.MAX_VALUE);
            batcher.add(keepAlive, null);
            settle();
            assertThat(execution.timerMillis()).isEqualTo(Long.MAX_VALUE);
        }
        assertThat(sessions.count()).isOne();
    }

    @Test
    void a_session_expires_across_repeated_outages_once_the_uptime_adds_up_to_its_timeout() {
        open(1);
        for (int outage = 1; outage <= 3; outage++) {
            assertThat(sessions.count()).isOne();
            for (int second = 0; second < 25; second++) {
                millis += 1_000;
                command();
            }
            restartAfter(HOUR);
            command();
        }
        assertThat(sessions.count()).isZero();
    }

    /**
     * This version marks the keep-alives that follow an outage. Earlier library versions ignore that mark, and treat
     * those keep-alives like any other use of a session.
     */
    @Test
    void a_member_of_an_earlier_version_reaches_the_same_session_table_after_outages() throws IOException {
        for (int outage = 0; outage < 5; outage++) {
            open(3);
            pass(40_000);
            command();
            restartAfter(HOUR);
            command();
        }
        Sessions earlier = new Sessions(SessionRules.STANDARD);
        for (int i = 0; i < log.size(); i++) {
            executeAsEarlierVersion(earlier, i + 1, log.get(i));
        }
        assertThat(sessions.count()).isBetween(1, 14);
        assertThat(encoded(earlier)).isEqualTo(encoded(sessions));
    }

    private static void executeAsEarlierVersion(Sessions table, long slot, Value.Batch batch) throws WireException {
        table.beginBatch(slot, batch.stampMillis());
        CommandReader command = new CommandReader(batch.commands());
        while (command.next()) {
            table.touch(command.session());
        }
        table.expire();
        command.rewind();
        while (command.next()) {
            if (command.kind() == Command.Kind.OPEN) {
                table.open();
            } else {
                table.keepAlive(command.session());
            }
        }
    }

    private static byte[] encoded(Sessions table) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        table.capture().writeTo(out);
        return out.toByteArray();
    }
}
