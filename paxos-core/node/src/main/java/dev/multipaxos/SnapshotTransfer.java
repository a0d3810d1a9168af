package dev.multipaxos;

/**
 * The progress of a snapshot transfer between two members, as seen by one of them.
 *
 * @param from the sending member
 * @param to the receiving member
 * @param slot the last slot that the snapshot includes
 * @param bytes the number of bytes sent or received so far
 * @param totalBytes the size of the snapshot
 */
public record SnapshotTransfer(int from, int to, long slot, long bytes, long totalBytes) {

    /** {@return the progress in tenths, from 0 to 10} */
    public int tenths() {
        return totalBytes == 0 ? 10 : (int) (bytes * 10.0 / totalBytes);
    }
}
