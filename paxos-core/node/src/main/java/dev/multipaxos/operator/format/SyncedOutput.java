package dev.multipaxos.operator.format;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/**
 * Writes a large file, and syncs it in small steps. Otherwise the operating system would write gigabytes at once, and
 * delay the fsyncs of a member that uses the same disk.
 */
public final class SyncedOutput extends OutputStream {
    private static final int STEP_BYTES = 8 << 20;

    private final FileChannel file;
    private long unsyncedBytes;

    public SyncedOutput(FileChannel file) {
        this.file = file;
    }

    @Override
    public void write(int next) throws IOException {
        write(new byte[] {(byte) next}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        for (ByteBuffer rest = ByteBuffer.wrap(bytes, offset, length); rest.hasRemaining(); ) {
            unsyncedBytes += file.write(rest);
        }
        if (unsyncedBytes >= STEP_BYTES) {
            file.force(false);
            unsyncedBytes = 0;
        }
    }
}
