package dev.multipaxos.wire.stored;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * What a member's storage holds, in place of a snapshot, for a save of a {@code DirectoryStateMachine}.
 *
 * @param directory the absolute path of the save when it was written
 * @param bytes the size of the snapshot that the save stands for
 * @param checksum the CRC-32C of that snapshot
 * @param checksums the CRC-32C of each file, in the order of the {@link CheckpointManifest}
 */
public record SaveRecord(String directory, long bytes, int checksum, List<Integer> checksums) {

    /** The first bytes. No snapshot begins with 0, which would be the length of its header. */
    public static final Bytes MAGIC = Bytes.utf8("\0PXS");

    private static final int FORMAT = 1;

    public byte[] encode() throws IOException {
        ByteArrayOutputStream encoded = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(encoded);
        out.write(MAGIC.toArray());
        out.writeInt(FORMAT);
        out.writeUTF(directory);
        out.writeLong(bytes);
        out.writeInt(checksum);
        out.writeInt(checksums.size());
        for (int ofFile : checksums) {
            out.writeInt(ofFile);
        }
        return encoded.toByteArray();
    }

    /** Reads a record from a stream that begins with {@link #MAGIC}. */
    public static SaveRecord read(InputStream source) throws IOException {
        DataInputStream in = new DataInputStream(source);
        in.skipNBytes(MAGIC.length());
        int format = in.readInt();
        if (format != FORMAT) {
            throw HeaderFields.bad("the record of a save has format " + format + ", which this version does not know");
        }
        String directory = in.readUTF();
        long bytes = in.readLong();
        int checksum = in.readInt();
        List<Integer> checksums = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            checksums.add(in.readInt());
        }
        return new SaveRecord(directory, bytes, checksum, checksums);
    }
}
