package dev.multipaxos.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** An input to a {@link Replica}. */
public sealed interface Input {

    /**
     * A message has arrived, possibly from the replica itself.
     *
     * @param from the sender
     * @param storage the sender's storage id, which identifies its data directory, or 0 if storage ids are not checked
     */
    record Received(int from, long storage, Message message) implements Input {
        /**
         * Creates the input without a storage id to check.
         *
         * @param from the sender
         */
        public Received(int from, Message message) {
            this(from, 0, message);
        }
    }

    /**
     * A node has become reachable. The node does not have to be a member yet. The leader keeps the node informed of the
     * log's progress.
     *
     * @param storage the node's storage id
     */
    record Met(int node, long storage) implements Input {}

    /**
     * Asks the leader to change the membership as soon as the new members are ready. If the leader steps down, the
     * request is discarded.
     *
     * @param wanted the change, or null to withdraw the request; a change that is already in the log still takes effect
     * @param unable the ids, in ascending order, of the nodes that currently cannot store values, even though they
     *     might still respond to messages
     */
    record Change(Value.@Nullable Reconfigure wanted, List<Integer> unable) implements Input {
        /** Makes an immutable copy of the list. */
        public Change {
            unable = List.copyOf(unable);
        }

        /** Creates a request for the case that all nodes can store values. */
        public Change(Value.@Nullable Reconfigure wanted) {
            this(wanted, List.of());
        }
    }

    /** One tick of the clock passed. */
    record Tick() implements Input {}

    /** The application proposes a value. This input is only allowed while {@link Replica#openSlots} is positive. */
    record Propose(Value value) implements Input {}

    /**
     * The state machine has executed every slot up to this one.
     *
     * @param slot the last slot executed
     */
    record Executed(long slot) implements Input {}

    /**
     * Asks which slot must be applied before a linearizable read can run. The replica responds with
     * {@link Effects#readReady} or {@link Effects#readRefused}.
     *
     * @param token the caller's identifier for the read
     */
    record Read(long token) implements Input {}

    /**
     * Requests a read like {@link Read}, but works on any node and does not involve the leader. The read is refused if
     * it takes too long.
     *
     * @param token the caller's identifier for the read. It must be higher than all earlier tokens, including tokens
     *     from before a restart
     */
    record QuorumRead(long token) implements Input {}

    /**
     * The response to {@link Effects#readLog}.
     *
     * @param to the node that requested the values
     * @param fromSlot the slot of the first value
     * @param values the chosen values of consecutive slots
     */
    record LogRead(int to, long fromSlot, List<Value> values) implements Input {
        /** Makes an immutable copy of the list. */
        public LogRead {
            values = List.copyOf(values);
        }
    }

    /**
     * A snapshot from another member is durable, and the state machine has been restored from it.
     *
     * @param upTo the last slot that the snapshot includes
     * @param register the membership state as of that slot, or null if it is unchanged
     */
    record Installed(long upTo, @Nullable Register register) implements Input {
        /**
         * Creates the input for a snapshot that does not change the membership.
         *
         * @param upTo the last slot that the snapshot includes
         */
        public Installed(long upTo) {
            this(upTo, null);
        }
    }

    /**
     * A snapshot that this node took of its own state machine is durable.
     *
     * @param upTo the last slot that the snapshot includes
     */
    record Snapshotted(long upTo) implements Input {}

    /**
     * Sets whether this node may campaign and lead. By default, and after every restart, the node is allowed to lead.
     * If the permission is withdrawn, for example because the disk is nearly full, the node steps down immediately. It
     * continues to vote, promise and respond.
     *
     * @param may whether the node may lead
     */
    record MayLead(boolean may) implements Input {}

    /**
     * Asks the leader to transfer leadership directly, so that the group is not left without a leader for an election
     * timeout. The leader accepts no new values until the transfer completes or one election timeout has passed ({@link
     * Replica#isHandingOver}). Other nodes ignore this input.
     *
     * @param to the target, or 0 for the most up-to-date member
     * @param except the members that the caller excludes as successors, for reasons that the replica cannot detect
     *     itself
     */
    record HandOver(int to, List<Integer> except) implements Input {
        /** Makes an immutable copy of the list. */
        public HandOver {
            except = List.copyOf(except);
        }

        /**
         * Creates a request that excludes no member.
         *
         * @param to the target, or 0 for the most up-to-date member
         */
        public HandOver(int to) {
            this(to, List.of());
        }
    }

    /**
     * The current time. This is the first input of each turn (one iteration of the event loop). All other inputs of the
     * turn had already arrived by this time. Only leases use the time.
     *
     * @param nanos the nanoseconds since this node started, on its own monotonic clock
     */
    record Now(long nanos) implements Input {}

    /**
     * This node may have granted leases before it restarted, so it must not promise any ballot until the given duration
     * has passed.
     *
     * @param nanos the duration of those leases
     */
    record AwaitLeases(long nanos) implements Input {}

    /**
     * Allows this node to grant leases. The node's disk now records that leases may be outstanding, so the node will
     * wait for them to expire after a restart.
     *
     * @param nanosMax the maximum duration of a lease
     */
    record MayGrantLeases(long nanosMax) implements Input {}

    /**
     * The driver (the code that runs the replica) has detected that the leader is gone, or knows of none after a start,
     * without waiting for the election timeout. From now on, the replica no longer refuses pre-votes on account of that
     * leader. A node that is not a follower ignores this input.
     *
     * @param campaigns whether the replica requests pre-votes immediately, instead of letting other members campaign
     *     first
     */
    record LeaderLost(boolean campaigns) implements Input {}

    /**
     * Asks the replica to evict applied slots from memory, even if other members still lack those slots. A slot is only
     * evicted once the disk records it as chosen, so the driver repeats this input while {@link
     * Replica#isExecutedInMemory} is true.
     */
    record Shed() implements Input {}

    /**
     * Sets whether the replica announces and records chosen slots with a delay. This deferral is off at first. While it
     * is on, a leader reports newly chosen slots only with its next proposal or heartbeat, and an acceptor records its
     * chosen prefix only every few slots. Deferral affects only liveness. The driver must turn it off when it expects
     * no further proposal soon.
     *
     * @param defers whether notifications are deferred
     */
    record Defer(boolean defers) implements Input {}

    /**
     * Sets whether this node is still copying old slots that the cluster retains for the change feed. It is not at
     * first. Such a node cannot take over from another member: it is not added as a member, and does not help to settle
     * a change. This affects only liveness.
     *
     * @param isCopying whether the node is copying
     */
    record Backfilling(boolean isCopying) implements Input {}

    /**
     * Reports how long the members on which this replica depends take to respond. The replica lengthens its timeouts
     * accordingly. The time is 0 at first. It affects only liveness, and never the duration of a lease.
     *
     * @param ticks the time within which nearly all responses arrive
     */
    record ResponseTime(int ticks) implements Input {}

    /**
     * Reports that a promise with many values is in transit between this replica and another node. The candidate and
     * the acceptor both keep waiting for it, instead of starting another election.
     *
     * @param node the other node
     */
    record PromisePending(int node) implements Input {}

    /**
     * Reports that the values which this replica has requested from a node are in transit. The replica keeps waiting
     * for that node, instead of asking another.
     *
     * @param node the node that sends the values
     */
    record CatchUpPending(int node) implements Input {}
}
