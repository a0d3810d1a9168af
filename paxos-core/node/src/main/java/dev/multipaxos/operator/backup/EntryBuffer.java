package dev.multipaxos.operator.backup;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.catalog.BackupEntry;
import dev.multipaxos.wire.catalog.BackupEntryCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Combines {@link BackupEntry entries} into batches, for the backup of a cluster of hosts. An entry is never split
 * between batches.
 */
final class EntryBuffer {
    private static final int BATCH_BYTES = 1 << 20;

    /** Receives the batches, which are not empty. */
    interface Output {
        void write(Bytes batch) throws IOException;
    }

    private final Output out;
    private final List<Bytes> entries = new ArrayList<>();
    private long bytes;

    EntryBuffer(Output out) {
        this.out = out;
    }

    void add(BackupEntry entry) throws IOException {
        Bytes encoded = BackupEntryCodec.encode(entry);
        entries.add(encoded);
        bytes += encoded.length();
        if (bytes >= BATCH_BYTES) {
            flush();
        }
    }

    void flush() throws IOException {
        if (!entries.isEmpty()) {
            Bytes batch = HeaderFields.concatenated(entries);
            entries.clear();
            bytes = 0;
            out.write(batch);
        }
    }
}
