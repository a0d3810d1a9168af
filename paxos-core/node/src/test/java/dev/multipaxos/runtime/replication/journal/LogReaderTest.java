package dev.multipaxos.runtime.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.wire.peer.LogPage;
import dev.multipaxos.wire.peer.LogRequest;
import dev.multipaxos.wire.stored.RecordCodec;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests how the journal is read to serve lagging members. A value that was not chosen must never be served. */
class LogReaderTest {
    private static final Ballot BALLOT = new Ballot(1, 1);

    /** Passes a record or a corrupt range to a visitor. */
    private interface Entry {
        void visit(DurableStorage.RecordVisitor visitor) throws IOException;
    }

    private final List<Entry> journal = new ArrayList<>();
    private long journalEnd;
    private final Mailbox<JournalEvents> mailbox = new Mailbox<>(1 << 20);

    private final DurableStorage storage = (DurableStorage) Proxy.newProxyInstance(
            LogReaderTest.class.getClassLoader(), new Class<?>[] {DurableStorage.class}, (proxy, method, given) -> {
                switch (method.getName()) {
                    case "read" -> {
                        for (Entry entry : journal) {
                            entry.visit((DurableStorage.RecordVisitor) given[4]);
                        }
                        return journalEnd;
                    }
                    case "durablePosition" -> {
                        return 0L;
                    }
                    case "space" -> {
                        return DiskSpace.PLENTY;
                    }
                    default -> throw new UnsupportedOperationException(method.getName());
                }
            });
    private long servedFrom;
    private int missing; // The number of requests that fell back to a snapshot.
    private final LogReader.Transfers transfers = new LogReader.Transfers() {
        @Override
        public void onMissing(int to, long fromSlot) {
            missing++;
        }

        @Override
        public void onServed(int to, long fromSlot) {
            servedFrom = fromSlot;
        }
    };

    private LogReader reader(SlotRanges lost, long silentUpTo) {
        return new LogReader(storage, 1, lost, silentUpTo, mailbox, transfers);
    }

    private void vote(long slot) {
        vote(slot, Value.NO_OP);
    }

    private void vote(long slot, Value value) {
        Record record = new Record.Accepted(slot, BALLOT, value);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(RecordCodec.head(record).toArray());
        out.writeBytes(RecordCodec.body(record).toArray());
        Bytes whole = Bytes.wrap(out.toByteArray());
        journal.add(visitor -> visitor.record(1, RecordCodec.kind(record), slot, slot, whole));
        journalEnd = Math.max(journalEnd, slot);
    }

    /**
     * Requests the log from the given slot on, and returns the number of responses that contain values. If there is no
     * such response, the member is offered a snapshot.
     */
    private int served(LogReader reader, long fromSlot) throws IOException {
        reader.read(2, fromSlot, 9, 1_000);
        assertThat(reader.serveNext()).isTrue();
        int served = (int) mailbox.drain().stream()
                .filter(letter ->
                        !(letter instanceof CorruptionReporter.JournalDamaged)) // Corruption is reported separately.
                .count();
        assertThat(served + missing)
                .as("the member gets either values or a snapshot")
                .isOne();
        missing = 0;
        return served;
    }

    @Test
    void local_votes_for_slots_covered_by_an_installed_snapshot_are_not_served() throws IOException {
        vote(4); // Another value, which this node never saw, was chosen in this slot.
        vote(6);
        LogReader reader = reader(SlotRanges.EMPTY, 0);
        assertThat(served(reader, 4)).as("before").isOne();
        reader.installed(5);
        assertThat(served(reader, 4)).isZero();
        assertThat(served(reader, 6)).as("after the snapshot").isOne();
        assertThat(served(reader(SlotRanges.EMPTY, 5), 4)).as("after a restart").isZero();
    }

    @Test
    void slots_in_a_corrupt_range_are_not_served() throws IOException {
        vote(4);
        journal.add(visitor -> visitor.damaged(1, 5, 6, 0, 0));
        vote(6);
        LogReader reader = reader(SlotRanges.EMPTY, 0);
        assertThat(served(reader, 4)).isOne();
        assertThat(served(reader, 5)).isZero();
        assertThat(served(reader, 6))
                .as("the corrupt range may have held another record for this slot")
                .isZero();
    }

    @Test
    void a_local_vote_for_the_last_slot_of_an_installed_snapshot_is_not_served() throws IOException {
        vote(5);
        assertThat(served(reader(SlotRanges.EMPTY, 5), 5)).isZero();
    }

    @Test
    void corruption_is_reported_once_and_not_at_all_if_it_was_found_at_startup() throws IOException {
        journal.add(visitor -> visitor.damaged(1, 5, 6, 0, 0));
        LogReader reader = reader(SlotRanges.EMPTY, 0);
        assertThat(mailAfterRead(reader)).containsExactly(new CorruptionReporter.JournalDamaged(0));
        assertThat(mailAfterRead(reader)).isEmpty();
        assertThat(mailAfterRead(reader(SlotRanges.EMPTY.with(5, 6), 0))).isEmpty();
    }

    @Test
    void a_lost_log_that_is_read_page_by_page_is_reported_once() throws IOException {
        JournalMetadata metadata = new JournalMetadata();
        metadata.note(new Record.ChosenUpTo(9));
        JournalWriter writer = new JournalWriter(storage, 1, metadata, mailbox);
        LogReader reader = reader(SlotRanges.EMPTY, 0);
        for (long slot : List.of(1L, 4L, 7L)) {
            journal.add(visitor -> visitor.damaged(1, slot, slot + 2, 0, 0));
            reader.inspect(writer, new LogRequest(slot, slot + 2, 1_000), page -> {});
            assertThat(reader.serveNext()).isTrue();
        }
        assertThat(mailbox.drain()).hasSize(1);
    }

    private List<Object> mailAfterRead(LogReader reader) throws IOException {
        reader.read(2, 5, 9, 1_000);
        assertThat(reader.serveNext()).isTrue();
        return List.copyOf(mailbox.drain());
    }

    @Test
    void a_read_returns_as_many_values_as_fit_the_limit_but_at_least_one() throws IOException {
        List<Value> values = new ArrayList<>();
        for (int slot = 1; slot <= 4; slot++) {
            values.add(new Value.Batch(slot, Bytes.wrap(new byte[100])));
            vote(slot, values.get(slot - 1));
        }
        LogReader reader = reader(SlotRanges.EMPTY, 0);
        List<List<Value>> copies = new ArrayList<>();
        for (int maxBytes : new int[] {1, 299, 300, 1_000}) {
            assertThat(reader.copy(1, 9, maxBytes, copies::add)).isTrue();
            assertThat(reader.serveNext()).isTrue();
        }
        assertThat(copies).containsExactly(values.subList(0, 1), values.subList(0, 2), values.subList(0, 3), values);
    }

    @Test
    void a_copy_request_is_rejected_when_the_queue_is_full() throws IOException {
        LogReader reader = reader(SlotRanges.EMPTY, 0);
        for (int slot = 1; slot <= 64; slot++) {
            reader.read(2, slot, slot, 1_000);
        }
        assertThat(reader.copy(1, 9, 1_000, values -> {})).isFalse();
        reader.finish();
        assertThat(reader.serveNext()).isFalse();
    }

    @Test
    void a_served_request_wakes_the_loop_and_reports_the_member_position_to_snapshot_transfers() throws IOException {
        AtomicInteger wakes = new AtomicInteger();
        mailbox.wakeBy(wakes::incrementAndGet);
        vote(4);
        assertThat(served(reader(SlotRanges.EMPTY, 0), 4)).isOne();
        assertThat(wakes).hasValue(1);
        assertThat(servedFrom).isEqualTo(4);
    }

    @Test
    @Timeout(60)
    void a_request_wakes_the_reader_thread() throws Exception {
        LogReader reader = reader(SlotRanges.EMPTY, 0);
        FutureTask<Boolean> step = new FutureTask<>(reader::step);
        Thread thread = new Thread(step);
        thread.start();
        try {
            while (thread.isAlive() && thread.getState() != Thread.State.WAITING) {
                Thread.onSpinWait();
            }
            reader.read(2, 4, 9, 1_000);
            assertThat(step.get()).isTrue();
            assertThat(missing).isOne();
        } finally {
            reader.finish();
        }
    }

    @Test
    @Timeout(60)
    void finish_ends_a_reader_thread_that_waits_for_a_request() throws Exception {
        LogReader reader = reader(SlotRanges.EMPTY, 0);
        FutureTask<Boolean> step = new FutureTask<>(reader::step);
        Thread thread = new Thread(step);
        thread.setDaemon(true);
        thread.start();
        while (thread.isAlive() && thread.getState() != Thread.State.WAITING) {
            Thread.onSpinWait();
        }
        reader.finish();
        assertThat(step.get()).isFalse();
    }

    @Test
    void the_change_feed_takes_a_vote_before_an_installed_snapshot_as_chosen_only_if_its_slot_is_intact()
            throws IOException {
        JournalMetadata metadata = new JournalMetadata();
        metadata.note(new Record.Installed(3, SlotRanges.of(1, 1)));
        metadata.note(new Record.ChosenUpTo(6));
        JournalWriter writer = new JournalWriter(new WrittenJournal().storage, 1, metadata, mailbox);
        List.of(1, 2, 4, 5, 6).forEach(this::vote);
        List<LogPage> pages = new ArrayList<>();

        LogReader reader = reader(SlotRanges.of(5, 5), 3);
        reader.inspect(writer, new LogRequest(1, 9, 1_000), pages::add);
        reader.serveNext();

        Map<Long, Record> records = Map.of(
                1L, new Record.Chosen(1, Value.NO_OP),
                2L, new Record.Accepted(2, BALLOT, Value.NO_OP),
                4L, new Record.Chosen(4, Value.NO_OP));
        assertThat(pages).as("the page ends before the lost slot").containsExactly(new LogPage(4, records));
    }
}
