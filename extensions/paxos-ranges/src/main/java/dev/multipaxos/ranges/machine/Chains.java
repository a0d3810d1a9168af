package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import java.util.Iterator;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/** The keys of a range, each with its chain of versions. They are kept either in the heap or in a store on disk. */
interface Chains {

    /** {@return the chain of a key, which the caller must not change; null or empty if the key has no version} */
    @Nullable
    Chain get(ByteString key);

    /** {@return the chain of a key, for the caller to change; an empty one if the key has no version} */
    Chain edit(ByteString key);

    /** Called when the last version of a chain has been removed. */
    void onEmptied(Chain chain);

    /**
     * {@return the non-empty chains from one key, inclusive, to another, exclusive} The iterator is valid until the
     * next change.
     *
     * @param to null to include all higher keys
     */
    Iterator<Chain> scan(ByteString from, @Nullable ByteString to, boolean descending);

    static <V> Iterator<V> scan(
            NavigableMap<ByteString, V> map, ByteString from, @Nullable ByteString to, boolean descending) {
        NavigableMap<ByteString, V> part = to == null ? map.tailMap(from, true) : map.subMap(from, true, to, false);
        return (descending ? part.descendingMap() : part).values().iterator();
    }
}
