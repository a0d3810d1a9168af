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
     * @param cluster the cluster id, derived from the bootstrap record
     * @param group the group id
     * @param from the sender
     * @param to the intended receiver; 0 if the sender accepted the connection and does not know its peer yet
     * @param storageId the id of the sender's data directory
     * @param bootCount how many times that data directory has been opened
     * @param position the position up to which the sender's journal is durable
     * @param bootstrapRecord the encoded bootstrap record, byte for byte the same on all members
     * @param incarnationId a number that differs each time the node is started. It distinguishes nodes that run on
     *     copies of one data directory and have the same boot count
     * @param levels the feature levels that the sender supports
     * @param address the sender's address, {@code host:port}; empty if it is unknown
     * @param priority the sender's {@link Contact#priority}
     * @param kind the sender's {@link Contact#kind}
     * @param firstChange the id of the first membership change that the sender knows of; 0 if none
     * @param zone the sender's {@link Contact#zone}
     * @param instanceId the sender's {@link InstanceId}
     * @param restartPoint the sender's {@link RestartPoint}, which peers use to detect a stale copy of a data
     *     directory; null if the sender has none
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
            Bytes bootstrapRecord,
            long incarnationId,
            FeatureLevels levels,
            String address,
            int priority,
            Contact.Kind kind,
            long firstChange,
            String zone,
            long instanceId,
            @Nullable RestartPoint restartPoint)
            implements Hello {

        /** Creates a handshake like those of library versions that send neither an instance id nor a restart point. */
        public Member(
                int version,
                long cluster,
                int group,
                int from,
                int to,
                long storageId,
                long bootCount,
                long position,
                Bytes bootstrapRecord,
                long incarnationId,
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
                    bootstrapRecord,
                    incarnationId,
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
    }

    /**
     * The handshake that a client sends to a member.
     *
     * @param version the sender's {@link #PROTOCOL_VERSION}
     * @param cluster the expected cluster id, or 0 to accept any cluster
     * @param group the group id
     * @param acceptsHosts whether a host may admit the client regardless of {@code group}. An operator's client sets
     *     this flag, because it does not know what runs at an address: a node or a host
     * @param discovers whether the sender is a node that is looking for its cluster
     * @param member the member or host that the client wants to reach, or 0 for the one that accepts the connection
     * @param operates whether the sender is a member, or a client with a pending membership call
     * @param relayed whether a member sends this handshake on behalf of a client whose connection it relays
     */
    record Client(
            int version,
            long cluster,
            int group,
            boolean acceptsHosts,
            boolean discovers,
            int member,
            boolean operates,
            boolean relayed)
            implements Hello {
        /** Creates a handshake that asks for a member. */
        public Client(int version, long cluster, int group, boolean acceptsHosts, boolean discovers, int member) {
            this(version, cluster, group, acceptsHosts, discovers, member, false, false);
        }

        /** Creates a handshake for the member that accepts the connection. */
        public Client(int version, long cluster, int group, boolean acceptsHosts, boolean discovers) {
            this(version, cluster, group, acceptsHosts, discovers, 0);
        }

        /** Creates the handshake of a client or an operator. */
        public Client(int version, long cluster, int group, boolean acceptsHosts) {
            this(version, cluster, group, acceptsHosts, false);
        }

        /** Creates a handshake that only the members of the given group accept. */
        public Client(int version, long cluster, int group) {
            this(version, cluster, group, false);
        }

        /** {@return a copy that asks for the given member, or for any member if the id is 0} */
        public Client forMember(int id) {
            return new Client(version, cluster, group, acceptsHosts, discovers, id, operates, relayed);
        }

        /** {@return a copy with the flag {@link #operates}} */
        public Client operating() {
            return new Client(version, cluster, group, acceptsHosts, discovers, member, true, relayed);
        }

        /** {@return the copy that a relay sends} It asks for no member, so it cannot be relayed a second time. */
        public Client asRelayed() {
            return new Client(version, cluster, group, acceptsHosts, discovers, 0, operates, true);
        }

        /** {@return whether the sender claims to be an operator or a member} Only they set the other two flags. */
        public boolean mayUseReserve() {
            return operates || acceptsHosts || discovers;
        }
    }

    /**
     * A member's rejection of a handshake. The connection is closed afterwards.
     *
     * @param version the sender's {@link #PROTOCOL_VERSION}
     * @param reason a human-readable description of the problem and its remedy
     * @param exclusion why the rejection is permanent; null if the peer may be accepted later
     */
    record Refusal(int version, String reason, @Nullable Exclusion exclusion) implements Hello {}

    /** The reason why a node's data directory is rejected permanently. */
    enum Cause {
        /** The rejected node had a different data directory when the sender first had contact with it. */
        ANOTHER_STORAGE,
        /** The data directory is a stale copy: the sender has seen a later state of that directory. */
        OLD_COPY,
        /** The node was removed from the membership. */
        REMOVED
    }

    /**
     * A permanent rejection. The rejected node stops when it receives the rejection. A node must not stop because of a
     * rejection that was meant for another node, so this record identifies the data directory exactly.
     *
     * @param cause the reason
     * @param cluster the cluster of both nodes
     * @param node the rejected node
     * @param storageId the rejected node's storage id
     * @param bootCount the boot count that the rejected node had when it was rejected
     */
    record Exclusion(Cause cause, long cluster, int node, long storageId, long bootCount) {}
}
