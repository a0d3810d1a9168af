package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;

/**
 * Decides which peers may supply this node with log entries, snapshots and reports of how far the log is chosen. Any
 * process that knows the cluster's address can connect as a joining node, with any state, so only members and the
 * leader qualify.
 *
 * <p>There is one exception. If this node has missed membership changes, it may be unable to reach a quorum of the
 * members that it knows. It can then learn of the changes only from a peer that it does not know as a member. Such a
 * peer qualifies if its state machine has no store. A peer with a store qualifies if it has verified that the store
 * belongs to this cluster. Owned by the event loop.
 */
public final class StateSources {

    private final int self;
    private final Replica replica;
    private final PeerNetwork network;

    public StateSources(int self, Replica replica, PeerNetwork network) {
        this.self = self;
        this.replica = replica;
        this.network = network;
    }

    /** {@return whether the message may reach the protocol} */
    public boolean admits(int from, Message message) {
        return isTrusted(from)
                || (!(message instanceof Message.CatchUpReply) && claimedProgress(message) <= replica.knownUpTo());
    }

    /** {@return whether the peer may supply state} */
    public boolean isTrusted(int peer) {
        return replica.register().isMember(peer)
                || peer == replica.leader()
                || (replica.leader() == 0 && hasVerifiedState(peer) && !reachesQuorum());
    }

    private boolean hasVerifiedState(int peer) {
        return network.handshake().hasVerifiedState(peer) || network.isWitness(peer);
    }

    private boolean reachesQuorum() {
        if (replica.isRebuilding() && replica.register().mustLead(self)) {
            return false; // This node has lost the changes that added the other members (see OtherMembers).
        }
        Configuration former = replica.register().former();
        return reachesQuorum(replica.register().members()) && (former == null || reachesQuorum(former));
    }

    private boolean reachesQuorum(Configuration members) {
        long reached = members.bit(self);
        for (int peer : network.connected()) {
            reached |= members.bit(peer);
        }
        return members.isPhase1Quorum(reached);
    }

    /**
     * Returns the slot up to which a message claims that the log is chosen. Accept and Heartbeat messages count as 0:
     * they need no check, because their sender was elected by a quorum.
     */
    private static long claimedProgress(Message message) {
        if (message instanceof Message.PreVote request) {
            return request.chosenUpTo();
        } else if (message instanceof Message.PreVoteReply reply) {
            return reply.chosenUpTo();
        } else if (message instanceof Message.Promise promise) {
            return Math.max(promise.chosenUpTo(), promise.clearedUpTo());
        } else if (message instanceof Message.Accepted vote) {
            return vote.chosenUpTo();
        } else if (message instanceof Message.HeartbeatAck ack) {
            return ack.chosenUpTo();
        }
        return message instanceof Message.Holds holds ? holds.upTo() : 0;
    }
}
