package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;

/** Computes the SHA-256 that identifies a file, and the CRC-32C that is part of a snapshot's id. */
final class ContentDigest {
    private static final int BUFFER_BYTES = 128 << 10;

    /** The CRC-32C polynomial. As in the checksum, the highest bit is the coefficient of x^0. */
    private static final int POLYNOMIAL = 0x82f63b78;

    private final MessageDigest sha256;
    private final CRC32C crc = new CRC32C();
    private long bytes;

    ContentDigest() {
        try {
            sha256 = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java runtime has SHA-256", e);
        }
    }

    /** Digests a whole file, unless the member stops meanwhile. */
    static ContentDigest of(Path file, BooleanSupplier isAbandoned) throws IOException {
        ContentDigest digest = new ContentDigest();
        do {
            if (isAbandoned.getAsBoolean()) {
                throw new IOException("the node is stopping");
            }
        } while (digest.continueWith(file));
        return digest;
    }

    void update(byte[] source, int offset, int length) {
        sha256.update(source, offset, length);
        crc.update(source, offset, length);
        bytes += length;
    }

    /** Copies and digests up to {@code most} bytes, and returns false if the source has ended before that. */
    boolean copy(InputStream in, long most, OutputStream out) throws IOException {
        byte[] buffer = new byte[(int) Math.min(BUFFER_BYTES, most)];
        for (long left = most; left > 0; ) {
            int count = in.read(buffer, 0, (int) Math.min(buffer.length, left));
            if (count < 0) {
                return false;
            }
            update(buffer, 0, count);
            out.write(buffer, 0, count);
            left -= count;
        }
        return true;
    }

    /** Digests the next few megabytes of a file, and returns whether more remain. */
    boolean continueWith(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file)) {
            long size = channel.size();
            long most = Math.max(0, Math.min(size - bytes, 64 * BUFFER_BYTES));
            return copy(Channels.newInputStream(channel.position(bytes)), most, OutputStream.nullOutputStream())
                    && bytes < size;
        }
    }

    long bytes() {
        return bytes;
    }

    int crc() {
        return (int) crc.getValue();
    }

    /** {@return the SHA-256} Call this method only once. */
    Bytes finish() {
        return Bytes.wrap(sha256.digest());
    }

    /** {@return the CRC-32C of a whole file} */
    static int crcOf(Path file) throws IOException {
        ContentDigest digest = new ContentDigest();
        try (InputStream in = Files.newInputStream(file)) {
            digest.copy(in, Files.size(file), OutputStream.nullOutputStream());
        }
        return digest.crc();
    }

    /** {@return the CRC-32C of a sequence with checksum {@code first}, followed by more bytes} */
    static int append(int first, Bytes second) {
        CRC32C crc = new CRC32C();
        crc.update(second.array(), second.offset(), second.length());
        return append(first, (int) crc.getValue(), second.length());
    }

    /** {@return the CRC-32C of two concatenated sequences} Appending n bytes multiplies the first CRC by x^(8n). */
    static int append(int first, int second, long secondBytes) {
        int shifted = first;
        int power = Integer.MIN_VALUE >>> Byte.SIZE;
        for (long left = secondBytes; left != 0; left >>>= 1) {
            shifted = (left & 1) == 0 ? shifted : multiply(shifted, power);
            power = multiply(power, power);
        }
        return shifted ^ second;
    }

    private static int multiply(int one, int other) {
        int product = 0;
        int term = other;
        for (int bits = one; bits != 0; bits <<= 1) {
            product ^= bits < 0 ? term : 0;
            term = (term >>> 1) ^ ((term & 1) == 0 ? 0 : POLYNOMIAL);
        }
        return product;
    }
}
