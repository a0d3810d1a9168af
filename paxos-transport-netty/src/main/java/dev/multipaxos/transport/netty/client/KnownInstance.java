package dev.multipaxos.transport.netty.client;

import dev.multipaxos.wire.InstanceId;
import org.jspecify.annotations.Nullable;

/**
 * The {@link InstanceId} of the cluster that a client has used. This random id distinguishes clusters that have the
 * same configuration. A cluster that is bootstrapped again with the same configuration reuses the old cluster's session
 * ids and slots, so the client must not continue with the new cluster. This object is shared by all connections of the
 * client, and is owned by the client's event loop.
 */
final class KnownInstance {

    private long instanceId = InstanceId.UNKNOWN;

    /** Records the id that a server has reported, unless an id is already known. */
    void learn(long reported) {
        if (!InstanceId.isKnown(instanceId)) {
            instanceId = reported;
        }
    }

    /** {@return why the client must not use a server that reports this id; null if it may} */
    @Nullable
    String problem(long reported) {
        if (InstanceId.differ(instanceId, reported)) {
            return "it belongs to another cluster than the one that this client has used, although"
                    + " both were bootstrapped with the same configuration. If the cluster was"
                    + " recreated on purpose, create a new client";
        } else if (InstanceId.isKnown(instanceId) && reported == InstanceId.PENDING) {
            return "it has not applied any command: it is still catching up, or the cluster was recreated on empty"
                    + " directories. If that was on purpose, create a new client";
        }
        return null;
    }
}
