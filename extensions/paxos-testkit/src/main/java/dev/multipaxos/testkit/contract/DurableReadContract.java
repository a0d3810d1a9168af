package dev.multipaxos.testkit.contract;

import static dev.multipaxos.testkit.contract.StorageBench.GROUP;
import static dev.multipaxos.testkit.contract.StorageBench.OTHER_GROUP;
import static dev.multipaxos.testkit.contract.StoredRecord.assertSame;
import static dev.multipaxos.testkit.contract.StoredRecord.sequence;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.multipaxos.testkit.contract.StorageBench.Started;
import dev.multipaxos.testkit.contract.StorageBench.Started.Read;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The read tests of {@link DurableStorageContract}. Extend that class instead of this one. */
@Timeout(120)
public abstract class DurableReadContract {

    /** The storage instances that the running test has opened. */
    final StorageBench bench = new StorageBench();

    DurableReadContract() {}

    /**
     * Creates a new, empty storage location on each call.
     *
     * @return the location
     * @throws Exception if it cannot be created
     */
    protected abstract StoragePlace newPlace() throws Exception;

    /**
     * Returns the size of the largest record in these tests. A record is appended in two parts, head and body, and the
     * size includes both. The default is 4 MiB. For use in a node, a storage must support records as large as the
     * node's limit on the size of a value, plus a few hundred bytes.
     *
     * @return the size in bytes, at least 64 KiB
     */
    protected int recordBytesMax() {
        return 4 << 20;
    }

    @Test
    void read_visits_only_the_records_of_the_requested_slots() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        List<StoredRecord> written = new ArrayList<>();
        written.add(StoredRecord.of(GROUP, 1, 20).over(0, 0));
        for (long slot = 1; slot <= 30; slot++) {
            written.add(StoredRecord.of(GROUP, slot, 100));
            written.add(StoredRecord.of(OTHER_GROUP, slot + 20, 100));
        }
        written.add(StoredRecord.of(GROUP, 1, 33).over(8, 12));
        started.appendAndSync(written);

        for (int incarnation = 0; incarnation < 2; incarnation++) {
            for (long from = 1; from <= 31; from += 3) {
                for (long to = from; to <= 33; to += 4) {
                    Read read = started.read(GROUP, from, to, Long.MAX_VALUE);
                    assertSame(
                            wanted(written, from, to),
                            read.found(),
                            "read: visits the records of the requested slots, oldest first");
                    if (from <= 30) {
                        assertTrue(
                                read.readTo() >= Math.min(to, 30),
                                "read: returns the last slot that was read completely; slots " + from + " to " + to
                                        + " were read, but it returned " + read.readTo());
                    }
                }
            }
            started = bench.restart(started, place);
        }
    }

    private static List<StoredRecord> wanted(List<StoredRecord> written, long from, long to) {
        return written.stream()
                .filter(record -> record.group() == GROUP && record.touches(from, to))
                .toList();
    }

    @Test
    void read_reports_an_empty_result() throws Exception {
        Started started = bench.start(newPlace());
        String rule = "read: returns less than slotFrom if no record was found";
        assertNothing(started.read(GROUP, 1, 10, 1_000), 1, rule + ", in an empty journal");
        List<StoredRecord> written = sequence(GROUP, 5, 10, 100);
        written.addAll(sequence(OTHER_GROUP, 11, 20, 100));
        started.appendAndSync(written);

        assertNothing(
                started.read(GROUP, 11, 20, 1_000), 11, rule + ", even if another group has records in these slots");
        assertNothing(started.read(GROUP, 1, 4, 1_000), 1, rule + ", before the first slot");
        assertNothing(started.read(GROUP, 21, Long.MAX_VALUE, 1_000), 21, rule + ", after the last slot");
        assertNothing(started.read(3, 1, 20, 1_000), 1, rule + ", for a group without records");
    }

    private static void assertNothing(Read read, long slotFrom, String rule) {
        assertSame(List.of(), read.found(), rule);
        assertTrue(read.readTo() < slotFrom, rule + ": it returned " + read.readTo());
    }

    @Test
    void read_visits_only_durable_records() throws Exception {
        Started started = bench.start(newPlace());
        List<StoredRecord> written = sequence(GROUP, 1, 10, 100);
        started.appendAndSync(written.subList(0, 6));
        started.append(written.subList(6, 10));

        String rule = "read: reads durable records";
        assertSame(written.subList(0, 6), started.read(GROUP, 1, 10, 10_000).found(), rule);
        started.storage().sync();
        assertSame(written, started.read(GROUP, 1, 10, 10_000).found(), rule);
    }

    @Test
    void the_latest_record_of_a_slot_is_visited_last() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        Map<Long, StoredRecord> latest = new TreeMap<>();
        for (int version = 0; version < 5; version++) {
            for (long slot = 1; slot <= 100; slot += version + 1) {
                StoredRecord record = StoredRecord.of(GROUP, slot, 500, version);
                record.appendTo(started.storage());
                latest.put(slot, record);
            }
            started.storage().sync();
        }
        for (int incarnation = 0; incarnation < 2; incarnation++) {
            for (long maxBytes : new long[] {1, 1_000, 20_000, Long.MAX_VALUE}) {
                assertEquals(
                        latest,
                        readThrough(started, 1, 100, maxBytes),
                        "read: visits every stored record of a slot, or at least the latest; maxBytes " + maxBytes);
            }
            started = bench.restart(started, place);
        }
    }

    /**
     * Reads in the same way as a node that helps a follower to catch up: each read begins after the last slot that the
     * previous read covered.
     */
    private static Map<Long, StoredRecord> readThrough(Started started, long first, long last, long maxBytes)
            throws Exception {
        Map<Long, StoredRecord> latest = new TreeMap<>();
        for (long from = first; from <= last; ) {
            Read read = started.read(GROUP, from, last, maxBytes);
            for (StoredRecord record : read.found()) {
                if (record.slotFrom() >= from && record.slotTo() <= read.readTo()) {
                    latest.put(record.slotFrom(), record);
                }
            }
            if (read.readTo() < from) {
                return latest;
            }
            from = read.readTo() + 1;
        }
        return latest;
    }

    @Test
    void read_stops_soon_after_max_bytes_but_completes_at_least_one_slot() throws Exception {
        Started started = bench.start(newPlace());
        List<StoredRecord> written = sequence(GROUP, 1, 500, 10_000);
        for (int batch = 0; batch < 500; batch += 50) {
            started.appendAndSync(written.subList(batch, batch + 50));
        }
        for (long maxBytes : new long[] {1, 9_999, 100_000, 1_000_000}) {
            for (long from : new long[] {1, 77, 499}) {
                Read read = started.read(GROUP, from, 500, maxBytes);
                assertTrue(
                        read.readTo() >= from,
                        "read: reads at least one complete slot; from slot " + from + " with maxBytes " + maxBytes
                                + " it read to " + read.readTo());
                long readTo = Math.min(read.readTo(), 500);
                List<StoredRecord> whole = read.found().stream()
                        .filter(record -> record.slotTo() <= readTo)
                        .toList();
                assertSame(wanted(written, from, readTo), whole, "read: visits all records up to the returned slot");
                assertTrue(
                        read.found().size() * 10_000L <= 2 * maxBytes + 200_000,
                        "read: stops soon after maxBytes (" + maxBytes + "), but visited "
                                + read.found().size() + " records of 10,000 bytes");
            }
        }
    }

    @Test
    void bodies_from_a_read_may_be_retained() throws Exception {
        Started started = bench.start(newPlace());
        List<StoredRecord> written = sequence(GROUP, 1, 100, 2_000);
        started.appendAndSync(written);
        List<StoredRecord> kept = started.read(GROUP, 1, 100, Long.MAX_VALUE).found();
        started.appendAndSync(sequence(GROUP, 101, 300, 2_000));
        started.read(GROUP, 101, 300, Long.MAX_VALUE);

        assertSame(written, kept, "RecordVisitor.body: may be retained");
    }

    @Test
    void one_thread_reads_durable_records_while_another_appends() throws Exception {
        Started started = bench.start(newPlace());
        int slots = 3_000;
        int readsMin = 100;
        AtomicLong durable = new AtomicLong();
        AtomicInteger reads = new AtomicInteger();
        AtomicBoolean stopped = new AtomicBoolean();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Thread reader = new Thread(
                () -> {
                    SplittableRandom random = new SplittableRandom(1);
                    try {
                        while (!stopped.get() && (durable.get() < slots || reads.get() < readsMin)) {
                            if (durable.get() == 0) {
                                Thread.onSpinWait();
                            } else {
                                readSome(started, random, durable.get());
                                reads.incrementAndGet();
                            }
                        }
                    } catch (Throwable thrown) { // rethrown on the test thread
                        failure.set(thrown);
                    }
                },
                "contract-reader");
        reader.start();
        try {
            for (long slot = 1; slot <= slots && failure.get() == null; slot++) {
                StoredRecord.of(GROUP, slot, 600).appendTo(started.storage());
                if (slot % 15 == 0) {
                    started.storage().sync();
                    durable.set(slot);
                }
            }
            reader.join();
        } finally {
            stopped.set(true);
            reader.join();
        }
        if (failure.get() != null) {
            throw new AssertionError("read: may run concurrently with appends on another thread", failure.get());
        }
    }

    private static void readSome(Started started, SplittableRandom random, long durable) throws Exception {
        long from = 1 + random.nextLong(durable);
        Read read = started.read(GROUP, from, durable, 20_000);
        assertTrue(read.readTo() >= from, "read: slot " + from + " is durable but was not found");
        long readTo = Math.min(read.readTo(), durable);
        List<StoredRecord> whole = read.found().stream()
                .filter(record -> record.slotTo() <= readTo)
                .toList();
        assertSame(sequence(GROUP, from, readTo, 600), whole, "read: visits all records up to the returned slot");
    }
}
