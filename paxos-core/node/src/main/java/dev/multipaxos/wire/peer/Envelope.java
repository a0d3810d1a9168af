package dev.multipaxos.wire.peer;

/**
 * The routing and identity fields of every frame between nodes. They are filled in when the frame is sent.
 *
 * @param from the sender
 * @param to the intended receiver
 * @param storageId the id of the sender's data directory
 * @param bootCount how many times the sender's data directory has been opened
 * @param position the position up to which the sender's journal is durable
 */
public record Envelope(long cluster, int group, int from, int to, long storageId, long bootCount, long position) {}
