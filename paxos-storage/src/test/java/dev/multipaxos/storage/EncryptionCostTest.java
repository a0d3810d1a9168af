package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.ContentCipher;
import dev.multipaxos.storage.crypto.Encryption;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.crypto.Keys;
import dev.multipaxos.storage.format.RecordLayout;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Measures the time that encryption adds per record. {@code docs/performance.md} has the figures. */
@EnabledIfSystemProperty(named = "encryption.cost", matches = "true")
class EncryptionCostTest {
    private static final int ROUNDS = 3_000;
    // rounds are short, so that some of them run without being preempted
    private static final int ROUND_BYTES = 1024 * 1024;

    @ParameterizedTest
    @ValueSource(ints = {128, 1024, 64 * 1024})
    void measures_the_time_to_encrypt_a_record(int bytes) throws StorageException {
        Keyring keys = new Keyring(new Keys("2026"), "", Runnable::run);
        keys.choose();
        Encryption how = Objects.requireNonNull(keys.begin());
        ContentCipher cipher = new ContentCipher(keys);
        ByteBuffer record = ByteBuffer.allocateDirect(RecordLayout.BODY + bytes + ContentCipher.TAG_BYTES);
        int records = Math.min(1_000, ROUND_BYTES / bytes);
        long position = 0;
        long best = Long.MAX_VALUE;
        for (int round = 0; round < ROUNDS; round++) {
            long begun = System.nanoTime();
            for (int i = 0; i < records; i++) {
                position += record.capacity();
                ByteBuffer head = record.slice(0, RecordLayout.BODY);
                cipher.encrypt(how, position, head, record, RecordLayout.BODY, bytes);
            }
            best = Math.min(best, System.nanoTime() - begun);
        }
        System.out.printf("a record of %d bytes: %.1f µs%n", bytes, best / 1000.0 / records);
        assertThat(best).isPositive();
    }
}
