package dev.multipaxos.rocksdb;

/** A row that a scan has found. The arrays are copies, which stay valid after the scan. */
public final class KeyValue {
    private final byte[] key;
    private final byte[] value;

    KeyValue(byte[] key, byte[] value) {
        this.key = key;
        this.value = value;
    }

    /** {@return the key} */
    public byte[] key() {
        return key;
    }

    /** {@return the value} */
    public byte[] value() {
        return value;
    }
}
