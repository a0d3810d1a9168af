package dev.multipaxos.verification.explore;

/**
 * A primitive long-to-int map with open addressing and linear probing. Values are non-negative and are never removed.
 */
final class LongIntMap {

    private long[] keys = new long[1 << 12];
    private int[] values = new int[1 << 12]; // the value plus 1; 0 marks an empty entry
    private int size;

    /** {@return the value, or -1} */
    int get(long key) {
        for (int at = place(key, keys.length); values[at] != 0; at = (at + 1) & (keys.length - 1)) {
            if (keys[at] == key) {
                return values[at] - 1;
            }
        }
        return -1;
    }

    /** Inserts a value. The key must not be present. */
    void put(long key, int value) {
        if (++size > keys.length / 2) {
            grow();
        }
        insert(key, value + 1);
    }

    private void insert(long key, int stored) {
        int at = place(key, keys.length);
        while (values[at] != 0) {
            at = (at + 1) & (keys.length - 1);
        }
        keys[at] = key;
        values[at] = stored;
    }

    private void grow() {
        long[] oldKeys = keys;
        int[] oldValues = values;
        keys = new long[oldKeys.length * 2];
        values = new int[oldKeys.length * 2];
        for (int i = 0; i < oldKeys.length; i++) {
            if (oldValues[i] != 0) {
                insert(oldKeys[i], oldValues[i]);
            }
        }
    }

    private static int place(long key, int length) {
        return (int) (Visited.mix(key) >>> 20) & (length - 1);
    }
}
