package dev.multipaxos.wire.stored;

/**
 * A runtime journal record: a majority of the other initial members have durably recorded this storage as this node's
 * first. From then on the node may promise and vote, including after restarts.
 * @param storageId the storage that contains this record; never 0
 */
public record BootstrapConfirmedRecord(long storageId) implements RuntimeRecord {}
