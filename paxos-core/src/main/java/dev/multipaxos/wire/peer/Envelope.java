package dev.multipaxos.wire.peer;

/**
 * The routing and identity fields of every frame between nodes. The driver fills them in when it sends the frame.
 * @param cluster the cluster
 * @param group the group
 * @param from the sender
 * @param to the intended receiver
 * @param storageId the sender's storage
 * @param bootCount the sender's boot count
 * @param position the sender's durable journal position
 */
public record Envelope(long cluster, int group, int from, int to, long storageId, long bootCount, long position) {}
