package dev.multipaxos.storage.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An open file, used by one thread. Another thread that reads the same file opens it again, so that an interrupt of the
 * reader, which closes its channel, cannot close the writer's channel.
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
     * Reads bytes into a buffer, possibly fewer than it has space for.
     *
     * @param target the destination buffer
     * @param position the file offset to read from
     * @return the number of bytes read, or -1 at the end of the file
     * @throws IOException if an I/O error occurs
     */
    int read(ByteBuffer target, long position) throws IOException;

    /**
     * Writes the buffers consecutively, possibly only in part. The buffers' positions advance by the bytes written.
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
     * @param metadata true if all file metadata must be durable too, false if the content and the size suffice
     * @throws IOException if the sync fails; the bytes written since the last sync are then in an unknown state, even
     *     if a later sync succeeds
     */
    void force(boolean metadata) throws IOException;
}
