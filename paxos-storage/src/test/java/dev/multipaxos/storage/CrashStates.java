package dev.multipaxos.storage;

import dev.multipaxos.storage.RecordedDisk.Content;
import dev.multipaxos.storage.RecordedDisk.Force;
import dev.multipaxos.storage.RecordedDisk.NameChange;
import dev.multipaxos.storage.RecordedDisk.Operation;
import dev.multipaxos.storage.RecordedDisk.SyncDirectory;
import dev.multipaxos.storage.RecordedDisk.Truncate;
import dev.multipaxos.storage.RecordedDisk.Write;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Enumerates the disk states that a crash may leave after the operations so far. An operation always survives if a file
 * fsync or a directory fsync covers it. The other operations are divided into parts, and each part may survive or be
 * lost independently:
 *
 * <ul>
 * <li>A change of file names may survive or be lost, regardless of earlier changes, because no file system is trusted
 *     to keep such changes in order. A rename is atomic.
 * <li>Each sector of a write may survive or be lost. An earlier write to a sector may survive even if a later write to
 *     that sector is lost. Sectors that the write does not change are not counted.
 * <li>A file that grew has its new size or its old size. With the old size, data after the old end is lost. With the
 *     new size, unwritten bytes are zero.
 * <li>A truncation may survive or be lost. It is always the last operation on its file. </ul>
 *
 * <p>If the number of parts is within a limit, every subset of surviving parts is tried. With more parts, only these
 * subsets are tried: the empty set, the full set, each set that omits one part, each single part, each prefix, and some
 * random subsets.
 */
@SuppressWarnings("exports") // Public only for tests in other packages.
public final class CrashStates {
    /**
     * Limits the number of subsets that are tried.
     *
     * @param partsMax the maximum number of parts for which all subsets are tried; 12 parts have 4,096 subsets
     * @param atRandom the number of random subsets that are tried above that limit, in addition to the systematic
     *     subsets
     */
    public record Effort(int partsMax, int atRandom) {}

    /** The sizes of the parts into which a write is split. With the first size, a write is not split. */
    private static final int[] GRAINS = {Integer.MAX_VALUE, 4096, 512};

    private final Map<String, Content> names;
    private final Map<Content, byte[]> durable = new HashMap<>();
    private final List<Operation> unsynced = new ArrayList<>();

    /** Starts with a disk on which all files are durable. */
    public CrashStates(Map<String, Content> names) {
        this.names = new TreeMap<>(names);
        names.values().forEach(content -> durable.put(content, content.first));
    }

    /** Records the next operation. */
    public void add(Operation operation) {
        if (operation instanceof Force force) {
            settle(part -> (part instanceof Write write && write.content() == force.content())
                    || (part instanceof Truncate truncate && truncate.content() == force.content()));
        } else if (operation instanceof SyncDirectory) {
            settle(NameChange.class::isInstance);
        } else {
            unsynced.add(operation);
        }
    }

    private void settle(Predicate<Operation> covered) {
        StateAfterCrash stateAfterCrash = new StateAfterCrash();
        for (Operation operation : unsynced) {
            if (covered.test(operation)) {
                parts(operation, Integer.MAX_VALUE).forEach(part -> part.accept(stateAfterCrash));
            }
        }
        unsynced.removeIf(covered);
        stateAfterCrash.bytes.keySet().forEach(content -> durable.put(content, stateAfterCrash.finished(content)));
        names.clear();
        names.putAll(stateAfterCrash.names);
    }

    /** The disk state after one crash. */
    private final class StateAfterCrash {
        final Map<String, Content> names = new TreeMap<>(CrashStates.this.names);
        final Map<Content, byte[]> bytes = new HashMap<>();
        final Map<Content, Integer> sizes = new HashMap<>();
        final Map<Content, Integer> cuts = new HashMap<>();

        private byte[] durable(Content content) {
            return durable.getOrDefault(content, content.first);
        }

        void write(Write write, int from, int to) {
            byte[] old = bytes.containsKey(write.content()) ? bytes.get(write.content()) : durable(write.content());
            byte[] changed = bytes.containsKey(write.content()) && to <= old.length
                    ? old
                    : Arrays.copyOf(old, Math.max(to, old.length));
            System.arraycopy(write.bytes(), from - write.position(), changed, from, to - from);
            bytes.put(write.content(), changed);
        }

        void grow(Write write) {
            bytes.putIfAbsent(write.content(), durable(write.content()));
            sizes.merge(write.content(), write.end(), Math::max);
        }

        void cut(Truncate truncate) {
            bytes.putIfAbsent(truncate.content(), durable(truncate.content()));
            cuts.put(truncate.content(), truncate.size());
        }

        byte[] finished(Content content) {
            byte[] changed = bytes.get(content);
            if (changed == null) {
                return durable(content);
            }
            int size = Math.max(durable(content).length, sizes.getOrDefault(content, 0));
            size = cuts.getOrDefault(content, size);
            return changed.length == size ? changed : Arrays.copyOf(changed, size);
        }

        SortedMap<String, byte[]> files() {
            SortedMap<String, byte[]> files = new TreeMap<>();
            names.forEach((name, content) -> files.put(name, finished(content)));
            return files;
        }
    }

    private List<Consumer<StateAfterCrash>> parts(Operation operation, int grain) {
        List<Consumer<StateAfterCrash>> parts = new ArrayList<>();
        if (operation instanceof NameChange change) {
            parts.add(stateAfterCrash -> change.apply(stateAfterCrash.names));
        } else if (operation instanceof Truncate truncate) {
            parts.add(stateAfterCrash -> stateAfterCrash.cut(truncate));
        } else if (operation instanceof Write write) {
            for (int at = write.position(); at < write.end(); ) {
                int from = at;
                int to = grain == Integer.MAX_VALUE ? write.end() : Math.min((at / grain + 1) * grain, write.end());
                if (changes(write, from, to)) {
                    parts.add(stateAfterCrash -> stateAfterCrash.write(write, from, to));
                }
                at = to;
            }
            if (write.extending()) {
                parts.add(stateAfterCrash -> stateAfterCrash.grow(write));
            }
        }
        return parts;
    }

    @SuppressWarnings("ReferenceEquality")
    private boolean changes(Write write, int from, int to) {
        byte[] old = durable.getOrDefault(write.content(), write.content().first);
        return to > old.length
                || !Arrays.equals(old, from, to, write.bytes(), from - write.position(), to - write.position())
                || unsynced.stream()
                        .anyMatch(other -> other != write
                                && other instanceof Write another
                                && another.content() == write.content()
                                && another.position() < to
                                && another.end() > from);
    }

    /** {@return the number of states that were visited} */
    public int forEach(Effort effort, SplittableRandom random, Consumer<SortedMap<String, byte[]>> visitor) {
        int visited = 0;
        int partsBefore = -1;
        for (int grain : GRAINS) {
            List<Consumer<StateAfterCrash>> parts = new ArrayList<>();
            unsynced.forEach(operation -> parts.addAll(parts(operation, grain)));
            if (parts.size() == partsBefore) {
                continue; // this size splits no write further than the previous size did
            }
            partsBefore = parts.size();
            for (BitSet subset : subsets(parts.size(), effort, random)) {
                StateAfterCrash stateAfterCrash = new StateAfterCrash();
                subset.stream().forEach(part -> parts.get(part).accept(stateAfterCrash));
                visitor.accept(stateAfterCrash.files());
                visited++;
            }
        }
        return visited;
    }

    private static List<BitSet> subsets(int parts, Effort effort, SplittableRandom random) {
        List<BitSet> subsets = new ArrayList<>();
        if (parts <= effort.partsMax()) {
            for (long subset = 0; subset < 1L << parts; subset++) {
                subsets.add(BitSet.valueOf(new long[] {subset}));
            }
            return subsets;
        }
        BitSet all = new BitSet();
        all.set(0, parts);
        subsets.add(new BitSet());
        subsets.add(all);
        for (int part = 0; part < parts; part++) {
            BitSet missing = (BitSet) all.clone();
            missing.clear(part);
            BitSet alone = new BitSet();
            alone.set(part);
            BitSet upTo = new BitSet();
            upTo.set(0, part + 1);
            subsets.addAll(List.of(missing, alone, upTo));
        }
        for (int i = 0; i < effort.atRandom(); i++) {
            BitSet some = new BitSet();
            int density = 1 + random.nextInt(9);
            for (int part = 0; part < parts; part++) {
                some.set(part, random.nextInt(10) < density);
            }
            subsets.add(some);
        }
        return subsets;
    }

    /** {@return the operations that may be lost, for messages} */
    @Override
    public String toString() {
        return "unsynced " + unsynced;
    }
}
