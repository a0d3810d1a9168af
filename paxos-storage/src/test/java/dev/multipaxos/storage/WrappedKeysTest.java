package dev.multipaxos.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.storage.Fixture.Stored;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of {@code docs/guide/encryption.md} on a real disk: a key file, and a service that wraps keys. */
class WrappedKeysTest {

    /** A service that wraps and unwraps keys without revealing the key with which it wraps them. */
    private static final class KeyService {
        private final SecretKeySpec own = new SecretKeySpec(new byte[32], "AES");

        byte[] wrap(byte[] key) throws GeneralSecurityException {
            Cipher cipher = Cipher.getInstance("AESWrap");
            cipher.init(Cipher.WRAP_MODE, own);
            return cipher.wrap(new SecretKeySpec(key, "AES"));
        }

        byte[] unwrap(byte[] wrapped) throws IOException {
            try {
                Cipher cipher = Cipher.getInstance("AESWrap");
                cipher.init(Cipher.UNWRAP_MODE, own);
                return cipher.unwrap(wrapped, "AES", Cipher.SECRET_KEY).getEncoded();
            } catch (GeneralSecurityException e) {
                throw new IOException("the key was not wrapped by this service", e);
            }
        }
    }

    /** The id of a key is the wrapped key itself, so no other state is needed. */
    record WrappedKeys(KeyService service, String current) implements StorageKeys {
        @Override
        public SecretKey key(String id) throws IOException {
            return new SecretKeySpec(service.unwrap(Base64.getDecoder().decode(id)), "AES");
        }
    }

    private static final Stored RECORD = Stored.of(1, 1, 300);

    private static void startAndCheck(FileStorage large, List<Stored> expected) throws IOException {
        try (FileStorage storage = large.withSegmentBytes(Fixture.SEGMENT_BYTES)) {
            assertThat(Fixture.start(storage)).isEqualTo(expected);
            if (expected.isEmpty()) {
                RECORD.appendTo(storage);
                storage.sync();
            }
        }
    }

    @Test
    void keys_can_be_read_from_a_file(@TempDir Path temp) throws Exception {
        Path directory = temp.resolve("data");
        Path keyFile = temp.resolve("storage.keys");
        Files.writeString(keyFile, "2026 " + Base64.getEncoder().encodeToString(new byte[32]));
        for (List<Stored> expected : List.of(List.<Stored>of(), List.of(RECORD))) {
            FileStorage storage = FileStorage.at(directory, StorageKeys.file(keyFile));
            startAndCheck(storage, expected);
        }
    }

    /** A key service that responds while the storage is opened, and hangs afterwards. */
    private static final class SilentService implements StorageKeys {
        private final CountDownLatch asked = new CountDownLatch(1);
        private final CountDownLatch over = new CountDownLatch(1);
        private boolean opened;
        private volatile boolean holdsUpTheProcess;

        @Override
        public String current() {
            if (opened) {
                holdsUpTheProcess = !Thread.currentThread().isDaemon();
                asked.countDown();
                try {
                    over.await();
                } catch (InterruptedException e) {
                    throw new IllegalStateException("unexpected interrupt", e);
                }
            }
            return "only";
        }

        @Override
        public SecretKey key(String id) {
            opened = true;
            return new SecretKeySpec(new byte[32], "AES");
        }
    }

    @Test
    @Timeout(120)
    void a_hanging_key_service_blocks_neither_the_storage_nor_process_exit(@TempDir Path temp) throws Exception {
        SilentService service = new SilentService();
        List<Stored> written = new ArrayList<>();
        try (FileStorage storage = FileStorage.at(temp, service).withSegmentBytes(Fixture.SEGMENT_BYTES)) {
            Fixture.start(storage);
            for (int slot = 1; slot < 20; slot++) {
                written.add(Stored.of(1, slot, 3_000));
                written.get(slot - 1).appendTo(storage);
                storage.sync();
            }
            service.asked.await();
            Snapshots.commit(storage, 1, 3, new byte[100]);
        }
        service.over.countDown();
        assertThat(service.holdsUpTheProcess).isFalse();
        startAndCheck(FileStorage.at(temp, service), written);
    }

    @Test
    void keys_can_be_wrapped_by_a_service(@TempDir Path temp) throws Exception {
        KeyService service = new KeyService();
        String first = Base64.getEncoder().encodeToString(service.wrap(new byte[32]));
        startAndCheck(FileStorage.at(temp, new WrappedKeys(service, first)), List.of());
        byte[] another = new byte[32];
        another[0] = 1;
        String second = Base64.getEncoder().encodeToString(service.wrap(another));
        startAndCheck(FileStorage.at(temp, new WrappedKeys(service, second)), List.of(RECORD));
    }
}
