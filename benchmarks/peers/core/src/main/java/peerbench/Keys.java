package peerbench;

import java.nio.ByteBuffer;

/** Generates keys. With the option {@code store=rocksdb}, each command is stored under one of a million keys. */
public final class Keys {
    private Keys() {}

    /** {@return the pseudorandom key of the command with this number} */
    public static byte[] of(long command) {
        return ByteBuffer.allocate(Long.BYTES)
                .putLong((command * 0x9e3779b97f4a7c15L) >>> 44)
                .array();
    }
}
