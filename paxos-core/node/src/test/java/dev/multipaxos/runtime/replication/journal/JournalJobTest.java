package dev.multipaxos.runtime.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.replication.journal.JournalJob.OnLoop;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.stored.BootstrapConfirmedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

/** Tests whether the journal thread or the event loop writes the journal. */
class JournalJobTest {

    private static final Ballot PROMISED = new Ballot(7, 2);
    private static final BootstrapConfirmedRecord CONFIRMED = new BootstrapConfirmedRecord(11);
    private static final long HANG_NANOS = TimeUnit.MILLISECONDS.toNanos(125);

    private final WrittenJournal journal = new WrittenJournal();
    private final JournalHost host = new JournalHost();
    private final Clock clock = new Clock();
    private final List<Long> reportedHangs = new ArrayList<>();
    private long tickets;

    /** A manual clock, which the simulated fsyncs advance. */
    private static final class Clock implements TimeSource {
        private long nanos = TimeUnit.HOURS.toNanos(1);

        @Override
        public long nanoTime() {
            return nanos;
        }

        @Override
        public long currentTimeMillis() {
            return nanos / 1_000_000;
        }
    }

    private JournalJob job(OnLoop onLoop) {
        return new JournalJob(
                journal.writer(),
                journal.mailbox::poke,
                onLoop,
                host,
                new SyncLatency(clock, HANG_NANOS, reportedHangs::add),
                new Meters(1, clock));
    }

    @Test
    void only_the_journal_thread_maintains_a_storage_whose_writes_never_pause() throws Exception {
        JournalJob job = job(OnLoop.ALWAYS);
        assertThat(isWrittenOnLoop(job)).isTrue();
        job.step();
        clock.nanos += JournalJob.MAINTENANCE_NANOS;

        assertThat(isWrittenOnLoop(job)).isTrue();
        assertThat(journal.idles).isZero();
        job.step();

        assertThat(journal.idles).isOne();
    }

    @Test
    void a_check_of_the_files_waits_for_the_journal_thread_even_if_the_loop_always_writes() throws Exception {
        JournalJob job = job(OnLoop.ALWAYS);
        List<String> checks = new ArrayList<>();

        job.submitOffLoop(() -> checks.add("checked"));
        job.append(new Record.Accepted(1, PROMISED, Value.NO_OP), PROMISED);
        job.sync(1);

        assertThat(job.writer().durable()).isOne();
        assertThat(checks).isEmpty();
        job.step();
        assertThat(checks).hasSize(1);
    }

    private void forcesTake(long micros) {
        journal.atSync = () -> clock.nanos += TimeUnit.MICROSECONDS.toNanos(micros);
    }

    /** Appends one record and requests an fsync. Returns whether the event loop wrote the record itself. */
    private boolean isWrittenOnLoop(JournalJob job) throws StorageException {
        job.append(new Record.Accepted(++tickets, PROMISED, Value.NO_OP), PROMISED);
        job.sync(tickets);
        job.flush();
        boolean written = job.writer().durable() == tickets;
        if (job.hasWork()) {
            job.write();
            job.sync();
        }
        assertThat(job.writer().durable()).isEqualTo(tickets);
        return written;
    }

    private void provesQuick(JournalJob job) throws StorageException {
        forcesTake(100);
        int forces = 0;
        while (!isWrittenOnLoop(job)) {
            assertThat(++forces).isLessThan(30);
        }
    }

    @Test
    void the_loop_writes_the_journal_only_while_fsyncs_are_measured_to_be_fast() throws Exception {
        JournalJob job = job(OnLoop.WHEN_IDLE);
        assertThat(isWrittenOnLoop(job))
                .as("the fsync latency is still unknown")
                .isFalse();
        provesQuick(job);
        assertThat(host.durableTickets).last().isEqualTo(tickets);

        forcesTake(20_000);
        assertThat(isWrittenOnLoop(job)).isTrue();
        forcesTake(100);
        assertThat(isWrittenOnLoop(job)).as("a single slow fsync is tolerated").isTrue();
        forcesTake(5_000);
        int slow = 0;
        while (isWrittenOnLoop(job)) {
            assertThat(++slow).isLessThan(30);
        }
        provesQuick(job);
    }

    @Test
    void the_loop_does_not_write_for_ten_minutes_after_the_disk_has_hung() throws Exception {
        JournalJob job = job(OnLoop.WHEN_IDLE);
        provesQuick(job);
        journal.atSync = () -> clock.nanos += HANG_NANOS;
        assertThat(isWrittenOnLoop(job)).isTrue();
        forcesTake(100);
        for (int i = 0; i < 100; i++) {
            assertThat(isWrittenOnLoop(job)).isFalse();
        }
        clock.nanos += TimeUnit.MINUTES.toNanos(9);
        assertThat(isWrittenOnLoop(job)).isFalse();
        clock.nanos += TimeUnit.MINUTES.toNanos(1);
        assertThat(isWrittenOnLoop(job)).isTrue();
    }

    @Test
    void a_hang_counts_even_if_the_disk_was_slow_before() throws Exception {
        JournalJob job = job(OnLoop.WHEN_IDLE);
        journal.atSync = () -> clock.nanos += HANG_NANOS;
        assertThat(isWrittenOnLoop(job)).isFalse();

        forcesTake(100);
        for (int i = 0; i < 100; i++) {
            assertThat(isWrittenOnLoop(job)).isFalse();
        }
    }

    @Test
    void a_stall_under_a_high_write_rate_is_no_hang() throws Exception {
        JournalJob job = job(OnLoop.WHEN_IDLE);
        provesQuick(job);
        job.append(new Record.Accepted(++tickets, PROMISED, batch(5 << 20)), PROMISED);
        journal.atSync = () -> clock.nanos += HANG_NANOS;
        assertThat(isWrittenOnLoop(job)).isFalse();

        forcesTake(100);
        clock.nanos += TimeUnit.SECONDS.toNanos(2);
        assertThat(isWrittenOnLoop(job)).isTrue();
        assertThat(reportedHangs).isEmpty();
    }

    @Test
    void another_hang_on_the_journal_thread_starts_the_ten_minutes_again() throws Exception {
        JournalJob job = job(OnLoop.WHEN_IDLE);
        provesQuick(job);
        journal.atSync = () -> clock.nanos += HANG_NANOS;
        assertThat(isWrittenOnLoop(job)).isTrue();
        forcesTake(100);
        for (int i = 0; i < 100; i++) {
            assertThat(isWrittenOnLoop(job)).isFalse();
        }
        clock.nanos += TimeUnit.MINUTES.toNanos(9);
        journal.atSync = () -> clock.nanos += HANG_NANOS;
        assertThat(isWrittenOnLoop(job)).isFalse();

        forcesTake(100);
        clock.nanos += TimeUnit.MINUTES.toNanos(9);
        for (int i = 0; i < 100; i++) {
            assertThat(isWrittenOnLoop(job)).isFalse();
        }
        assertThat(reportedHangs).as("only the first hang is reported").containsExactly(HANG_NANOS);
    }

    /** A runtime record is a journal record that is not part of the consensus protocol. */
    @Test
    void the_journal_thread_writes_while_the_loop_is_busy_or_a_runtime_record_is_queued() throws Exception {
        JournalJob job = job(OnLoop.WHEN_IDLE);
        provesQuick(job);
        host.calm = false;
        assertThat(isWrittenOnLoop(job)).isFalse();
        host.calm = true;
        assertThat(isWrittenOnLoop(job)).isTrue();

        job.noteNow(CONFIRMED, PROMISED);
        assertThat(journal.mailbox.drain()).isEmpty();
        assertThat(isWrittenOnLoop(job))
                .as("no record overtakes the queued one")
                .isFalse();
        assertThat(journal.mailbox.drain()).containsExactly(new JournalWriter.Noted(CONFIRMED));
        assertThat(isWrittenOnLoop(job)).isTrue();
    }

    @Test
    void the_journal_thread_writes_while_the_write_rate_is_high() throws Exception {
        JournalJob job = job(OnLoop.WHEN_IDLE);
        provesQuick(job);
        for (int i = 0; i < 100; i++) {
            job.append(new Record.Accepted(++tickets, PROMISED, batch(60_000)), PROMISED);
            job.sync(tickets);
        }
        job.write();
        job.sync();
        assertThat(isWrittenOnLoop(job)).isFalse();
        clock.nanos += TimeUnit.SECONDS.toNanos(1);
        assertThat(isWrittenOnLoop(job))
                .as("the rate of the previous second still counts")
                .isFalse();
        clock.nanos += TimeUnit.SECONDS.toNanos(1);
        assertThat(isWrittenOnLoop(job)).isTrue();
    }

    @Test
    void writes_by_the_journal_thread_count_toward_the_write_rate_after_a_long_pause() throws Exception {
        JournalJob job = job(OnLoop.WHEN_IDLE);
        provesQuick(job);
        clock.nanos += TimeUnit.SECONDS.toNanos(5);
        host.calm = false;
        for (int i = 0; i < 100; i++) {
            job.append(new Record.Accepted(++tickets, PROMISED, batch(60_000)), PROMISED);
        }
        job.sync(tickets);
        job.write();
        job.sync();
        host.calm = true;
        assertThat(isWrittenOnLoop(job)).isFalse();
    }

    private static Value batch(int bytes) {
        return new Value.Batch(1, Bytes.wrap(new byte[bytes]));
    }

    @Test
    void the_loop_never_writes_to_a_single_threaded_storage_even_if_it_is_fast() throws Exception {
        JournalJob job = job(OnLoop.NEVER);
        forcesTake(1);
        for (int i = 0; i < 100; i++) {
            assertThat(isWrittenOnLoop(job)).isFalse();
        }
    }

    @Test
    void calls_time_out_while_the_loop_is_blocked_in_an_fsync() throws Exception {
        JournalJob job = job(OnLoop.ALWAYS);
        Thread thread = stepping(job, 1);
        journal.atSync = () -> {
            thread.start();
            awaitExpiration();
        };
        assertThat(isWrittenOnLoop(job)).isTrue();
        thread.join();
        assertThat(journal.writers).containsOnly(Thread.currentThread());
    }

    @Test
    @Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
    void calls_time_out_while_the_loop_waits_for_a_journal_thread_that_is_blocked_in_an_fsync() throws Exception {
        JournalJob job = job(OnLoop.ALWAYS);
        job.append(new Record.ChosenUpTo(++tickets), PROMISED);
        job.flush();
        CountDownLatch heldUp = new CountDownLatch(1);
        journal.atSync = () -> {
            heldUp.countDown();
            awaitExpiration();
        };
        Thread thread = stepping(job, 2); // The thread's second step fsyncs the records that no caller awaits.
        thread.start();
        heldUp.await();

        assertThat(isWrittenOnLoop(job)).isTrue();

        thread.join();
        assertThat(journal.writers).containsExactly(thread, Thread.currentThread());
    }

    private static Thread stepping(JournalJob job, int steps) {
        return new Thread(() -> {
            try {
                for (int i = 0; i < steps; i++) {
                    job.step();
                }
            } catch (StorageException e) {
                throw new AssertionError(e);
            }
        });
    }

    private void awaitExpiration() {
        while (host.expirations.get() == 0) {
            Thread.onSpinWait();
        }
    }

    @Test
    void a_sync_on_the_loop_makes_all_awaited_records_durable_before_it_returns() {
        JournalJob job = job(OnLoop.ALWAYS);
        job.append(new Record.Promised(PROMISED), PROMISED);
        job.sync(1);
        assertThat(job.writer().durable()).isEqualTo(1);
        assertThat(host.durableTickets).containsExactly(1L);
        assertThat(host.handOvers)
                .as("other threads get their work before the fsync")
                .isOne();
        assertThat(journal.mailbox.hasEvents())
                .as("the loop needs no notification")
                .isFalse();

        job.append(new Record.ChosenUpTo(5), PROMISED);
        job.flush();
        assertThat(journal.records).hasSize(2);
        assertThat(job.writer().durable())
                .as("no caller awaits the second record")
                .isEqualTo(1);

        job.noteNow(CONFIRMED, PROMISED);
        assertThat(journal.durable).isEqualTo(3);
        assertThat(journal.mailbox.drain()).containsExactly(new JournalWriter.Noted(CONFIRMED));
    }

    @Test
    void the_journal_thread_syncs_unawaited_records_when_idle_and_at_shutdown() throws StorageException {
        JournalJob job = job(OnLoop.ALWAYS);
        job.append(new Record.ChosenUpTo(5), PROMISED);
        job.flush();
        assertThat(job.step()).isTrue();
        assertThat(journal.idles).as("a record was written since the last step").isZero();
        assertThat(job.step()).isTrue();
        assertThat(journal.idles).isEqualTo(1);
        assertThat(journal.durable).isEqualTo(1);

        job.append(new Record.ChosenUpTo(6), PROMISED);
        job.flush();
        journal.mailbox.clearPoke();
        job.finish();
        assertThat(job.step()).isFalse();
        assertThat(journal.durable).isEqualTo(2);
        assertThat(journal.mailbox.hasEvents()).as("the loop is woken").isTrue();
        assertThat(host.expirations).as("the loop was never blocked").hasValue(0);
    }

    @Test
    void a_write_failure_on_the_loop_is_rethrown_on_the_journal_thread_and_stops_all_writes() {
        JournalJob job = job(OnLoop.ALWAYS);
        StorageException broken = new StorageException(StorageException.Code.IO_FAILED, "the disk is on fire", null);
        journal.broken = broken;
        job.append(new Record.Promised(PROMISED), PROMISED);
        job.sync(1);
        assertThat(job.hasWork()).isTrue();
        assertThatThrownBy(job::step).isSameAs(broken);

        job.append(new Record.ChosenUpTo(5), PROMISED);
        job.sync(2);
        assertThat(job.writer().durable()).isZero();
        assertThat(host.durableTickets).as("a failed write releases no vote").allMatch(ticket -> ticket == 0);
        assertThat(journal.records).hasSize(1);
    }

    @Test
    void a_failure_on_the_journal_thread_also_stops_writes_on_the_loop() throws Exception {
        JournalJob job = job(OnLoop.WHEN_IDLE);
        provesQuick(job);
        long durable = tickets;
        host.calm = false;
        job.append(new Record.Accepted(++tickets, PROMISED, Value.NO_OP), PROMISED);
        job.sync(tickets);
        OutOfMemoryError full = new OutOfMemoryError("not a storage failure");
        journal.atSync = () -> {
            throw full;
        };
        assertThatThrownBy(job::step).isSameAs(full);

        forcesTake(100);
        host.calm = true;
        job.append(new Record.Accepted(++tickets, PROMISED, Value.NO_OP), PROMISED);
        job.sync(tickets);
        assertThat(job.writer().durable()).isEqualTo(durable);
    }

    @Test
    void an_interrupt_flag_set_by_a_callback_on_the_loop_does_not_reach_the_storage() {
        JournalJob job = job(OnLoop.ALWAYS);
        job.append(new Record.Promised(PROMISED), PROMISED);
        Thread.currentThread().interrupt();
        try {
            job.sync(1);
        } finally {
            Thread.interrupted();
        }
        assertThat(job.writer().durable()).isEqualTo(1);
        assertThat(journal.interrupted)
                .as("an interrupt would close the storage's file channel")
                .isFalse();
    }

    @Test
    @Tag("long")
    void an_idle_storage_is_notified_once_and_then_checks_free_space_periodically() throws StorageException {
        JournalJob job = job(OnLoop.ALWAYS);
        job.append(new Record.Promised(PROMISED), PROMISED);
        job.sync(1);
        assertThat(job.step()).isTrue();
        assertThat(journal.idles).as("the loop has just written").isZero();
        assertThat(job.step()).isTrue();
        assertThat(journal.idles).isEqualTo(1);
        assertThat(job.step()).isTrue();
        assertThat(journal.idles)
                .as("the thread wakes only to check the free space")
                .isEqualTo(2);
    }

    @Test
    void the_duration_of_a_write_in_progress_is_visible() throws StorageException {
        JournalJob job = job(OnLoop.NEVER);
        List<Long> seen = new ArrayList<>();
        clock.nanos = 1_001;
        journal.atSync = () -> {
            clock.nanos += 500;
            seen.add(job.writingNanos());
        };
        assertThat(isWrittenOnLoop(job)).isFalse();
        job.append(new Record.ChosenUpTo(1), PROMISED);
        job.flush();
        assertThat(job.backlogBytes()).isPositive();
        job.write();
        job.sync();
        job.idle();
        assertThat(seen).containsExactly(500L, 500L);
        assertThat(job.writingNanos()).isZero();
    }

    @Test
    void unawaited_records_go_to_the_journal_thread_if_the_disk_is_slow() {
        JournalJob job = job(OnLoop.WHEN_IDLE);
        job.append(new Record.ChosenUpTo(5), PROMISED);
        job.flush();
        assertThat(job.hasWork()).isTrue();
    }
}
