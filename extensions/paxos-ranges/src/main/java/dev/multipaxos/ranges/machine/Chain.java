package dev.multipaxos.ranges.machine;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The versions of one key. Overwritten versions are kept in small blocks, so that a subclass can read and write a long
 * history piece by piece.
 */
class Chain {

    private static final int BLOCK_BYTES = 12 << 10;

    /** One or more consecutive versions, oldest first. */
    static final class Block {
        long lowest; // the timestamp of the first version
        int bytes;
        long id; // 0 until the block is stored
        boolean isChanged;

        /** Null while the block is only on disk. */
        @Nullable
        List<Version> versions;
    }

    /** Null if the key has no version. */
    @Nullable
    Version newest;

    /** The overwritten versions, oldest first. */
    List<Block> blocks = List.of();

    final ByteString key;

    Chain(ByteString key) {
        this.key = key;
    }

    /** {@return the versions of a block} A subclass loads them if necessary. */
    List<Version> versions(Block block) {
        return requireNonNull(block.versions);
    }

    /** Called when versions enter the heap ({@code bytes} is positive) or leave it ({@code bytes} is negative). */
    void onResized(int bytes) {}

    void onRemoved(Block block) {}

    /** {@return the newest version at or below a timestamp; null if there is none} */
    final @Nullable Version at(long timestamp) {
        if (newest == null || newest.getTimestamp() <= timestamp) {
            return newest;
        }
        int block = blocksUpTo(timestamp) - 1;
        if (block < 0) {
            return null;
        }
        List<Version> versions = versions(blocks.get(block));
        return versions.get(versionsUpTo(versions, timestamp) - 1);
    }

    /** {@return the version that the given one overwrote; null if there is none} */
    final @Nullable Version before(Version version) {
        return version.getTimestamp() == Long.MIN_VALUE ? null : at(version.getTimestamp() - 1);
    }

    /**
     * {@return the lowest timestamp in the chain that is above the given one} The given timestamp must be below that of
     * the newest version.
     */
    final long timestampAfter(long timestamp) {
        int next = blocksUpTo(timestamp);
        if (next > 0) {
            List<Version> versions = versions(blocks.get(next - 1));
            int index = versionsUpTo(versions, timestamp);
            if (index < versions.size()) {
                return versions.get(index).getTimestamp();
            }
        }
        return next < blocks.size()
                ? blocks.get(next).lowest
                : requireNonNull(newest).getTimestamp();
    }

    final boolean hasVersionBelow(long timestamp) {
        return blocks.isEmpty()
                ? newest != null && newest.getTimestamp() < timestamp
                : blocks.get(0).lowest < timestamp;
    }

    /** Adds a version whose timestamp is not in the chain yet. */
    final void add(Version version) {
        Version overwritten = version;
        boolean isNewest = newest == null || newest.getTimestamp() < version.getTimestamp();
        if (isNewest) {
            overwritten = newest;
            newest = version;
        }
        if (overwritten != null) {
            addOverwritten(overwritten, isNewest);
        }
        onResized(Versions.bytes(version));
    }

    private void addOverwritten(Version version, boolean wasNewest) {
        if (blocks.isEmpty()) {
            blocks = new ArrayList<>(1);
            insertBlock(0, List.of(version));
            return;
        }
        int place = Math.max(0, blocksUpTo(version.getTimestamp()) - 1);
        Block block = blocks.get(place);
        List<Version> versions = versions(block);
        int index = wasNewest ? versions.size() : versionsUpTo(versions, version.getTimestamp());
        boolean isLast = index == versions.size();
        if (block.bytes >= BLOCK_BYTES) {
            if (isLast || index == 0) {
                insertBlock(isLast ? place + 1 : place, List.of(version));
                return;
            }
            List<Version> later = versions.subList(index, versions.size());
            block.bytes -= insertBlock(place + 1, later).bytes;
            later.clear();
        }
        versions.add(index, version);
        block.lowest = Math.min(block.lowest, version.getTimestamp());
        block.bytes += Versions.bytes(version);
        block.isChanged = true;
    }

    private Block insertBlock(int place, List<Version> versions) {
        Block block = new Block();
        block.versions = new ArrayList<>(versions);
        block.lowest = versions.get(0).getTimestamp();
        versions.forEach(version -> block.bytes += Versions.bytes(version));
        block.isChanged = true;
        blocks.add(place, block);
        return block;
    }

    /** Removes and returns the oldest version. The chain must not be empty. */
    final Version removeOldest() {
        Version oldest;
        if (blocks.isEmpty()) {
            oldest = requireNonNull(newest);
            newest = null;
        } else {
            Block block = blocks.get(0);
            List<Version> versions = versions(block);
            oldest = versions.remove(0);
            block.bytes -= Versions.bytes(oldest);
            block.isChanged = true;
            if (versions.isEmpty()) {
                onRemoved(blocks.remove(0));
                blocks = blocks.isEmpty() ? List.of() : blocks;
            } else {
                block.lowest = versions.get(0).getTimestamp();
            }
        }
        onResized(-Versions.bytes(oldest));
        return oldest;
    }

    /** {@return the number of blocks that start at or below a timestamp} */
    private int blocksUpTo(long timestamp) {
        if (blocks.isEmpty() || blocks.get(blocks.size() - 1).lowest <= timestamp) {
            return blocks.size();
        }
        int low = 0;
        for (int high = blocks.size(); low < high; ) {
            int middle = (low + high) >>> 1;
            if (blocks.get(middle).lowest <= timestamp) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Searches from the start, because the most frequent caller, garbage collection, needs the oldest versions. */
    private static int versionsUpTo(List<Version> versions, long timestamp) {
        int count = 0;
        while (count < versions.size() && versions.get(count).getTimestamp() <= timestamp) {
            count++;
        }
        return count;
    }
}
