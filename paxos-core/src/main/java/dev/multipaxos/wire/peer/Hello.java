package dev.multipaxos.wire.peer;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.stored.RestartPoint;
import org.jspecify.annotations.Nullable;

/** The handshake: the first frame of a connection, in each direction. */
public sealed interface Hello {

    /** The version of the wire protocol that this library implements. */
    int PROTOCOL_VERSION = 1;

    /**
     * The handshake between two members.
     *
     * @param version the sender's {@link #PROTOCOL_VERSION}
     * @param cluster the cluster id, derived from the founding record (the bootstrap configuration)
     * @param group the group id
     * @param from the sender
     * @param to the intended receiver; 0 if the sender accepted the connection and does not know its peer yet
     * @param storageId the sender's storage id
     * @param bootCount how many times that storage has been opened
     * @param position the sender's durable journal position
     * @param foundingRecord the encoded founding record, byte for byte the same on all members
     * @param lifeId a number that differs in every run, and distinguishes runs of copied storages with the same boot
     *     count; 0 from an earlier version
     * @param levels the feature levels that the sender supports
     * @param address the sender's address, {@code host:port}; empty from an earlier version
     * @param priority as {@link Contact#priority}
     * @param kind as {@link Contact#kind}
     * @param firstChange the first membership change that the sender knows of; 0 if none
     * @param zone as {@link Contact#zone}
     * @param instanceId the sender's {@link InstanceId}
     * @param restartPoint the sender's restart point; null from an earlier version
     */
    record Member(
            int version,
            long cluster,
            int group,
            int from,
            int to,
            long storageId,
            long bootCount,
            long position,
            Bytes foundingRecord,
            long lifeId,
            FeatureLevels levels,
            String address,
            int priority,
            Contact.Kind kind,
            long firstChange,
            String zone,
            long instanceId,
            @Nullable RestartPoint restartPoint)
            implements Hello {

        /** Creates the handshake of a version that sends neither an instance id nor a restart point. */
        public Member(
                int version,
                long cluster,
                int group,
                int from,
                int to,
                long storageId,
                long bootCount,
                long position,
                Bytes foundingRecord,
                long lifeId,
                FeatureLevels levels,
                String address,
                int priority,
                Contact.Kind kind,
                long firstChange,
                String zone) {
            this(
                    version,
                    cluster,
                    group,
                    from,
                    to,
                    storageId,
                    bootCount,
                    position,
                    foundingRecord,
                    lifeId,
                    levels,
                    address,
                    priority,
                    kind,
                    firstChange,
                    zone,
                    InstanceId.UNKNOWN,
                    null);
        }

        /** {@return the sender's address and attributes} */
        public Contact contact() {
            return new Contact(from, address, bootCount, priority, kind, zone);
        }

        /** Creates the handshake of the first version, which has no feature levels. */
        public Member(
                int version,
                long cluster,
                int group,
                int from,
                int to,
                long storageId,
                long bootCount,
                long position,
                Bytes foundingRecord,
                long lifeId) {
            this(
                    version,
                    cluster,
                    group,
                    from,
                    to,
                    storageId,
                    bootCount,
                    position,
                    foundingRecord,
                    lifeId,
                    FeatureLevels.NONE,
                    "",
                    0,
                    Contact.Kind.UNKNOWN,
                    0,
                    "");
        }
    }

    /**
     * The handshake that a client sends to a member.
     *
     * @param version the sender's {@link #PROTOCOL_VERSION}
     * @param cluster the expected cluster id, or 0 to accept any cluster
     * @param group the group id
     */
    record Client(int version, long cluster, int group) implements Hello {}

    /**
     * A member's rejection of a handshake. The connection is closed afterwards.
     *
     * @param version the sender's {@link #PROTOCOL_VERSION}
     * @param reason a human-readable description of the problem and its remedy
     * @param exclusion why the rejection is permanent; null if the peer may be accepted later
     */
    record Refusal(int version, String reason, @Nullable Exclusion exclusion) implements Hello {

        /** Creates a temporary rejection. */
        public Refusal(int version, String reason) {
            this(version, reason, null);
        }
    }

    /** The reason why a storage is rejected permanently. */
    enum Cause {
        /** The sender first knew the node with a different storage. */
        ANOTHER_STORAGE,
        /** The storage is a stale copy: the sender has seen a later state of it. */
        OLD_COPY,
        /** The node was removed from the membership. */
        REMOVED
    }

    /**
     * A permanent rejection. The receiver stops, so the record identifies the storage exactly: a node must not stop
     * because of a rejection meant for another.
     *
     * @param cause the reason
     * @param cluster the cluster of both nodes
     * @param node the rejected node
     * @param storageId its storage id
     * @param bootCount the boot count of the rejected run
     */
    record Exclusion(Cause cause, long cluster, int node, long storageId, long bootCount) {}
}
