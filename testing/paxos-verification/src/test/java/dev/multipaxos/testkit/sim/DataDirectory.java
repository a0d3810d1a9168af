package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.inspect.DirectoryVisitor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;

/** A member's data directory as another program sees it: files that can be classified, copied and damaged. */
final class DataDirectory {
    private static final int PAGE_BYTES = 4_096;
    private static final List<String> STATUS_SUFFIXES = List.of("", ".trial", ".dismissed", ".failed");

    enum FileKind {
        /** A segment whose commands a verified snapshot covers. */
        COVERED_SEGMENT,
        /** A segment with later commands that is no longer written. */
        SEALED_SEGMENT,
        ACTIVE_SEGMENT,
        SPARE_SEGMENT,
        VERIFIED_SNAPSHOT,
        UNVERIFIED_SNAPSHOT,
        MANIFEST,
        IDENTITY,
        RESERVE,
        LOCK,
        /** The file that an orderly stop leaves. */
        CLOSED
    }

    enum Damage {
        DELETE,
        EMPTY,
        TRUNCATE,
        ZERO_PAGE,
        DUPLICATE,
        ROLL_BACK
    }

    final SimulatedDisk disk = new SimulatedDisk("disk");
    /** A directory to which the member's path does not lead. */
    final SimulatedDisk elsewhere = new SimulatedDisk("elsewhere");

    private final List<Map<String, byte[]>> versions = new ArrayList<>();
    private Map<String, byte[]> originals = Map.of();
    private boolean isSwapped;

    /** Records the present files as a version to which a file can be rolled back. */
    void remember() throws IOException {
        versions.add(files());
    }

    private Map<String, byte[]> files() throws IOException {
        Map<String, byte[]> files = new TreeMap<>();
        for (String name : disk.list()) {
            files.put(name, read(name));
        }
        return files;
    }

    private byte[] read(String name) throws IOException {
        try (DiskFile file = disk.open(name, false)) {
            ByteBuffer content = ByteBuffer.allocate((int) file.size());
            file.read(content, 0);
            return content.array();
        }
    }

    /** Overwrites a file in place, so that a process that has it open sees the change. */
    private void write(String name, byte[] content) throws IOException {
        try (DiskFile file = disk.list().contains(name) ? disk.open(name, true) : disk.create(name)) {
            file.truncate(0);
            file.write(new ByteBuffer[] {ByteBuffer.wrap(content)}, 0);
            file.sync(true);
        }
    }

    // ---- kinds of files

    /** What an inspection finds. */
    private static final class Layout implements DirectoryVisitor {
        private final Map<Integer, Long> trimmed = new HashMap<>();
        private final Map<String, Long> ends = new HashMap<>();
        private List<String> segments = List.of();
        private int firstUncovered = Integer.MAX_VALUE;

        @Override
        public void manifest(long bootCount, long durable, List<String> listed) {
            segments = List.copyOf(listed);
        }

        @Override
        public void trimmed(int group, long upTo) {
            trimmed.put(group, upTo);
        }

        @Override
        public void record(String file, long offset, int group, int kind, long slotFrom, long slotTo, Bytes body) {
            encryptedRecord(file, offset, group, kind, slotFrom, slotTo, body.length(), "");
        }

        @Override
        public void encryptedRecord(
                String file, long offset, int group, int kind, long slotFrom, long slotTo, int bytes, String keyId) {
            if (bytes >= NumberList.COMMAND_BYTES && slotTo > trimmed.getOrDefault(group, 0L)) {
                firstUncovered = Math.min(firstUncovered, segments.indexOf(file));
            }
        }

        @Override
        public void end(String file, long end, long tail) {
            ends.put(file, end);
        }

        @Override
        public void damage(String file, long offset, String what) {
            throw new AssertionError("unexpected damage: " + file + ": " + what);
        }
    }

    private Layout layout() throws IOException {
        Layout layout = new Layout();
        FileStorage.inspect(disk, layout);
        return layout;
    }

    List<String> filesOf(FileKind kind) throws IOException {
        Layout layout = kind.name().endsWith("SEGMENT") ? layout() : new Layout();
        List<String> segments = layout.segments;
        int active = segments.size() - 1;
        int uncovered = Math.min(active, layout.firstUncovered);
        return switch (kind) {
            // The segment before the first uncovered command may hold the promise that the trim has copied.
            case COVERED_SEGMENT -> segments.subList(0, Math.max(0, uncovered - 1));
            case SEALED_SEGMENT -> segments.subList(uncovered, active);
            case ACTIVE_SEGMENT -> List.of(segments.get(active));
            case SPARE_SEGMENT ->
                endingWith(".log").stream()
                        .filter(name -> !segments.contains(name))
                        .toList();
            case VERIFIED_SNAPSHOT -> endingWith(".snap");
            case UNVERIFIED_SNAPSHOT -> endingWith(".trial");
            case MANIFEST, IDENTITY, RESERVE, LOCK, CLOSED -> List.of(kind.name());
        };
    }

    private List<String> endingWith(String suffix) {
        return disk.list().stream().filter(name -> name.endsWith(suffix)).toList();
    }

    /** {@return how many more bytes fit into the active segment} */
    long roomBytes() throws IOException {
        Layout layout = layout();
        return DamagedMember.SEGMENT_BYTES
                - layout.ends.getOrDefault(layout.segments.get(layout.segments.size() - 1), 0L);
    }

    /** Fails if {@code paxos verify} would find damage. */
    void verify() throws IOException {
        assertThat(layout().segments).isNotEmpty();
    }

    /** Seals the active segment of a stopped member, as a start does that finds an unfinished write. */
    void sealActiveSegment() throws IOException {
        String name = filesOf(FileKind.ACTIVE_SEGMENT).get(0);
        byte[] content = read(name);
        content[content.length - 1] = 1;
        write(name, content);
        try (FileStorage files = FileStorage.on(disk, Runnable::run, new SplittableRandom(0)::nextLong)
                .withSegmentBytes(DamagedMember.SEGMENT_BYTES)) {
            files.open(files.node(), Objects.requireNonNull(files.foundingRecord()));
            files.replay((group, kind, slotFrom, slotTo, body) -> {});
        }
    }

    // ---- moves

    /** Moves the files whose names contain a text to {@link #elsewhere}. */
    void moveAway(String part) throws IOException {
        move(disk, elsewhere, name -> name.contains(part));
    }

    /** Moves the files back. They replace those of the same names. */
    void moveBack() throws IOException {
        move(elsewhere, disk, name -> true);
    }

    /** Lets the path lead to the other directory, as mounting or unmounting a volume does. */
    void swap() throws IOException {
        SimulatedDisk between = new SimulatedDisk("between");
        move(disk, between, name -> true);
        move(elsewhere, disk, name -> true);
        move(between, elsewhere, name -> true);
        isSwapped = !isSwapped;
    }

    boolean isOriginalAtPath() {
        return !isSwapped;
    }

    private static void move(SimulatedDisk from, SimulatedDisk to, Predicate<String> selected) throws IOException {
        for (String name : from.list()) {
            if (selected.test(name)) {
                from.move(name, to);
            }
        }
    }

    // ---- damage

    /** Damages one file of a kind, and returns what was done. */
    String damage(FileKind kind, Damage damage, SplittableRandom random) throws IOException {
        List<String> candidates = filesOf(kind);
        assertThat(candidates).as("%s among %s", kind, disk.list()).isNotEmpty();
        String name = candidates.get(random.nextInt(candidates.size()));
        if (kind == FileKind.LOCK) {
            write(name, new byte[0]); // The simulated disk locks without a file.
        }
        byte[] content = read(name);
        originals = Map.of(name, content.clone());
        int usedBytes = layout().ends.getOrDefault(name, (long) content.length).intValue();
        int offset = random.nextInt(Math.max(1, usedBytes));
        switch (damage) {
            case DELETE -> disk.delete(name);
            case EMPTY -> write(name, new byte[0]);
            case TRUNCATE -> write(name, Arrays.copyOf(content, offset));
            case ZERO_PAGE -> write(name, withZeroedPage(content, offset));
            case DUPLICATE -> duplicate(name, content, offset, random);
            case ROLL_BACK -> rollBack(name, content, random);
        }
        disk.syncDirectory();
        return name + " (candidate " + candidates.indexOf(name) + " of " + candidates.size() + ") at " + offset + " of "
                + usedBytes;
    }

    private static byte[] withZeroedPage(byte[] content, int offset) {
        int from = offset / PAGE_BYTES * PAGE_BYTES;
        byte[] changed = content.clone();
        Arrays.fill(changed, from, Math.min(content.length, from + PAGE_BYTES), (byte) 0);
        return changed;
    }

    /** Leaves what a copy in two passes leaves: the file under a second name, and perhaps files that were removed. */
    private void duplicate(String name, byte[] content, int offset, SplittableRandom random) throws IOException {
        if (random.nextBoolean()) {
            for (Map.Entry<String, byte[]> old :
                    versions.get(random.nextInt(versions.size())).entrySet()) {
                if (!disk.list().contains(old.getKey())) {
                    write(old.getKey(), old.getValue());
                }
            }
        }
        byte[] partial = random.nextBoolean() ? Arrays.copyOf(content, offset) : withZeroedPage(content, offset);
        if (!name.contains(".snap")) {
            write(name + (random.nextBoolean() ? ".new" : ".bak"), random.nextBoolean() ? partial : content);
            return;
        }
        List<String> others = STATUS_SUFFIXES.stream()
                .map(suffix -> name.substring(0, name.indexOf(".snap")) + ".snap" + suffix)
                .filter(other -> !other.equals(name))
                .toList();
        // A running member reads its own file, so that file stays complete unless the directory is unlocked.
        int incomplete = random.nextInt(disk.isLocked("LOCK") ? 2 : 3);
        write(others.get(random.nextInt(others.size())), incomplete == 1 ? partial : content);
        write(name, incomplete == 2 ? partial : content);
    }

    /** Puts back an earlier content. A snapshot never changes, so its predecessor takes its place. */
    private void rollBack(String name, byte[] content, SplittableRandom random) throws IOException {
        if (name.contains(".snap")) {
            String group = name.substring(0, name.indexOf('-', "snapshot-".length()) + 1);
            String file = name.substring(0, name.indexOf(".snap"));
            disk.delete(name);
            for (Map<String, byte[]> version : versions) {
                for (Map.Entry<String, byte[]> old : version.entrySet()) {
                    if (old.getKey().startsWith(group) && !old.getKey().startsWith(file)) {
                        write(old.getKey(), old.getValue());
                        return;
                    }
                }
            }
            return;
        }
        List<byte[]> earlier = versions.stream()
                .map(version -> version.get(name))
                .filter(Objects::nonNull)
                .filter(old -> !Arrays.equals(old, content))
                .toList();
        write(name, earlier.isEmpty() ? content : earlier.get(random.nextInt(earlier.size())));
    }

    /** Puts the damaged file back as it was. */
    void putBack() throws IOException {
        for (Map.Entry<String, byte[]> original : originals.entrySet()) {
            write(original.getKey(), original.getValue());
        }
    }
}
