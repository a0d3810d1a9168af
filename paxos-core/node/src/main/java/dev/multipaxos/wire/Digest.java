package dev.multipaxos.wire;

import dev.multipaxos.bytes.Bytes;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** A hash of a result that a client already has. The client sends it so that the same result is not sent again. */
public final class Digest {

    /** The digest sent by a client that has no result yet. */
    public static final long NOTHING = 1;

    private Digest() {}

    /**
     * Computes the digest of a result.
     * @param result the encoded result
     * @return a hash with a collision probability of 1 in 2⁶²; never 0 or {@link #NOTHING}
     */
    public static long of(Bytes result) {
        try {
            MessageDigest sha = MessageDigest.getInstance("SHA-256");
            sha.update(result.array(), result.offset(), result.length());
            return ByteBuffer.wrap(sha.digest()).getLong() | 2;
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM does not support SHA-256", e);
        }
    }
}
