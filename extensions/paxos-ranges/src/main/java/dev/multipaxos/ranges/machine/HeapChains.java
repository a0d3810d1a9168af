package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.wire.Span;
import java.util.Arrays;
import java.util.Iterator;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the chains in a sorted map. A small hash table of recently used chains avoids most lookups in that map for busy
 * keys. A hash table of all keys would need a third more memory for small values.
 */
final class HeapChains implements Chains {

    private static final int RECENT_MAX = 16_384;

    private final NavigableMap<ByteString, Chain> sorted = new TreeMap<>(Span.ORDER);
    private @Nullable Chain[] recent = new Chain[16];

    @Override
    public @Nullable Chain get(ByteString key) {
        int slot = slot(key);
        for (int way = slot; way <= slot + 1; way++) {
            Chain chain = recent[way];
            if (chain != null && chain.key.equals(key)) {
                return chain;
            }
        }
        Chain chain = sorted.get(key);
        if (chain != null) {
            remember(slot, chain);
        }
        return chain;
    }

    private void remember(int slot, Chain chain) {
        recent[slot + 1] = recent[slot];
        recent[slot] = chain;
    }

    @Override
    public Chain edit(ByteString key) {
        Chain chain = get(key);
        if (chain == null) {
            chain = new Chain(key);
            put(chain);
        }
        return chain;
    }

    void put(Chain chain) {
        sorted.put(chain.key, chain);
        if (recent.length < Math.min(8L * sorted.size(), RECENT_MAX)) {
            recent = new Chain[2 * recent.length];
        }
        remember(slot(chain.key), chain);
    }

    @Override
    public void onEmptied(Chain chain) {
        sorted.remove(chain.key);
        int slot = slot(chain.key);
        Arrays.fill(recent, slot, slot + 2, null);
    }

    @Override
    public Iterator<Chain> scan(ByteString from, @Nullable ByteString to, boolean descending) {
        return Chains.scan(sorted, from, to, descending);
    }

    /**
     * {@return the first of the two adjacent positions that a key may have in the hash table} The hash code of
     * {@link ByteString} is not used, because it collides for most numeric keys.
     */
    private int slot(ByteString key) {
        int hash = 0;
        for (int i = 0; i < key.size(); i++) {
            hash = (hash + key.byteAt(i)) * 0x9e3779b1;
        }
        return (hash >>> Integer.numberOfLeadingZeros(recent.length - 1)) & ~1;
    }
}
