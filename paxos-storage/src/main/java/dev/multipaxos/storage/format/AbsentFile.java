package dev.multipaxos.storage.format;

import dev.multipaxos.storage.disk.DiskFile;
import java.nio.ByteBuffer;

/** Stands for the file of a lost segment. It is empty, so readers treat a missing file like an emptied one. */
final class AbsentFile implements DiskFile {
    @Override
    public long size() {
        return 0;
    }

    @Override
    public int read(ByteBuffer target, long position) {
        return -1;
    }

    @Override
    public long write(ByteBuffer[] sources, long position) {
        throw new UnsupportedOperationException("opened for reading");
    }

    @Override
    public void truncate(long size) {
        throw new UnsupportedOperationException("opened for reading");
    }

    @Override
    public void sync(boolean metadata) {}

    @Override
    public void close() {}
}
