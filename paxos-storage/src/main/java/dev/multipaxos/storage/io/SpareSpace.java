package dev.multipaxos.storage.io;

import java.io.IOException;

/** Disk space that is set aside so that small files can still be written when the disk is full. */
public interface SpareSpace {

    /** Writes a small file. */
    interface SmallWrite {
        void run() throws IOException;
    }

    /** Runs a write of the given size. If the disk is full, some of the space that was set aside is released first. */
    void withSpaceFor(int bytes, SmallWrite write) throws IOException;
}
