package dev.multipaxos.operator.format;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.crypto.FileCipher;
import dev.multipaxos.crypto.MasterKey;
import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.wire.stored.BackupHeader.Encryption;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Applies a {@link FileCipher} to the parts of a backup of nodes or hosts. The last part of a backup has no content and
 * authenticates the end of the file. Not thread-safe.
 */
public final class BackupCipher {
    /**
     * An encrypted part begins with a slot number in clear text, so that a log can be checked for gaps without the key.
     */
    static final int SLOT_BYTES = Long.BYTES;

    /** The size of the part that ends a file. */
    static final int OVERHEAD_BYTES = SLOT_BYTES + FileCipher.TAG_BYTES;

    /** One of the operator's keys. */
    public record Key(MasterKey master) {

        /** {@return the key for new files; null if there are no keys} */
        public static @Nullable Key current(@Nullable BackupKeys keys) throws IOException {
            return keys == null ? null : new Key(MasterKey.forWriting(keys.current(), keys::key, keys));
        }

        /** {@return the key that a file was encrypted with} */
        static Key of(Path file, Encryption encryption, BackupKeys keys) throws IOException {
            return new Key(MasterKey.forReading(
                    file, encryption.keyId(), encryption.salt(), encryption.keyCheck(), keys::key, keys));
        }

        public String id() {
            return master.id();
        }

        /** {@return the parameters for a new file} */
        Encryption newFile() {
            Bytes salt = MasterKey.newSalt();
            return new Encryption(id(), salt, master.check(salt));
        }
    }

    private final FileCipher cipher;

    BackupCipher(Key key, Bytes header) {
        cipher = new FileCipher(key.master(), header);
    }

    Bytes encrypt(long slot, Bytes plain) {
        return Bytes.wrap(
                cipher.encrypt(ByteBuffer.allocate(SLOT_BYTES).putLong(slot).array(), plain));
    }

    /** {@return the decrypted content of a part; null if the part is not authentic} */
    @Nullable
    Bytes decrypt(Bytes part) {
        byte[] plain = cipher.decrypt(SLOT_BYTES, part);
        return plain == null ? null : Bytes.wrap(plain);
    }
}
