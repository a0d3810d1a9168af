package dev.multipaxos.runtime.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.journal.JournalJob.OnLoop;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.Confirmed;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

/** Who writes the journal: its thread, or the loop. */
class JournalJobTest {

    private static final Ballot PROMISED = new Ballot(7, 2);
    private static final Confirmed CONFIRMED = new Confirmed(11);
    private static final long HANG_NANOS = TimeUnit.MILLISECONDS.toNanos(125);

    private final WrittenJournal journal = new WrittenJournal();
    private final JournalHost host = new JournalHost();
    private final Clock clock = new Clock();
    private long tickets;

    /** Stands still, but for the forces. */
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
                new DiskPace(clock, HANG_NANOS),
                new Meters(1, clock));
    }

    private void forcesTake(long micros) {
        journal.atSync = () -> clock.nanos += TimeUnit.MICROSECONDS.toNanos(micros);
    }

    /** Says one record that somebody waits for; {@return whether the loop has written it} */
    private boolean isWrittenOnLoop(JournalJob job) throws StorageException {
        job.append(new Record.Accepted(++tickets, PROMISED, Value.NO_OP), PROMISED);
        job.sync(tickets);
        job.handOver();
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
    void the_loop_writes_once_the_disk_has_shown_that_it_is_quick_and_no_longer_when_it_is_slow() throws Exception {
        JournalJob job = job(OnLoop.WHEN_CALM);
        assertThat(isWrittenOnLoop(job)).as("nothing is known of the disk").isFalse();
        provesQuick(job);
        assertThat(host.told).last().isEqualTo(tickets);

        forcesTake(20_000);
        assertThat(isWrittenOnLoop(job)).isTrue();
        forcesTake(100);
        assertThat(isWrittenOnLoop(job)).as("one slow force is none").isTrue();
        forcesTake(5_000);
        int slow = 0;
        while (isWrittenOnLoop(job)) {
            assertThat(++slow).isLessThan(30);
        }
        provesQuick(job);
    }

    @Test
    void a_disk_that_has_hung_is_not_waited_for_on_the_loop_for_ten_minutes() throws Exception {
        JournalJob job = job(OnLoop.WHEN_CALM);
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
    void the_loop_leaves_to_the_thread_what_comes_while_other_things_are_under_way_and_what_may_take_longer()
            throws Exception {
        JournalJob job = job(OnLoop.WHEN_CALM);
        provesQuick(job);
        host.calm = false;
        assertThat(isWrittenOnLoop(job)).isFalse();
        host.calm = true;
        assertThat(isWrittenOnLoop(job)).isTrue();

        job.noteNow(CONFIRMED, PROMISED);
        assertThat(journal.mailbox.drain()).isEmpty();
        assertThat(isWrittenOnLoop(job)).as("nothing overtakes it").isFalse();
        assertThat(journal.mailbox.drain()).containsExactly(new JournalWriter.Noted(CONFIRMED));
        assertThat(isWrittenOnLoop(job)).isTrue();
    }

    @Test
    void while_much_is_written_the_thread_does_it() throws Exception {
        JournalJob job = job(OnLoop.WHEN_CALM);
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
                .as("in the next second that still counts")
                .isFalse();
        clock.nanos += TimeUnit.SECONDS.toNanos(1);
        assertThat(isWrittenOnLoop(job)).isTrue();
    }

    @Test
    void what_the_thread_has_written_counts_though_nobody_has_asked_for_long() throws Exception {
        JournalJob job = job(OnLoop.WHEN_CALM);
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
    void a_storage_that_takes_one_thread_is_not_written_by_the_loop_however_quick_it_is() throws Exception {
        JournalJob job = job(OnLoop.NEVER);
        forcesTake(1);
        for (int i = 0; i < 100; i++) {
            assertThat(isWrittenOnLoop(job)).isFalse();
        }
    }

    @Test
    void calls_end_by_their_deadlines_while_the_loop_is_held_up_at_the_disk() throws Exception {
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
    void and_while_the_loop_waits_for_the_thread_which_is_held_up_there() throws Exception {
        JournalJob job = job(OnLoop.ALWAYS);
        job.append(new Record.ChosenUpTo(++tickets), PROMISED);
        job.handOver();
        CountDownLatch heldUp = new CountDownLatch(1);
        journal.atSync = () -> {
            heldUp.countDown();
            awaitExpiration();
        };
        Thread thread = stepping(job, 2); // At its second look it forces what nobody waits for.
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
    void all_that_somebody_waits_for_is_durable_when_the_sync_returns() {
        JournalJob job = job(OnLoop.ALWAYS);
        job.append(new Record.Promised(PROMISED), PROMISED);
        job.sync(1);
        assertThat(job.writer().durable()).isEqualTo(1);
        assertThat(host.told).containsExactly(1L);
        assertThat(host.handOvers).as("others go on meanwhile").isOne();
        assertThat(journal.mailbox.hasMail()).as("the loop need not be told").isFalse();

        job.append(new Record.ChosenUpTo(5), PROMISED);
        job.handOver();
        assertThat(journal.records).hasSize(2);
        assertThat(job.writer().durable()).as("nobody waits for it").isEqualTo(1);

        job.noteNow(CONFIRMED, PROMISED);
        assertThat(journal.durable).isEqualTo(3);
        assertThat(journal.mailbox.drain()).containsExactly(new JournalWriter.Noted(CONFIRMED));
    }

    @Test
    void the_thread_sees_to_what_nobody_waits_for_when_nothing_comes_and_at_the_end() throws StorageException {
        JournalJob job = job(OnLoop.ALWAYS);
        job.append(new Record.ChosenUpTo(5), PROMISED);
        job.handOver();
        assertThat(job.step()).isTrue();
        assertThat(journal.idles).as("something has come since it last looked").isZero();
        assertThat(job.step()).isTrue();
        assertThat(journal.idles).isEqualTo(1);
        assertThat(journal.durable).isEqualTo(1);

        job.append(new Record.ChosenUpTo(6), PROMISED);
        job.handOver();
        journal.mailbox.heed();
        job.finish();
        assertThat(job.step()).isFalse();
        assertThat(journal.durable).isEqualTo(2);
        assertThat(journal.mailbox.hasMail()).as("the loop is woken").isTrue();
        assertThat(host.expirations).as("the loop was not held up").hasValue(0);
    }

    @Test
    void a_failure_on_the_loop_is_thrown_to_the_thread_and_nothing_is_durable_any_more() {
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
        assertThat(journal.records).hasSize(1);
    }

    @Test
    void a_failure_of_the_thread_is_the_end_for_the_loop_too() throws Exception {
        JournalJob job = job(OnLoop.WHEN_CALM);
        provesQuick(job);
        long durable = tickets;
        host.calm = false;
        job.append(new Record.Accepted(++tickets, PROMISED, Value.NO_OP), PROMISED);
        job.sync(tickets);
        OutOfMemoryError full = new OutOfMemoryError("of which the storage need not know");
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
    void an_interrupt_that_a_callback_has_left_on_the_loop_does_not_reach_the_storage() {
        JournalJob job = job(OnLoop.ALWAYS);
        job.append(new Record.Promised(PROMISED), PROMISED);
        Thread.currentThread().interrupt();
        try {
            job.sync(1);
        } finally {
            Thread.interrupted();
        }
        assertThat(job.writer().durable()).isEqualTo(1);
        assertThat(journal.interrupted).as("it would close the file under it").isFalse();
    }

    @Test
    @Tag("long")
    void when_nothing_is_written_the_storage_is_told_once_and_then_looks_for_room_now_and_then()
            throws StorageException {
        JournalJob job = job(OnLoop.ALWAYS);
        assertThat(job.step()).isTrue();
        assertThat(journal.idles)
                .as("nothing was written yet, nor was it time to look for room")
                .isZero();
        job.append(new Record.Promised(PROMISED), PROMISED);
        job.sync(1);
        assertThat(job.step()).isTrue();
        assertThat(job.step()).isTrue();
        assertThat(journal.idles).isEqualTo(1);
        for (int look = 0; look < 20; look++) {
            assertThat(job.step()).isTrue();
        }
        assertThat(journal.idles).as("once a second it looks for room").isEqualTo(2);
    }

    @Test
    void any_thread_sees_for_how_long_a_write_lasts() throws StorageException {
        JournalJob job = job(OnLoop.NEVER);
        List<Long> seen = new ArrayList<>();
        clock.nanos = 1_001;
        journal.atSync = () -> {
            clock.nanos += 500;
            seen.add(job.writingNanos());
        };
        assertThat(isWrittenOnLoop(job)).isFalse();
        job.append(new Record.ChosenUpTo(1), PROMISED);
        job.handOver();
        assertThat(job.backlogBytes()).isPositive();
        job.write();
        job.sync();
        job.idle();
        assertThat(seen).containsExactly(500L, 500L);
        assertThat(job.writingNanos()).isZero();
    }

    @Test
    void what_the_loop_does_not_write_to_a_slow_disk_goes_to_the_thread_though_nobody_waits_for_it() {
        JournalJob job = job(OnLoop.WHEN_CALM);
        job.append(new Record.ChosenUpTo(5), PROMISED);
        job.handOver();
        assertThat(job.hasWork()).isTrue();
    }
}
