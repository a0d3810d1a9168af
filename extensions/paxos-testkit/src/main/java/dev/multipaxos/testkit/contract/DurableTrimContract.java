package dev.multipaxos.testkit.contract;

import static dev.multipaxos.testkit.contract.StorageBench.GROUP;
import static dev.multipaxos.testkit.contract.StorageBench.OTHER_GROUP;
import static dev.multipaxos.testkit.contract.StoredRecord.assertSame;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.testkit.contract.StorageBench.Started;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** The trim tests of {@link DurableStorageContract}. Extend that class instead of this one. */
public abstract class DurableTrimContract extends DurableReadContract {
    private static final int RECORD_BYTES = 4_000;
    private static final int BATCH_RECORDS = 20;

    DurableTrimContract() {}

    /**
     * Returns the size of the storage's segments (journal files). After a trim that makes the whole journal obsolete,
     * some data is allowed to remain. The tests derive that allowance from this size. The default is 256 KiB.
     *
     * @return the size in bytes
     */
    protected int segmentBytesMax() {
        return 256 * 1024;
    }

    /** Writes several segments for a group: one record per slot, plus one record per batch that belongs to no slot. */
    private List<StoredRecord> write(Started started, int group, long slotFrom) throws Exception {
        List<StoredRecord> written = new ArrayList<>();
        long batches = 4L * segmentBytesMax() / (RECORD_BYTES * BATCH_RECORDS) + 1;
        for (long slot = slotFrom, batch = 0; batch < batches; batch++) {
            List<StoredRecord> records = new ArrayList<>();
            records.add(StoredRecord.of(group, slot, 50).over(0, 0));
            for (int i = 0; i < BATCH_RECORDS; i++) {
                records.add(StoredRecord.of(group, slot++, RECORD_BYTES));
            }
            started.appendAndSync(records);
            written.addAll(records);
        }
        return written;
    }

    /** Appends fresh copies of the records that belong to no slot, as a node does before a trim. */
    private static List<StoredRecord> restate(Started started, int group) throws Exception {
        List<StoredRecord> restated = List.of(
                StoredRecord.of(group, 1, 60).over(0, 0),
                StoredRecord.of(group, 2, 60).over(0, 0));
        started.appendAndSync(restated);
        return restated;
    }

    private static long last(List<StoredRecord> records) {
        return records.get(records.size() - 1).slotTo();
    }

    /**
     * Asserts that all needed records were found. Also asserts that only written records were found, in the order in
     * which they were written.
     */
    private static void assertLeft(
            List<StoredRecord> written, Predicate<StoredRecord> needed, List<StoredRecord> found, String rule) {
        List<StoredRecord> rest = new ArrayList<>(found);
        List<StoredRecord> left = new ArrayList<>();
        for (StoredRecord record : written) {
            if (!rest.isEmpty() && rest.get(0).equals(record)) {
                left.add(rest.remove(0));
            }
        }
        assertEquals(List.of(), rest, rule + ": these records were never written, or are out of order");
        assertSame(
                written.stream().filter(needed).toList(),
                left.stream().filter(needed).toList(),
                rule);
    }

    @Test
    void trim_keeps_later_slots_and_rewritten_records() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        List<StoredRecord> written = write(started, GROUP, 1);
        long upTo = last(written) / 2;
        long from = started.storage().durablePosition();
        List<StoredRecord> restated = restate(started, GROUP);
        written.addAll(restated);
        started.storage().trim(GROUP, upTo, from, 0);
        List<StoredRecord> above =
                written.stream().filter(record -> record.slotTo() > upTo).toList();

        for (int incarnation = 0; incarnation < 3; incarnation++) {
            if (incarnation > 0) {
                started = bench.restart(started, place);
                assertLeft(
                        written,
                        record -> record.slotTo() > upTo || restated.contains(record),
                        started.replayed(),
                        "trim: removes only records up to the given slot and records that were rewritten later");
            }
            assertSame(
                    above,
                    started.read(GROUP, upTo + 1, last(above), Long.MAX_VALUE).found(),
                    "read: finds the slots after the trim point");
            List<StoredRecord> more = List.of(StoredRecord.of(GROUP, last(above) + 1, 100));
            started.appendAndSync(more);
            written.addAll(more);
            above = written.stream().filter(record -> record.slotTo() > upTo).toList();
        }
    }

    @Test
    void trim_keeps_a_record_whose_last_slot_is_after_the_trim_point() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        long upTo = last(write(started, GROUP, 1));
        // The record lies among obsolete records, so that a storage that deletes whole files must decide on it too.
        StoredRecord spanning = StoredRecord.of(GROUP, upTo, 90).over(upTo, upTo + 1);
        started.appendAndSync(List.of(spanning));
        write(started, GROUP, 1);
        started.storage().trim(GROUP, upTo, 0, 0);

        String rule = "trim: keeps a record whose slotTo is above upTo, whatever its slotFrom is";
        started = bench.restart(started, place);
        assertTrue(started.replayed().contains(spanning), rule);
        assertSame(
                List.of(spanning),
                started.read(GROUP, upTo + 1, upTo + 1, Long.MAX_VALUE).found(),
                rule);
    }

    @Test
    void the_durable_position_survives_a_trim_of_all_records_and_a_restart() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        long upTo = last(write(started, GROUP, 1));
        long before = started.storage().durablePosition();
        started.storage().trim(GROUP, upTo, before, 0);

        long after = bench.restart(started, place).storage().durablePosition();
        assertTrue(
                after >= before,
                "durablePosition: never decreases, so it cannot be computed from the records that a trim has left; "
                        + before + " before the trim, " + after + " after a restart");
    }

    @Test
    void trim_removes_obsolete_records_and_reads_do_not_find_them() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        List<StoredRecord> written = write(started, GROUP, 1);
        started.read(GROUP, 1, 10, Long.MAX_VALUE); // the reader has now opened a segment that will be removed
        long from = started.storage().durablePosition();
        restate(started, GROUP);
        started.storage().trim(GROUP, last(written), from, 0);

        for (int incarnation = 0; incarnation < 2; incarnation++) {
            Started.Read gone = started.read(GROUP, 1, 10, Long.MAX_VALUE);
            assertSame(List.of(), gone.found(), "read: finds no records in the trimmed range");
            assertTrue(gone.readTo() < 1, "read: returns less than slotFrom in the trimmed range");
            started = bench.restart(started, place);
            long bytes = started.replayed().stream()
                    .mapToLong(record -> record.body().length())
                    .sum();
            assertTrue(
                    bytes <= 2L * segmentBytesMax(),
                    "trim: removes obsolete segments, but " + bytes + " bytes of obsolete records are left");
        }
    }

    @Test
    void a_record_without_a_slot_stays_until_it_is_rewritten() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        StoredRecord promise = StoredRecord.of(GROUP, 77, 90).over(0, 0);
        long before = started.storage().durablePosition();
        started.appendAndSync(List.of(promise));
        List<StoredRecord> written = write(started, GROUP, 1);
        started.storage().trim(GROUP, last(written), before, 0);

        started = bench.restart(started, place);
        assertEquals(
                promise,
                started.replayed().get(0),
                "trim: keeps a record without a slot unless it lies before restatedFrom");
    }

    @Test
    void trim_persists_the_trim_point_and_does_not_lower_the_durable_position() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        assertEquals(0, started.storage().trimmedUpTo(GROUP), "trimmedUpTo: is 0 before the first trim");
        List<StoredRecord> written = write(started, GROUP, 1);
        long position = started.storage().durablePosition();
        restate(started, GROUP);
        started.storage().trim(GROUP, last(written) - 5, position, 0);
        started.storage().trim(GROUP, last(written) / 2, 0, 0);

        for (int incarnation = 0; incarnation < 3; incarnation++) {
            DurableStorage storage = started.storage();
            assertEquals(
                    last(written) - 5, storage.trimmedUpTo(GROUP), "trimmedUpTo: is the highest slot passed to trim");
            assertEquals(0, storage.trimmedUpTo(OTHER_GROUP), "trimmedUpTo: is not affected by another group's trim");
            assertTrue(storage.durablePosition() >= position, "durablePosition: never decreases, even after a trim");
            position = storage.durablePosition();
            storage.close();
            DurableStorage opened = bench.opened(place);
            assertEquals(
                    last(written) - 5,
                    opened.trimmedUpTo(GROUP),
                    "trimmedUpTo: is available after open, before replay");
            opened.close();
            started = bench.start(place);
        }
    }

    @Test
    void trim_retains_keep_bytes_even_if_they_are_obsolete() throws Exception {
        for (long keepBytes : new long[] {Long.MAX_VALUE, 2L * segmentBytesMax()}) {
            StoragePlace place = newPlace();
            Started started = bench.start(place);
            List<StoredRecord> written = write(started, GROUP, 1);
            long from = started.storage().durablePosition();
            started.storage().trim(GROUP, last(written), from, keepBytes);

            List<StoredRecord> found = bench.restart(started, place).replayed();
            long bytes = 0;
            for (StoredRecord record : found) {
                bytes += record.body().length() + 300; // more than a storage's overhead per record
            }
            assertTrue(
                    found.size() == written.size() || bytes >= keepBytes,
                    "trim: always retains the last keepBytes of the journal; requested " + keepBytes
                            + ", retained at most " + bytes);
            assertSame(
                    written.subList(written.size() - found.size(), written.size()),
                    found,
                    "trim: the retained records are a suffix of the journal");
        }
    }

    @Test
    void each_group_has_its_own_trim_point() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        List<StoredRecord> other = write(started, OTHER_GROUP, 1);
        write(started, GROUP, 1);
        other.addAll(write(started, OTHER_GROUP, last(other) + 1));
        started.storage().trim(GROUP, Long.MAX_VALUE, started.storage().durablePosition(), 0);

        started = bench.restart(started, place);
        assertSame(
                other,
                started.replayed().stream()
                        .filter(record -> record.group() == OTHER_GROUP)
                        .toList(),
                "trim: keeps the records of other groups");
        assertEquals(Long.MAX_VALUE, started.storage().trimmedUpTo(GROUP), "trimmedUpTo: is separate for each group");
        assertEquals(0, started.storage().trimmedUpTo(OTHER_GROUP), "trimmedUpTo: is separate for each group");

        started.storage().trim(OTHER_GROUP, last(other), started.storage().durablePosition(), 0);
        started = bench.restart(started, place);
        assertTrue(
                started.replayed().stream()
                                .mapToLong(record -> record.body().length())
                                .sum()
                        <= 2L * segmentBytesMax(),
                "trim: removes the records that no group needs");
    }

    @Test
    void records_appended_before_a_trim_survive_a_crash_after_it() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.start(place);
        List<StoredRecord> written = write(started, GROUP, 1);
        long from = started.storage().durablePosition();
        StoredRecord restated = StoredRecord.of(GROUP, 3, 200).over(0, 0);
        started.append(List.of(restated));
        started.storage().trim(GROUP, last(written), from, 0);

        Started after = bench.crash(started, place);
        assertTrue(
                after.replayed().contains(restated),
                "trim: makes earlier appends durable before it removes any record");
        assertEquals(last(written), after.storage().trimmedUpTo(GROUP), "trimmedUpTo: survives a crash");
    }

    @Test
    void trim_rejects_a_position_that_is_not_durable() throws Exception {
        DurableStorage storage = bench.start(newPlace()).storage();
        assertThrows(
                IllegalArgumentException.class,
                () -> storage.trim(GROUP, 1, storage.durablePosition() + 1, 0),
                "trim: restatedFrom must be a durable position");
        assertThrows(
                IllegalArgumentException.class,
                () -> storage.trim(GROUP, 1, 0, -1),
                "trim: keepBytes must not be negative");
        assertEquals(0, storage.trimmedUpTo(GROUP), "trim: a rejected call has no effect");
    }

    // ---- trimming many groups in one call

    private void assertShort(List<StoredRecord> found, String rule) {
        long bytes = found.stream().mapToLong(record -> record.body().length()).sum();
        assertTrue(bytes <= 2L * segmentBytesMax(), rule + "; " + bytes + " bytes of records are left");
    }

    @Test
    void one_call_trims_thousands_of_groups_each_to_its_own_slot() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.startForHost(place);
        List<StoredRecord> needed = new ArrayList<>();
        List<GroupTrim> trims = new ArrayList<>();
        for (int group = 1; group <= 5_000; group++) {
            needed.add(StoredRecord.of(group, group + 1L, 10));
            trims.add(new GroupTrim(group, group, 0, 0));
        }
        started.appendAndSync(needed);

        started.storage().trimGroups(trims, 0);
        started.storage().trimGroups(List.of(new GroupTrim(OTHER_GROUP, 1, 0, 0)), 0);

        started = bench.restart(started, place);
        assertSame(needed, started.replayed(), "trimGroups: keeps the records after each group's trim point");
        for (GroupTrim trim : trims) {
            assertEquals(
                    trim.upTo(),
                    started.storage().trimmedUpTo(trim.group()),
                    "trimmedUpTo: is the highest trim point of each group");
        }
    }

    @Test
    void the_originals_of_copied_records_are_removed() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.startForHost(place);
        List<StoredRecord> votes = StoredRecord.sequence(OTHER_GROUP, 1, 3, 100);
        started.appendAndSync(votes);
        long upTo = last(write(started, GROUP, 1));
        long from = started.storage().durablePosition();
        started.append(votes);

        started.storage()
                .trimGroups(List.of(new GroupTrim(GROUP, upTo, from, 0), new GroupTrim(OTHER_GROUP, 0, from, from)), 0);

        started = bench.restart(started, place);
        assertShort(started.replayed(), "trimGroups: removes the originals of copied records");
        assertEquals(0, started.storage().trimmedUpTo(OTHER_GROUP), "trimmedUpTo: is not advanced by copying records");
        assertTrue(started.read(OTHER_GROUP, 1, 3, Long.MAX_VALUE).found().containsAll(votes), "read: finds the copy");
    }

    @Test
    void a_copied_record_stays_when_the_records_around_it_are_obsolete() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.startForHost(place);
        restate(started, GROUP);
        long from = started.storage().durablePosition();
        StoredRecord copy = StoredRecord.of(OTHER_GROUP, 1, 100);
        started.append(List.of(copy));
        long upTo = last(write(started, GROUP, 1));
        long end = started.storage().durablePosition();

        started.storage()
                .trimGroups(
                        List.of(new GroupTrim(GROUP, upTo, end, end), new GroupTrim(OTHER_GROUP, 0, from, from)), 0);

        assertTrue(
                bench.restart(started, place).replayed().contains(copy),
                "trimGroups: keeps a group's records after its copiedFrom");
    }

    @Test
    void a_removed_group_is_reported_as_gone_while_any_of_its_records_remain() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.startForHost(place);
        restate(started, OTHER_GROUP);
        write(started, GROUP, 1);
        long end = started.storage().durablePosition();
        List<GroupTrim> gone = List.of(
                new GroupTrim(GROUP, GroupTrim.GONE, end, 0), new GroupTrim(OTHER_GROUP, GroupTrim.GONE, end, 0));
        started.storage().trimGroups(gone, Long.MAX_VALUE);

        for (long keepBytes : new long[] {Long.MAX_VALUE, 0, 0}) {
            started.storage().trimGroups(List.of(), keepBytes);
            started = bench.restart(started, place);
            for (StoredRecord left : started.replayed()) {
                assertEquals(
                        GroupTrim.GONE,
                        started.storage().trimmedUpTo(left.group()),
                        "trimmedUpTo: is GONE as long as any record of the group remains");
            }
        }
        assertShort(started.replayed(), "trimGroups: removes the records of a removed group");
    }

    @Test
    void keep_bytes_for_all_groups_replaces_the_value_of_a_single_group() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.startForHost(place);
        List<StoredRecord> written = write(started, GROUP, 1);
        long end = started.storage().durablePosition();
        started.storage().trimGroups(List.of(new GroupTrim(GROUP, last(written), end, end)), Long.MAX_VALUE);
        started = bench.restart(started, place);
        assertSame(written, started.replayed(), "trimGroups: always retains the last keepBytes of the journal");

        started.storage().trim(GROUP, last(written), end, Long.MAX_VALUE);
        started.storage().trimGroups(List.of(), 0);

        assertShort(
                bench.restart(started, place).replayed(),
                "trimGroups: keepBytes replaces the values that individual groups passed to trim");
    }

    @Test
    void a_trim_of_many_groups_and_the_earlier_appends_survive_a_crash() throws Exception {
        StoragePlace place = newPlace();
        Started started = bench.startForHost(place);
        StoredRecord vote = StoredRecord.of(OTHER_GROUP, 2, 100);
        started.append(List.of(vote));
        write(started, GROUP, 1);
        long from = started.storage().durablePosition();
        started.append(List.of(vote));

        started.storage()
                .trimGroups(
                        List.of(
                                new GroupTrim(GROUP, GroupTrim.GONE, from, 0),
                                new GroupTrim(OTHER_GROUP, 1, from, from)),
                        0);

        Started after = bench.crash(started, place);
        assertTrue(after.replayed().contains(vote), "trimGroups: makes a copy durable before it removes the original");
        assertEquals(1, after.storage().trimmedUpTo(OTHER_GROUP), "trimmedUpTo: survives a crash");
    }

    @Test
    void one_invalid_entry_rejects_the_trim_of_all_groups() throws Exception {
        DurableStorage storage = bench.startForHost(newPlace()).storage();
        long beyond = storage.durablePosition() + 1;
        for (GroupTrim wrong : List.of(
                new GroupTrim(-1, 1, 0, 0),
                new GroupTrim(OTHER_GROUP, -1, 0, 0),
                new GroupTrim(OTHER_GROUP, 1, beyond, 0),
                new GroupTrim(OTHER_GROUP, 1, 0, beyond),
                new GroupTrim(OTHER_GROUP, 1, 0, -1))) {
            assertThrows(
                    IllegalArgumentException.class,
                    () -> storage.trimGroups(List.of(new GroupTrim(GROUP, 1, 0, 0), wrong), 0),
                    "trimGroups: numbers must not be negative, and positions must be durable: " + wrong);
        }
        assertThrows(
                IllegalArgumentException.class,
                () -> storage.trimGroups(List.of(), -1),
                "trimGroups: keepBytes must not be negative");
        assertEquals(0, storage.trimmedUpTo(GROUP), "trimGroups: a rejected call has no effect");
    }
}
