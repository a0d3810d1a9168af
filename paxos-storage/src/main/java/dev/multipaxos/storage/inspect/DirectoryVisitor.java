package dev.multipaxos.storage.inspect;

import dev.multipaxos.bytes.Bytes;
import java.util.List;

/**
 * Receives the content of a storage directory in the order in which it was written: the identity, the manifest, the
 * journal segment by segment, and then the snapshots. Unreadable data is reported as corruption, and the visit
 * continues with the readable data after it.
 */
@SuppressWarnings("MissingJavadocMethod") // Each method's Javadoc describes what it receives.
public interface DirectoryVisitor {

    /**
     * Visits the identity of the directory.
     *
     * @param node the node id
     * @param bootstrapRecord the cluster's bootstrap configuration, as opaque bytes
     */
    default void identity(int node, long storageId, Bytes bootstrapRecord) {}

    /**
     * Visits the manifest, which lists the expected content of the directory.
     *
     * @param durable a journal position below which all data was durable when the manifest was written
     * @param segments the files of the journal, in order
     */
    default void manifest(long bootCount, long durable, List<String> segments) {}

    /**
     * Visits the point up to which a group's records have been trimmed.
     *
     * @param upTo the last slot that can no longer be recovered from the journal alone
     */
    default void trimmed(int group, long upTo) {}

    /**
     * Visits a journal segment. The segment's batches are visited next.
     *
     * @param file the file name
     * @param bytes the file size
     * @param position the journal position of its first record
     * @param firstBatch the number of its first batch
     */
    default void segment(String file, int bytes, long position, long firstBatch) {}

    /**
     * Visits a batch. The batch's records are visited next.
     *
     * @param file the segment
     * @param offset the offset in the segment
     * @param number the batch number
     * @param bytes the batch size
     * @param mark the journal position below which all data was durable when the batch was written
     */
    default void batch(String file, long offset, long number, long bytes, long mark) {}

    /**
     * Visits a group's promised ballot, as recorded in a batch.
     *
     * @param round the round of the ballot promised at the end of the batch
     * @param node the node of that ballot
     */
    default void promised(int group, long round, int node) {}

    /**
     * Visits an appended record.
     *
     * @param file the segment
     * @param offset the offset in the segment
     * @param group the record's group
     * @param kind the record's kind
     * @param slotFrom the first slot that it touches, or 0
     * @param slotTo the last slot that it touches, or 0
     * @param body the appended bytes
     */
    default void record(String file, long offset, int group, int kind, long slotFrom, long slotTo, Bytes body) {}

    /**
     * Visits a record whose body cannot be read because its key is unavailable. Called instead of {@link #record}.
     *
     * @param file the segment
     * @param offset the offset in the segment
     * @param group the record's group
     * @param kind the record's kind
     * @param slotFrom the first slot that it touches, or 0
     * @param slotTo the last slot that it touches, or 0
     * @param bodyBytes the number of appended bytes
     */
    default void encryptedRecord(
            String file, long offset, int group, int kind, long slotFrom, long slotTo, int bodyBytes, String keyId) {}

    /**
     * Reports that a segment or snapshot needs a key. Called once for each key, after the file has been visited.
     *
     * @param file the file name
     */
    default void encrypted(String file, String keyId) {}

    /**
     * Visits the end of a segment's records.
     *
     * @param file the file name
     * @param end the offset at which the records end
     * @param tail the number of bytes that an unfinished write left after the records; usually 0. These bytes are
     *     removed at the next start
     */
    default void end(String file, long end, long tail) {}

    /**
     * Visits a snapshot.
     *
     * @param file the file name
     * @param group the snapshot's group
     * @param slot the last slot whose effects it includes
     * @param bytes the size of its content
     */
    default void snapshot(String file, int group, long slot, long bytes) {}

    /**
     * Visits the content of the snapshot that was just visited, if a start may load it, and it is intact, has at most
     * 8 MiB, and can be decrypted.
     *
     * @param content all bytes of the snapshot
     */
    default void smallSnapshot(Bytes content) {}

    /**
     * Visits a file of any other kind.
     *
     * @param file the file name
     * @param bytes the file size
     */
    default void other(String file, long bytes) {}

    /**
     * Reports missing or corrupt data.
     *
     * @param file the affected file
     * @param offset the offset in the file
     * @param what a description of the problem
     */
    void damage(String file, long offset, String what);
}
