package dev.multipaxos.operator.format;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.stored.BackupHeader;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes a backup as a sequence of parts. Each part consists of its length, its bytes and a checksum. The checksum
 * covers the length, the bytes and the previous part's checksum. The first part is the header, and an empty part ends
 * the file. If a key is given, a {@link BackupCipher} encrypts all parts between the header and the empty part.
 */
public final class BackupOutput {
    private final DataOutputStream out;
    private final @Nullable BackupCipher cipher;
    private int checksum = BackupInput.NO_CHECKSUM;

    /** Writes the header. The caller closes the stream. */
    public BackupOutput(OutputStream out, BackupHeader header, BackupCipher.@Nullable Key key) throws IOException {
        Bytes encoded = (key == null ? header : header.withEncryption(key.newFile())).encode();
        this.out = new DataOutputStream(out);
        this.cipher = key == null ? null : new BackupCipher(key, encoded);
        this.out.writeLong(BackupInput.MAGIC);
        frame(encoded);
    }

    /** Adds a part of a snapshot. The part must not be empty. */
    public void write(Bytes part) throws IOException {
        writeLog(part, 0);
    }

    /** Adds a part of the log. The part must not be empty. */
    public void writeLog(Bytes part, long lastSlot) throws IOException {
        frame(cipher == null ? part : cipher.encrypt(lastSlot, part));
    }

    /** Marks the end of the file. */
    public void end() throws IOException {
        if (cipher != null) {
            frame(cipher.encrypt(0, Bytes.EMPTY));
        }
        frame(Bytes.EMPTY);
        out.flush();
    }

    private void frame(Bytes part) throws IOException {
        checksum = BackupInput.checksum(checksum, part);
        out.writeInt(part.length());
        out.write(part.array(), part.offset(), part.length());
        out.writeInt(checksum);
    }
}
