package dev.multipaxos.rocksdb;

/** The order of the keys in a column family. */
enum KeyOrder {
    BYTEWISE,
    REVERSE_BYTEWISE,
    /** The comparator may reject keys, and may treat different bytes as the same key. */
    CUSTOM,
    /** The family is not declared, and its comparator is not available. Its rows must not be read. */
    UNKNOWN
}
