package dev.multipaxos.ranges.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.crypto.FileCipher;
import dev.multipaxos.crypto.MasterKey;
import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.ranges.proto.BackupProto.BackupRecord;
import dev.multipaxos.ranges.proto.BackupProto.Encryption;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Applies a {@link FileCipher} to the records that follow the header of a backup. Not thread-safe. */
final class RecordCipher {

    private static final byte[] NO_PREFIX = {};

    private final FileCipher cipher;

    /** @param header the bytes of the header record, as they are stored */
    RecordCipher(MasterKey key, byte[] header) {
        this.cipher = new FileCipher(key, Bytes.wrap(header));
    }

    /** {@return the parameters for a new file} */
    static Encryption newFile(MasterKey key) {
        Bytes salt = MasterKey.newSalt();
        return Encryption.newBuilder()
                .setKeyId(key.id())
                .setSalt(ByteString.copyFrom(salt.toArray()))
                .setKeyCheck(key.check(salt))
                .build();
    }

    /** {@return the key that a file was encrypted with} */
    static MasterKey keyOf(Path file, Encryption encryption, BackupKeys keys) throws IOException {
        Bytes salt = Bytes.wrap(encryption.getSalt().toByteArray());
        return MasterKey.forReading(file, encryption.getKeyId(), salt, encryption.getKeyCheck(), keys::key, keys);
    }

    BackupRecord encrypt(BackupRecord record) {
        byte[] part = cipher.encrypt(NO_PREFIX, Bytes.wrap(record.toByteArray()));
        return BackupRecord.newBuilder()
                .setEncrypted(UnsafeByteOperations.unsafeWrap(part))
                .build();
    }

    /** {@return the record inside an encrypted record; null if the record is not encrypted or not authentic} */
    @Nullable
    BackupRecord decrypt(BackupRecord record) throws IOException {
        byte[] plain = cipher.decrypt(0, Bytes.wrap(record.getEncrypted().toByteArray()));
        return plain == null ? null : BackupRecord.parseFrom(plain);
    }
}
