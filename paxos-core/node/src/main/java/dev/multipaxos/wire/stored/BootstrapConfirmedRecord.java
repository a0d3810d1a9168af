package dev.multipaxos.wire.stored;

/**
 * A journal record that marks this data directory as confirmed. The runtime writes the record once a majority of the
 * other initial members have durably recorded that this is the node's first data directory. From then on the node may
 * promise and vote, including after restarts.
 *
 * @param storageId the id of the data directory that contains this record; never 0
 */
public record BootstrapConfirmedRecord(long storageId) implements RuntimeRecord {}
