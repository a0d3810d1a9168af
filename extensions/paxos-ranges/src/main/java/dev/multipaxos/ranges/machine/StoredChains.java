package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.RangeStore;
import dev.multipaxos.ranges.proto.RangesProto.BlockReference;
import dev.multipaxos.ranges.proto.RangesProto.StoredBlock;
import dev.multipaxos.ranges.proto.RangesProto.StoredKey;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Span;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Keeps the chains in a store, with a write-back cache. Scans bypass the cache, so that they cannot fill it. */
final class StoredChains implements Chains {

    /** The approximate heap usage of a cached chain, excluding its key and versions. */
    private static final int CHAIN_BYTES = 240;

    private final Rows rows;
    private final NavigableMap<ByteString, StoredChain> changed = new TreeMap<>(Span.ORDER);
    private HeapChains cache = new HeapChains();
    private long cachedBytes;
    private long changedBytes;

    StoredChains(Rows rows) {
        this.rows = rows;
    }

    @Override
    public StoredChain get(ByteString key) {
        if (cache.get(key) instanceof StoredChain cached) {
            return cached;
        }
        StoredChain chain = new StoredChain(key, rows.get(Rows.KEY, key), true);
        cache.put(chain);
        cachedBytes += chain.headBytes();
        return chain;
    }

    @Override
    public Chain edit(ByteString key) {
        StoredChain chain = get(key);
        if (!chain.isChanged) {
            chain.isChanged = true;
            changed.put(chain.key, chain);
            changedBytes += chain.headBytes();
        }
        return chain;
    }

    @Override
    public void onEmptied(Chain chain) {} // The empty chain hides the stored row until save deletes the row.

    @Override
    public Iterator<Chain> scan(ByteString from, @Nullable ByteString to, boolean descending) {
        Iterator<RangeStore.Row> stored = rows.scan(Rows.KEY, from, to, descending);
        Iterator<StoredChain> edited = Chains.scan(changed, from, to, descending);
        return new LazyIterator<>() {
            private @Nullable Chain nextStored;
            private @Nullable Chain nextEdited;

            @Override
            @Nullable
            Chain compute() {
                Chain chain = nextOfBoth();
                while (chain != null && chain.newest == null) {
                    chain = nextOfBoth();
                }
                return chain;
            }

            // Merges the stored chains and the edited chains in key order. An edited chain replaces the stored chain of
            // the same key.
            private @Nullable Chain nextOfBoth() {
                if (nextStored == null && stored.hasNext()) {
                    RangeStore.Row row = stored.next();
                    nextStored = new StoredChain(Rows.suffix(row), row.value(), false);
                }
                if (nextEdited == null && edited.hasNext()) {
                    nextEdited = edited.next();
                }
                int order = nextEdited == null ? -1 : 1;
                if (nextStored != null && nextEdited != null) {
                    order = Span.compare(nextStored.key, nextEdited.key) * (descending ? -1 : 1);
                }
                Chain first = order < 0 ? nextStored : nextEdited;
                nextStored = order <= 0 ? null : nextStored;
                nextEdited = order >= 0 ? null : nextEdited;
                return first;
            }
        };
    }

    /** Adds the changes to the pending batch. The caller must write the batch before it uses this object again. */
    void save() {
        changed.values().forEach(StoredChain::save);
        changed.clear();
        changedBytes = 0;
    }

    /** Empties the cache. All changes must have been saved. */
    void evict() {
        cache = new HeapChains();
        cachedBytes = 0;
    }

    long cachedBytes() {
        return cachedBytes;
    }

    /** {@return the approximate size of the unsaved changes} */
    long changedBytes() {
        return changedBytes;
    }

    /**
     * A chain that is stored in several rows: one for the newest version, and one for each block of older versions. A
     * block is read only when it is needed.
     */
    final class StoredChain extends Chain {
        private final boolean isCached;
        private boolean isChanged;
        private @Nullable Block lastLoaded;

        private StoredChain(ByteString key, @Nullable Bytes row, boolean isCached) {
            super(key);
            this.isCached = isCached;
            if (row != null) {
                StoredKey stored = rows.parse(row, StoredKey.parser());
                newest = Versions.version(key, stored.getTimestamp(), stored.hasValue() ? stored.getValue() : null);
                blocks = new ArrayList<>(stored.getBlocksCount());
                for (BlockReference reference : stored.getBlocksList()) {
                    Block block = new Block();
                    block.id = reference.getId();
                    block.lowest = reference.getLowest();
                    blocks.add(block);
                }
            }
        }

        private int headBytes() {
            return CHAIN_BYTES + key.size() + (newest == null ? 0 : Versions.bytes(newest));
        }

        @Override
        List<Version> versions(Block block) {
            if (block.versions != null) {
                return block.versions;
            }
            // Evict the block that was loaded before, so that reading a long history keeps only one block in the heap.
            if (lastLoaded != null && !lastLoaded.isChanged) {
                cachedBytes -= isCached ? lastLoaded.bytes : 0;
                lastLoaded.versions = null;
                lastLoaded.bytes = 0;
            }
            lastLoaded = block;
            List<Version> versions = new ArrayList<>();
            for (Version stored : rows.getBlock(block.id)) {
                Version version = withKey(stored, key);
                versions.add(version);
                block.bytes += Versions.bytes(version);
            }
            block.versions = versions;
            cachedBytes += isCached ? block.bytes : 0;
            return versions;
        }

        @Override
        void onResized(int bytes) {
            cachedBytes += bytes;
            changedBytes += Math.max(0, bytes - Versions.OVERHEAD_BYTES);
        }

        @Override
        void onRemoved(Block block) {
            if (block.id != 0) {
                rows.putBlock(block.id, null);
            }
        }

        private void save() {
            isChanged = false;
            if (newest == null) {
                rows.put(Rows.KEY, key, null);
                return;
            }
            StoredKey.Builder row = StoredKey.newBuilder().setTimestamp(newest.getTimestamp());
            if (newest.hasValue()) {
                row.setValue(newest.getValue());
            }
            for (Block block : blocks) {
                if (block.isChanged) {
                    StoredBlock.Builder stored = StoredBlock.newBuilder();
                    versions(block).forEach(version -> stored.addVersions(withKey(version, ByteString.EMPTY)));
                    block.id = block.id == 0 ? rows.newBlockId() : block.id;
                    block.isChanged = false;
                    rows.putBlock(block.id, stored.build());
                }
                row.addBlocks(BlockReference.newBuilder().setId(block.id).setLowest(block.lowest));
            }
            rows.put(Rows.KEY, key, Bytes.wrap(row.build().toByteArray()));
        }
    }

    private static Version withKey(Version version, ByteString key) {
        return Versions.version(key, version.getTimestamp(), version.hasValue() ? version.getValue() : null);
    }
}
