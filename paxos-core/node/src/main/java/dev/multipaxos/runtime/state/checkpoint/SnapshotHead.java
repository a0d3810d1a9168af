package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.wire.locks.LockMetadata;
import dev.multipaxos.wire.stored.CheckpointManifest;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The start of an incoming snapshot, up to the end of its manifest (the list of the checkpoint's files).
 *
 * @param bytes the size of that part
 */
record SnapshotHead(CheckpointManifest manifest, long bytes) {

    /**
     * Parses the bytes that have arrived so far.
     *
     * @return the head; null if more bytes are needed
     * @throws IOException if the bytes are not the start of a checkpoint
     */
    static @Nullable SnapshotHead parse(Path file) throws IOException {
        try (CountingInput in = new CountingInput(new BufferedInputStream(Files.newInputStream(file)))) {
            try {
                skipLibraryState(in);
                return new SnapshotHead(CheckpointManifest.read(in), in.position);
            } catch (IOException e) {
                if (in.hasEnded) {
                    return null;
                }
                throw e;
            }
        }
    }

    /** {@return the slot of a partly received snapshot; {@link Long#MAX_VALUE} if its header is unreadable} */
    static long slotOf(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            return SnapshotCodec.readHeader(in).slot();
        } catch (IOException e) {
            return Long.MAX_VALUE;
        }
    }

    private static void skipLibraryState(InputStream in) throws IOException {
        SnapshotPart.Header header = SnapshotCodec.readHeader(in);
        for (int i = 0; i < header.configurations(); i++) {
            SnapshotCodec.readConfiguration(in);
        }
        for (int i = 0; i < header.sessions(); i++) {
            for (int remaining = SnapshotCodec.readSession(in).results(); remaining > 0; remaining--) {
                SnapshotCodec.readResult(in);
            }
        }
        LockMetadata.readRecords(header, in);
    }

    private static final class CountingInput extends FilterInputStream {
        private long position;
        private boolean hasEnded;

        CountingInput(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            int next = in.read();
            count(next < 0 ? next : 1);
            return next;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            return count(in.read(target, offset, length));
        }

        private int count(int read) {
            hasEnded |= read < 0;
            position += Math.max(0, read);
            return read;
        }
    }
}
