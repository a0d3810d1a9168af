package dev.multipaxos.storage.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An open file, used by one thread. If another thread reads the same file, that thread opens the file separately.
 * Interrupting a thread closes the channel that it is using, so a shared channel would also be closed for the writer.
 */
public interface DiskFile extends Closeable {

    /**
     * Returns the size of the file.
     *
     * @return the size in bytes
     * @throws IOException if an I/O error occurs
     */
    long size() throws IOException;

    /**
     * Reads bytes into a buffer. The call may return before the buffer is full.
     *
     * @param target the destination buffer
     * @param position the file offset to read from
     * @return the number of bytes read, or -1 at the end of the file
     * @throws IOException if an I/O error occurs
     */
    int read(ByteBuffer target, long position) throws IOException;

    /**
     * Writes the buffers consecutively. The call may write only part of the data. The position of each buffer advances
     * by the number of bytes written from it.
     *
     * @param sources the buffers
     * @param position the file offset of the first byte
     * @return the number of bytes written
     * @throws IOException if an I/O error occurs; it is then unknown which bytes were written
     */
    long write(ByteBuffer[] sources, long position) throws IOException;

    /**
     * Truncates the file.
     *
     * @param size the new size in bytes
     * @throws IOException if an I/O error occurs
     */
    void truncate(long size) throws IOException;

    /**
     * Makes all earlier writes durable (fsync).
     *
     * @param metadata true if all file metadata must be durable too, false if only the content and the size must be
     *     durable
     * @throws IOException if the sync fails; the bytes written since the last sync are then in an unknown state, even
     *     if a later sync succeeds
     */
    void sync(boolean metadata) throws IOException;
}
