package dev.multipaxos.benchmarks;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.storage.crypto.ContentCipher;
import dev.multipaxos.storage.crypto.Encryption;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.format.RecordLayout;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.Objects;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/** Measures the time that encryption adds per journal record. {@code benchmarks/README.md} has the figures. */
public final class EncryptionCosts {
    private static final int KEY_BYTES = 32;
    private static final int ROUNDS = 3_000;

    /** Rounds are short, so that some of them run without being preempted. */
    private static final int ROUND_BYTES = 1024 * 1024;

    private static final class FixedKey implements StorageKeys {
        @Override
        public String current() {
            return "benchmark";
        }

        @Override
        public SecretKey key(String id) {
            return new SecretKeySpec(new byte[KEY_BYTES], "AES");
        }
    }

    private EncryptionCosts() {}

    public static void main(String[] args) throws StorageException {
        for (int bytes : new int[] {128, 1024, 64 * 1024}) {
            System.out.printf(Locale.ROOT, "a record of %d bytes: %.1f microseconds%n", bytes, bestNanos(bytes) / 1000);
        }
    }

    /** {@return the time per record in the fastest round} */
    private static double bestNanos(int bytes) throws StorageException {
        Keyring keys = new Keyring(new FixedKey(), "", Runnable::run);
        keys.choose();
        Encryption how = Objects.requireNonNull(keys.begin());
        ContentCipher cipher = new ContentCipher(keys);
        ByteBuffer record = ByteBuffer.allocateDirect(RecordLayout.BODY + bytes + ContentCipher.TAG_BYTES);
        int records = Math.min(1_000, ROUND_BYTES / bytes);
        long position = 0;
        long bestNanos = Long.MAX_VALUE;
        for (int round = 0; round < ROUNDS; round++) {
            long startNanos = System.nanoTime();
            for (int i = 0; i < records; i++) {
                position += record.capacity();
                ByteBuffer head = record.slice(0, RecordLayout.BODY);
                cipher.encrypt(how, position, head, record, RecordLayout.BODY, bytes);
            }
            bestNanos = Math.min(bestNanos, System.nanoTime() - startNanos);
        }
        return (double) bestNanos / records;
    }
}
