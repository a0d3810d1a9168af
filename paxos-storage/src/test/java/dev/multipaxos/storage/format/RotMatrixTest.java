package dev.multipaxos.storage.format;

import static dev.multipaxos.storage.Fixture.FOUNDING;
import static dev.multipaxos.storage.Fixture.NODE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.spi.DurableStorage.Identity;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.Fixture;
import dev.multipaxos.storage.Fixture.Stored;
import dev.multipaxos.storage.RecordedDisk;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.directory.DiskReserve;
import dev.multipaxos.storage.directory.TailCopy;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.io.RedundantFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Corrupts the files of a stopped storage in many ways. The next start must either find every record, or fail with a
 * message that states the file and the remedy. There is one exception. Recovery relies on marks, which are stored
 * journal positions below which all data was durable. If corruption removes the end of the last segment together with
 * all later marks, the journal returns to an earlier state. {@code docs/internals/storage.md} describes this exception,
 * and {@link Directory#expected} computes exactly which changes to the bytes fall under this exception.
 *
 * <p>{@code -Dstorage.enumeration=full} tries every byte of all directories.
 */
@Tag("long")
@Tag("slow")
@Tag("search")
class RotMatrixTest {
    private static final boolean FULL = "full".equals(System.getProperty("storage.enumeration"));
    private static final int SECTOR_BYTES = 512;
    private static final int HEADER_BYTES = 84; // the used bytes in each copy of a segment header
    private static final int STOPS = -1;

    /** The state of a directory before it is corrupted. */
    private enum Base {
        /** Closed cleanly, with a mark after the last batch. */
        CLOSED,
        /** Killed. The last batch is synced but no mark follows it, and a preallocated segment exists. */
        KILLED,
        /** Trimmed and closed cleanly. */
        TRIMMED,
        /** Killed during a trim, so the obsolete segments still exist. */
        UNDELETED,
        /** Trimmed, and killed while the last segments were reused files. */
        REUSED;

        /**
         * Creates a directory that has been opened twice and has three segments. The trimmed variants have more
         * segments.
         */
        Directory make(@Nullable Keys keys) throws IOException {
            Directory made = new Directory(keys);
            made.start();
            made.write(1, 40);
            for (int slot = 2; slot < 8; slot += 2) {
                made.write(slot, 1900);
            }
            made.stop();
            made.start();
            for (int slot = 8; slot < 14; slot += 2) {
                made.write(slot, slot < 12 ? 1900 : 1200);
            }
            made.idle();
            made.write(14, 300);
            if (this == TRIMMED || this == UNDELETED || this == REUSED) {
                for (int slot = 16; slot < 20; slot += 2) {
                    made.write(slot, 1900);
                }
                made.trim(8, this != UNDELETED);
                made.write(20, 300);
            }
            if (this == REUSED) {
                for (int slot = 22; slot < 32; slot += 2) {
                    made.write(slot, 1900);
                }
                made.trim(24, true);
                for (int slot = 32; slot < 38; slot += 2) {
                    made.write(slot, 1900);
                }
                made.idle();
                made.write(38, 300);
            }
            if (this == CLOSED || this == TRIMMED) {
                made.idle();
                made.stop();
            }
            made.scanFiles();
            SegmentHeader last = Objects.requireNonNull(made.headers.get(made.last));
            assertThat(last.usedBefore()).isEqualTo(this == REUSED);
            return made;
        }
    }

    /**
     * The directory to corrupt. A normal build encrypts one of the directories and tries fewer cases on it. The nightly
     * build tests all directories both with and without encryption.
     *
     * @param base the state of the directory
     * @param encrypted whether the directory is encrypted
     */
    record Kind(Base base, boolean encrypted) {
        Directory make() throws IOException {
            return base.make(encrypted ? new Keys("2025") : null);
        }

        boolean isSample() {
            return encrypted && !FULL;
        }
    }

    static List<Kind> kinds() {
        List<Kind> kinds = new ArrayList<>();
        for (Base base : Base.values()) {
            kinds.add(new Kind(base, false));
            if (FULL || base == Base.KILLED) {
                kinds.add(new Kind(base, true));
            }
        }
        return kinds;
    }

    /** A directory with its history and its expected contents. */
    static final class Directory {
        private final RecordedDisk disk = new RecordedDisk(Map.of());
        private final SplittableRandom ids = new SplittableRandom(11);
        final @Nullable Keys keys;
        private boolean background = true;
        private FileStorage storage;

        final List<Stored> records = new ArrayList<>();
        final List<Stored> trimmed = new ArrayList<>(); // the records that trims have removed
        long bootCount;
        final List<SortedMap<String, byte[]>> past = new ArrayList<>(); // the files after each step
        private long manifestMark; // the journal is known to be durable below this position
        private final List<Long> positions = new ArrayList<>(); // journal positions of the records
        SortedMap<String, byte[]> files = new TreeMap<>();
        final SortedMap<String, SegmentHeader> headers = new TreeMap<>(); // of the segments in use
        private final Map<String, Integer> ends = new TreeMap<>(); // end offsets of the sealed segments
        private long durable; // the end position of the journal
        int passed; // the number of starts that succeed only with a visitor that tolerates corruption
        String last = "";

        Directory(@Nullable Keys keys) {
            this.keys = keys;
            this.storage = fresh();
        }

        private FileStorage fresh() {
            Executor executor = work -> {
                if (background) {
                    work.run();
                }
            };
            return on(disk, executor, ids);
        }

        FileStorage on(RecordedDisk other, Executor executor, SplittableRandom random) {
            return Fixture.with(keys, FileStorage.on(other, executor, random::nextLong))
                    .withSegmentBytes(Fixture.SEGMENT_BYTES);
        }

        void start() throws StorageException {
            storage = fresh();
            bootCount = storage.open(NODE, FOUNDING).bootCount();
            assertThat(Fixture.replay(storage)).isEqualTo(records);
            note();
        }

        void trim(long upTo, boolean delete) throws StorageException {
            long position = storage.durablePosition();
            for (int group = 1; group <= 2; group++) {
                Stored promise = new Stored(group, 3, 0, 0, Bytes.utf8("a promise of group " + group));
                promise.appendTo(storage);
                records.add(promise);
            }
            background = delete;
            storage.trim(1, upTo, position, 0);
            past.add(disk.files());
            storage.trim(2, upTo, position, 0);
            note();
            try (FileStorage another = on(new RecordedDisk(disk.files()), work -> {}, ids)) {
                int left = Fixture.start(another).size();
                trimmed.addAll(records.subList(0, records.size() - left));
                records.subList(0, records.size() - left).clear();
            }
            assertThat(trimmed).isNotEmpty().allMatch(record -> record.slotTo() <= upTo);
        }

        /** Appends two records and syncs. */
        void write(int slot, int bytes) throws StorageException {
            List<Stored> batch = List.of(Stored.of(1, slot, bytes), Stored.of(2, slot + 1, bytes));
            for (Stored record : batch) {
                record.appendTo(storage);
            }
            storage.sync();
            records.addAll(batch);
            note();
        }

        private void note() {
            past.add(disk.files());
            durable = storage.durablePosition();
        }

        void idle() throws StorageException {
            storage.idle();
            note();
        }

        void stop() {
            storage.close();
            past.add(disk.files());
        }

        void scanFiles() throws IOException {
            files = disk.files();
            RedundantFile.Content content =
                    new RedundantFile(disk, Manifest.FILE, Manifest.MAGIC, Manifest.FORMAT).read();
            Manifest manifest = Manifest.decode(content);
            manifestMark = manifest.durable();
            for (long id : manifest.segments()) {
                last = Segment.name(id);
                try (DiskFile file = disk.open(last, false)) {
                    SegmentHeader header = Objects.requireNonNull(SegmentHeader.read(file, last));
                    headers.put(last, header);
                    ends.put(Segment.name(header.previousSegment()), header.previousEnd());
                }
            }
            assertThat(headers).hasSizeGreaterThanOrEqualTo(3);
            for (long id : manifest.segments()) {
                notePositions(Segment.name(id));
            }
            assertThat(positions).hasSameSizeAs(records);
        }

        private void notePositions(String segment) {
            ByteBuffer bytes = records(segment);
            List<Integer> borders = borders(segment);
            for (int at : borders.subList(0, borders.size() - 1)) {
                if (!isHeader(bytes, at)) {
                    positions.add(position(segment, at));
                }
            }
        }

        private long position(String segment, int at) {
            return Objects.requireNonNull(headers.get(segment)).logicalStart() + at - SegmentHeader.BYTES;
        }

        private static boolean isHeader(ByteBuffer bytes, int at) {
            return (bytes.getShort(at + RecordLayout.FLAGS) & RecordLayout.OWN) != 0;
        }

        /** {@return the highest mark that remains if a file has the given content} */
        long markLeft(String name, byte[] now) {
            long highest = name.equals(Manifest.FILE) ? 0 : manifestMark;
            ByteBuffer bytes = records(last);
            List<Integer> borders = borders(last);
            for (int i = 0; i + 1 < borders.size(); i++) {
                int at = borders.get(i);
                int length = borders.get(i + 1) - at;
                boolean gone = name.equals(last) && (now.length < at + length || changed(now, bytes(last), at, length));
                if (isHeader(bytes, at) && !gone) {
                    highest = Math.max(highest, bytes.getLong(at + RecordLayout.SYNCED_UP_TO));
                }
            }
            return Math.max(highest, position(last, SegmentHeader.BYTES));
        }

        SortedMap<String, byte[]> copy() {
            SortedMap<String, byte[]> copy = new TreeMap<>();
            files.forEach((name, bytes) -> copy.put(name, bytes.clone()));
            return copy;
        }

        /** {@return the offsets of a segment's records and batch headers, and the end offset of the last record} */
        List<Integer> borders(String segment) {
            ByteBuffer bytes = records(segment);
            int end = ends.getOrDefault(segment, (int) (durable - position(segment, 0)));
            List<Integer> borders = new ArrayList<>(List.of(SegmentHeader.BYTES));
            for (int at = SegmentHeader.BYTES; at < end; ) {
                at += bytes.getInt(at);
                borders.add(at);
            }
            return borders;
        }

        private ByteBuffer records(String segment) {
            return ByteBuffer.wrap(bytes(segment)).order(ByteOrder.LITTLE_ENDIAN);
        }

        byte[] bytes(String name) {
            return Objects.requireNonNull(files.get(name));
        }

        /** {@return the number of records that a start must find if a segment has this content, or {@link #STOPS}} */
        int expected(String segment, byte[] now) {
            byte[] then = bytes(segment);
            int headerBytes = keys == null ? HEADER_BYTES : SegmentHeader.COPY_BYTES;
            if (now.length < ends.getOrDefault(segment, then.length)
                    || (changed(now, then, 0, headerBytes)
                            && changed(now, then, SegmentHeader.COPY_BYTES, headerBytes))) {
                return STOPS;
            }
            List<Integer> borders = borders(segment);
            if (!segment.equals(last)) {
                int bytes = borders.get(borders.size() - 1) - SegmentHeader.BYTES;
                return changed(now, then, SegmentHeader.BYTES, bytes) ? STOPS : records.size();
            }
            return expectedInLast(now, then, borders);
        }

        /**
         * Recovery discards the first changed batch and all later batches, unless an intact mark still covers the
         * change.
         */
        private int expectedInLast(byte[] now, byte[] then, List<Integer> borders) {
            ByteBuffer bytes = records(last);
            long origin = Objects.requireNonNull(headers.get(last)).logicalStart() - SegmentHeader.BYTES;
            int bad = -1; // the offset of the first bad record
            int lost = 0; // the records in its batch and in later batches
            int inBatch = 0;
            boolean stops = false;
            for (int i = 0; i + 1 < borders.size(); i++) {
                int at = borders.get(i);
                boolean isHeader = isHeader(bytes, at);
                boolean changed = changed(now, then, at, borders.get(i + 1) - at);
                if (isHeader) {
                    stops |= bad >= 0 && !changed;
                    inBatch = 0;
                } else {
                    inBatch++;
                    lost += bad >= 0 ? 1 : 0;
                }
                if (changed && bad < 0) {
                    bad = at;
                    lost = inBatch;
                }
            }
            return bad < 0 ? records.size() : stops || origin + bad < manifestMark ? STOPS : records.size() - lost;
        }

        private static boolean changed(byte[] now, byte[] then, int from, int length) {
            return !Arrays.equals(now, from, from + length, then, from, from + length);
        }
    }

    /**
     * {@return the number of records that a start finds, or {@link #STOPS} if the start fails} The records that are
     * found must be unchanged.
     */
    private static int start(Directory directory, SortedMap<String, byte[]> files, String what) {
        RecordedDisk disk = new RecordedDisk(files);
        SplittableRandom ids = new SplittableRandom(what.hashCode());
        try (FileStorage storage = directory.on(disk, Runnable::run, ids)) {
            Identity identity = storage.open(NODE, FOUNDING);
            assertThat(identity.formatted()).as(what).isFalse();
            assertThat(identity.bootCount()).as(what).isGreaterThan(directory.bootCount);
            List<Stored> found = withoutTrimmed(directory, Fixture.replay(storage));
            assertThat(found.size()).as(what).isLessThanOrEqualTo(directory.records.size());
            assertThat(found).as(what).isEqualTo(directory.records.subList(0, found.size()));
            return found.size();
        } catch (StorageException stop) {
            assertThat(stop.code()).as("%s: %s", what, stop).isIn(Code.DAMAGED, Code.MISSING_FILE);
            assertThat(stop).as(what).hasMessageMatching("(?s).*(journal-|MANIFEST|IDENTITY).*this member is lost.*");
            return STOPS;
        }
    }

    /**
     * Removes the trimmed records from the list. These records may reappear if an older manifest is restored before
     * their segments are deleted.
     */
    private static List<Stored> withoutTrimmed(Directory directory, List<Stored> found) {
        int count = directory.trimmed.size();
        boolean again =
                count > 0 && found.size() >= count && found.subList(0, count).equals(directory.trimmed);
        return again ? found.subList(count, found.size()) : found;
    }

    /**
     * Starts the storage after one file has been changed, and uses a visitor that tolerates corruption. Unless the
     * start fails, each record below a mark must be found or be reported as lost. The records that are found must be
     * unchanged and in order.
     *
     * @return whether the start succeeded
     */
    private static boolean startsDespiteCorruption(
            Directory directory, SortedMap<String, byte[]> files, String name, String what) {
        RecordedDisk disk = new RecordedDisk(files);
        SplittableRandom ids = new SplittableRandom(what.hashCode());
        Fixture.TolerantVisitor tolerantVisitor;
        Stored next = Stored.of(3, 99, 100);
        try (FileStorage storage = directory.on(disk, Runnable::run, ids)) {
            tolerantVisitor = Fixture.startToleratingCorruption(storage);
            next.appendTo(storage);
            storage.sync();
        } catch (StorageException stop) {
            assertThat(stop.code()).as("%s: %s", what, stop).isIn(Code.DAMAGED, Code.MISSING_FILE);
            assertThat(stop).as(what).hasMessageMatching("(?s).*(journal-|MANIFEST|IDENTITY).*this member is lost.*");
            return false;
        }
        mustCover(directory, tolerantVisitor, directory.markLeft(name, Objects.requireNonNull(files.get(name))), what);
        try (FileStorage storage = directory.on(new RecordedDisk(disk.files()), Runnable::run, ids)) {
            Fixture.TolerantVisitor again = Fixture.startToleratingCorruption(storage);
            assertThat(again.found.remove(again.found.size() - 1)).isEqualTo(next);
            assertThat(again.found).as("%s, again", what).isEqualTo(tolerantVisitor.found);
            // The bounds of a gap grow with the journal, so a later start may report more slots.
            assertThat(again.lost)
                    .as("%s, again", what)
                    .usingRecursiveFieldByFieldElementComparatorIgnoringFields("slotTo")
                    .containsAll(tolerantVisitor.lost);
            mustCover(directory, again, directory.markLeft(name, Objects.requireNonNull(files.get(name))), what);
        } catch (StorageException stop) {
            throw new AssertionError(what + ", again: " + stop, stop);
        }
        return true;
    }

    private static void mustCover(
            Directory directory, Fixture.TolerantVisitor tolerantVisitor, long mark, String what) {
        List<Stored> found = withoutTrimmed(directory, tolerantVisitor.found);
        int at = 0;
        for (int i = 0; i < directory.records.size(); i++) {
            Stored record = directory.records.get(i);
            if (at < found.size() && found.get(at).equals(record)) {
                at++;
            } else if (directory.positions.get(i) < mark) {
                assertThat(tolerantVisitor.lost)
                        .as("%s: %s is lost", what, record)
                        .anyMatch(lost -> record.slotTo() == 0 ? lost.group() == record.group() : lost.covers(record));
            }
        }
        assertThat(at).as("%s: all recovered records are unchanged", what).isEqualTo(found.size());
        assertThat(tolerantVisitor.lost).as(what).allMatch(lost -> lost.round() == 5 && lost.node() == NODE);
    }

    /** Checks a start after one file has changed. */
    private static int check(Directory directory, SortedMap<String, byte[]> files, String name, String what) {
        String said = what + " of " + name;
        int found = start(directory, files, said);
        if (found == STOPS && Segment.isName(name) && startsDespiteCorruption(directory, files, name, said)) {
            directory.passed++;
        }
        if (directory.headers.containsKey(name)) {
            int expected = directory.expected(name, Objects.requireNonNull(files.get(name)));
            // A start that is expected to fail is also allowed to succeed, provided that it finds every record.
            if (expected != STOPS || found != directory.records.size()) {
                assertThat(found).as(said).isEqualTo(expected);
            }
        } else {
            assertThat(found).as(said).isIn(directory.records.size(), STOPS); // identity, manifest or a spare
        }
        return found;
    }

    @ParameterizedTest
    @MethodSource("kinds")
    @Tag("extended")
    void a_flipped_bit_at_any_offset_is_tolerated_or_reported(Kind kind) throws Exception {
        Directory directory = kind.make();
        int stopped = 0;
        for (String name : directory.files.keySet()) {
            SortedMap<String, byte[]> files = directory.copy();
            byte[] bytes = directory.bytes(name);
            for (int at = 0; at < bytes.length; at += FULL ? 1 : stride(kind, bytes, at)) {
                byte[] flipped = bytes.clone();
                flipped[at] ^= (byte) (1 << at % 8);
                files.put(name, flipped);
                boolean stops = check(directory, files, name, "bit in byte " + at) == STOPS;
                assertThat(stops && !directory.headers.containsKey(name))
                        .as("only a listed segment can stop the start: byte %d of %s", at, name)
                        .isFalse();
                stopped += stops ? 1 : 0;
            }
        }
        assertThat(stopped).isGreaterThan(kind.isSample() ? 300 : 3_000);
        assertThat(directory.passed)
                .as("most corruption is limited to known slots")
                .isGreaterThan(stopped * 9 / 10);
    }

    /**
     * A normal build checks every byte in only one directory. Within long sequences of zeros, it checks only a sample
     * of the bytes.
     */
    private static int stride(Kind kind, byte[] bytes, int at) {
        int end = Math.min(at + 32, bytes.length);
        boolean empty = Arrays.equals(bytes, at, end, new byte[32], 0, end - at);
        return empty ? 31 : kind.isSample() ? 41 : kind.base() == Base.CLOSED ? 1 : 5;
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_zeroed_or_misdirected_sector_is_tolerated_or_reported(Kind kind) throws Exception {
        Directory directory = kind.make();
        for (String name : directory.files.keySet()) {
            byte[] bytes = directory.bytes(name);
            int step = kind.isSample() ? 3 * SECTOR_BYTES : SECTOR_BYTES;
            for (int at = 0; at < bytes.length; at += step) {
                SortedMap<String, byte[]> files = directory.copy();
                byte[] now = Objects.requireNonNull(files.get(name));
                Arrays.fill(now, at, at + SECTOR_BYTES, (byte) 0);
                check(directory, files, name, "zero sector at " + at);
                for (String source : directory.files.keySet()) {
                    byte[] other = directory.bytes(source);
                    int from = (at + SegmentHeader.BYTES) % other.length;
                    System.arraycopy(other, from, now, at, SECTOR_BYTES);
                    check(directory, files, name, "sector at " + at + " from " + source);
                }
            }
        }
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_truncated_or_extended_file_is_tolerated_or_reported(Kind kind) throws Exception {
        Directory directory = kind.make();
        for (String name : directory.files.keySet()) {
            byte[] bytes = directory.bytes(name);
            TreeSet<Integer> sizes = new TreeSet<>();
            for (int size = 0; size < bytes.length; size += FULL ? 1 : 64) {
                sizes.add(size);
            }
            if (directory.headers.containsKey(name)) {
                directory.borders(name).forEach(at -> sizes.addAll(List.of(at - 1, at, at + 1)));
            }
            sizes.addAll(List.of(bytes.length + 1, bytes.length + 100, bytes.length + 4096, bytes.length + 8192));
            for (int size : sizes) {
                SortedMap<String, byte[]> files = directory.copy();
                byte[] resized = Arrays.copyOf(bytes, size);
                Arrays.fill(resized, Math.min(bytes.length, size), size, (byte) 0x5A);
                files.put(name, resized);
                check(directory, files, name, size + " bytes");
            }
        }
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void two_swapped_records_are_detected(Kind kind) throws Exception {
        Directory directory = kind.make();
        int swapped = 0;
        for (String name : directory.headers.keySet()) {
            List<Integer> borders = directory.borders(name);
            for (int i = 0; i + 2 < borders.size(); i++) {
                for (int j = i + 1; j + 1 < borders.size(); j++) {
                    SortedMap<String, byte[]> files = directory.copy();
                    files.put(name, swapped(directory.bytes(name), borders, i, j));
                    check(directory, files, name, "record " + i + " for " + j);
                    swapped++;
                }
            }
        }
        assertThat(swapped).isGreaterThan(30);
    }

    private static byte[] swapped(byte[] bytes, List<Integer> borders, int i, int j) {
        ByteBuffer swapped = ByteBuffer.wrap(bytes.clone());
        swapped.position(borders.get(i));
        swapped.put(bytes, borders.get(j), borders.get(j + 1) - borders.get(j));
        swapped.put(bytes, borders.get(i + 1), borders.get(j) - borders.get(i + 1));
        swapped.put(bytes, borders.get(i), borders.get(i + 1) - borders.get(i));
        return swapped.array();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_missing_empty_or_misnamed_file_is_tolerated_or_reported(Kind kind) throws Exception {
        Directory directory = kind.make();
        int all = directory.records.size();
        for (String name : directory.files.keySet()) {
            boolean inUse = directory.headers.containsKey(name);
            boolean needed = inUse || !(Segment.isName(TailCopy.finished(name)) || name.equals(DiskReserve.FILE));
            int expected = needed ? STOPS : all;
            SortedMap<String, byte[]> files = directory.copy();
            files.remove(name);
            assertThat(start(directory, files, name + " is gone")).as(name).isEqualTo(expected);
            files.put(name, new byte[0]);
            assertThat(start(directory, files, name + " is empty")).as(name).isEqualTo(expected);
            for (String other : directory.files.keySet()) {
                if (!other.equals(name)) {
                    files.put(name, directory.bytes(other));
                    assertThat(start(directory, files, other + " as " + name))
                            .as("%s as %s", other, name)
                            .isIn(expected, STOPS);
                }
            }
            files.put(name, directory.bytes(name));
            files.put(Segment.name(0x1234), directory.bytes(name));
            assertThat(start(directory, files, name + " under another name"))
                    .as(name)
                    .isIn(inUse ? STOPS : all, STOPS);
        }
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_stale_copy_of_a_file_or_of_half_a_file_is_tolerated_or_reported(Kind kind) throws Exception {
        Directory directory = kind.make();
        int stopped = 0;
        for (SortedMap<String, byte[]> past : directory.past) {
            for (String name : past.keySet()) {
                byte[] then = Objects.requireNonNull(past.get(name));
                SortedMap<String, byte[]> files = directory.copy();
                files.put(name, then.clone());
                stopped += check(directory, files, name, "old copy") == STOPS ? 1 : 0;
                int half = then.length / 2;
                for (int at = 0; directory.files.containsKey(name) && at < then.length; at += half) {
                    byte[] bytes = directory.bytes(name);
                    byte[] mixed = Arrays.copyOf(bytes, Math.max(bytes.length, at + half)); // old file may be longer
                    System.arraycopy(then, at, mixed, at, half);
                    files.put(name, mixed);
                    stopped += check(directory, files, name, "old half at " + at) == STOPS ? 1 : 0;
                }
            }
        }
        assertThat(stopped).isGreaterThan(20);
    }

    /**
     * If the storage forgot the removal too early, it would report corruption for a group that seems to exist. A host
     * (a process that runs many groups) would then start that group again.
     */
    @Test
    void a_removed_group_is_remembered_while_it_has_corrupt_records_and_is_forgotten_afterwards() throws Exception {
        Directory directory = new Directory(null);
        directory.start();
        Stored.of(3, 1, 100).appendTo(directory.storage);
        directory.records.add(Stored.of(3, 1, 100));
        for (int slot = 1; slot < 14; slot += 2) {
            directory.write(slot, 1900);
        }
        long end = directory.durable;
        directory.storage.trimGroups(List.of(new GroupTrim(3, GroupTrim.GONE, end, 0)), 0);
        directory.stop();
        directory.scanFiles();
        SortedMap<String, byte[]> files = directory.copy();
        directory.headers.forEach((name, header) -> {
            if (header.logicalStart() == 0) {
                List<Integer> borders = directory.borders(name);
                int vote = borders.stream()
                        .filter(at -> !Directory.isHeader(directory.records(name), at))
                        .findFirst()
                        .orElseThrow();
                Objects.requireNonNull(files.get(name))[vote + 80] ^= 1;
            }
        });

        try (FileStorage storage = directory.on(new RecordedDisk(files), Runnable::run, new SplittableRandom(1))) {
            Fixture.TolerantVisitor tolerantVisitor = Fixture.startToleratingCorruption(storage);
            assertThat(tolerantVisitor.found).noneMatch(record -> record.group() == 3);
            assertThat(tolerantVisitor.lost).anyMatch(lost -> lost.group() == 3);
            storage.trimGroups(List.of(), 0);
            assertThat(storage.trimmedUpTo(3)).isEqualTo(GroupTrim.GONE);

            storage.trimGroups(List.of(new GroupTrim(1, 14, end, 0), new GroupTrim(2, 14, end, 0)), 0);
            storage.trimGroups(List.of(), 0);
            assertThat(storage.trimmedUpTo(3))
                    .as("the manifest does not grow without bound")
                    .isZero();
        }
    }

    /** The manifest is stale. The only sign of that is the higher boot count (number of starts) in the journal. */
    @Test
    void a_stale_manifest_that_lists_the_current_segments_does_not_restore_an_old_boot_count() throws Exception {
        Directory directory = new Directory(null);
        directory.start();
        directory.write(1, 40);
        directory.idle(); // otherwise the next run would copy the batch to another segment
        SortedMap<String, byte[]> past = directory.disk.files();
        for (int life = 2; life < 6; life++) {
            directory.stop();
            directory.start();
        }
        SortedMap<String, byte[]> files = directory.disk.files();
        files.put(Manifest.FILE, Objects.requireNonNull(past.get(Manifest.FILE)));

        RecordedDisk disk = new RecordedDisk(files);
        for (int life = 6; life < 8; life++) {
            try (FileStorage storage = FileStorage.on(disk, work -> {}, new SplittableRandom(life)::nextLong)) {
                assertThat(storage.open(NODE, FOUNDING).bootCount()).isEqualTo(life);
                assertThat(Fixture.replay(storage)).isEqualTo(directory.records);
            }
        }
    }
}
