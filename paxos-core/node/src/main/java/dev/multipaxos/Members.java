package dev.multipaxos;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Changes the membership of a cluster, as in {@code node.members().replace(3, 4)}. A change can be requested on any
 * member, and the methods do not block.
 *
 * <p>A node that starts with {@link PaxosNode.Builder#cluster} normally becomes a member without a request. Any other
 * node must be running before it can become a member: start it on an empty directory with {@link
 * PaxosNode.Builder#join}. Then request a change that adds the node. The node becomes a member as soon as it has caught
 * up. It needs the members' application version and {@link Limits}. The cluster keeps serving during a change.
 *
 * <p>A request lists only the nodes to add to or remove from the current membership, and requests are applied one at a
 * time. Two operators therefore cannot undo each other's changes. To reverse a change, request a second one. Ids are
 * never reused, so a node that was removed by mistake must join as a new node, with an empty directory. The new
 * membership uses majority quorums unless {@link #withQuorums} specifies other quorum sizes. A cluster with custom
 * quorums refuses a change without that call.
 *
 * <p>A change waits until these conditions hold, and {@link MembershipChange#progress} reports what it waits for:
 *
 * <ul>
 *   <li>A majority of the current members and a majority of the new members are running. A node with a full disk does
 *       not count towards these majorities, and every new node must have free disk space.
 *   <li>Before a cluster's first change, each member has responded to the leader at least once, because that change
 *       records the id of every member's data directory. Members that the change removes are exempt.
 * </ul>
 *
 * <p>A change that is cancelled, expires or is refused fails with {@link PaxosException.NotExecuted} only if the leader
 * that received it confirms that. If the leader's term or the connection to it has ended meanwhile, the change fails
 * with {@link PaxosException.OutcomeUnknown}.
 *
 * <p>This class is immutable and thread-safe.
 */
public final class Members {

    /** The default timeout of a change. */
    public static final Duration DEADLINE = Duration.ofMinutes(10);

    /**
     * A request for a membership change.
     *
     * @param id identifies the change when it is retried; 0 for an arbitrary id
     * @param removed the members to remove
     * @param added the nodes to add
     * @param phase1 the size of the quorum that elects a leader after the change; 0 for a majority
     * @param phase2 the size of the quorum that chooses a value after the change; 0 for a majority
     * @param deadline the timeout of the change
     * @param zones whether quorums count zones instead of members after the change; null to keep the current setting
     */
    public record Request(
            long id,
            Set<Integer> removed,
            Set<Integer> added,
            int phase1,
            int phase2,
            Duration deadline,
            @Nullable Boolean zones) {
        /** Copies the sets into unmodifiable sets in ascending order. */
        public Request {
            removed = Collections.unmodifiableSet(new TreeSet<>(removed));
            added = Collections.unmodifiableSet(new TreeSet<>(added));
        }

        /**
         * Creates a request that does not change whether quorums count zones or members.
         *
         * @param id identifies the change when it is retried; 0 for an arbitrary id
         * @param removed the members to remove
         * @param added the nodes to add
         * @param phase1 the size of the phase-1 quorum; 0 for a majority
         * @param phase2 the size of the phase-2 quorum; 0 for a majority
         * @param deadline the timeout of the change
         */
        public Request(long id, Set<Integer> removed, Set<Integer> added, int phase1, int phase2, Duration deadline) {
            this(id, removed, added, phase1, phase2, deadline, null);
        }
    }

    /** Executes membership changes on behalf of a node or a client. */
    @FunctionalInterface
    public interface Carrier {
        /**
         * Starts a change.
         *
         * @param request the requested change
         */
        MembershipChange change(Request request);
    }

    private final Carrier carrier;
    private final long id;
    private final int phase1;
    private final int phase2;
    private final Duration deadline;
    private final @Nullable Boolean zones;

    private Members(Carrier carrier, long id, int phase1, int phase2, Duration deadline, @Nullable Boolean zones) {
        this.carrier = carrier;
        this.id = id;
        this.phase1 = phase1;
        this.phase2 = phase2;
        this.deadline = deadline;
        this.zones = zones;
    }

    /**
     * Creates an instance with default settings. Nodes and clients call this method.
     *
     * @param carrier executes the changes
     * @return an instance that submits its requests to the carrier
     */
    public static Members by(Carrier carrier) {
        return new Members(carrier, 0, 0, 0, DEADLINE, null);
    }

    /**
     * Sets the id of the next change. If the outcome of a change is unknown, the change can be retried with the same
     * id, and it still takes effect only once.
     *
     * @param id any nonzero number, such as the {@link MembershipChange#id} of the earlier attempt; different changes
     *     must never share an id
     * @return a copy that uses this id
     */
    public Members withId(long id) {
        return new Members(carrier, id, phase1, phase2, deadline, zones);
    }

    /**
     * Sets the quorum sizes that apply after the change. Without this call, both quorums are majorities. If the members
     * have zones, the sizes count zones; see {@link Membership#withQuorums}.
     *
     * @param phase1 the size of the quorum that elects a leader
     * @param phase2 the size of the quorum that chooses a value; the two sizes must add up to more than the number of
     *     members after the change
     * @return a copy that requests these quorums
     * @throws IllegalArgumentException if either size is not positive
     */
    public Members withQuorums(int phase1, int phase2) {
        if (phase1 <= 0 || phase2 <= 0) {
            throw new IllegalArgumentException("quorums of " + phase1 + " and " + phase2
                    + " members must be positive; omit withQuorums(…) to use majorities");
        }
        return new Members(carrier, id, phase1, phase2, deadline, zones);
    }

    /**
     * Sets whether quorums count zones instead of members after the change ({@link Membership#withZones}). By default
     * the current setting is kept. Before quorums can count zones, each member must declare its zone. To declare the
     * zone, restart the member on its existing directory with {@link PaxosNode.Builder#zone}. A member that was started
     * with {@link PaxosNode.Builder#member} must switch to {@code cluster} or {@code join} for that.
     *
     * @param zones whether quorums count zones
     * @return a copy that requests this setting. To change only this setting, call the copy's {@link #change} with two
     *     empty sets
     */
    public Members withZones(boolean zones) {
        return new Members(carrier, id, phase1, phase2, deadline, zones);
    }

    /**
     * Sets the timeout of a change. The default is {@link #DEADLINE}.
     *
     * @param deadline the timeout
     * @return a copy that uses this timeout
     */
    public Members withDeadline(Duration deadline) {
        return new Members(carrier, id, phase1, phase2, Objects.requireNonNull(deadline, "deadline"), zones);
    }

    /**
     * Adds a node as a member.
     *
     * @param node the node's id, which must never have been used before
     */
    public MembershipChange add(int node) {
        return change(Set.of(), Set.of(node));
    }

    /**
     * Removes a member permanently; its id can never be reused. The member may be down.
     *
     * @param node the member's id
     * @return the change; the member's directory may be deleted once the change completes
     */
    public MembershipChange remove(int node) {
        return change(Set.of(node), Set.of());
    }

    /**
     * Replaces a member with a new node in one step. The old member may be down.
     *
     * @param removed the member's id
     * @param added the new node's id, which must never have been used before
     */
    public MembershipChange replace(int removed, int added) {
        return change(Set.of(removed), Set.of(added));
    }

    /**
     * Removes members and adds nodes in one step.
     *
     * @param removed the ids of the members to remove
     * @param added the ids of the new nodes, which must never have been used before
     * @return the change. Its future fails with {@link PaxosException.NotExecuted} if the change is impossible or does
     *     not reach the log before the deadline. It fails with {@link PaxosException.OutcomeUnknown} if the change may
     *     be in the log; in that case, retry with the same id
     * @throws IllegalArgumentException if both sets are empty and {@link #withZones} was not called, a node is in both
     *     sets, an id is not positive, a set has more than {@link Membership#MEMBERS_MAX} ids, or the deadline is not
     *     positive
     */
    public MembershipChange change(Set<Integer> removed, Set<Integer> added) {
        if (removed.isEmpty() && added.isEmpty() && zones == null) {
            throw new IllegalArgumentException("a membership change must add or remove at least one node");
        }
        for (Set<Integer> named : List.of(removed, added)) {
            for (int node : named) {
                if (node <= 0) {
                    throw new IllegalArgumentException("node id " + node + " must be positive");
                }
            }
            if (named.size() > Membership.MEMBERS_MAX) {
                throw new IllegalArgumentException("a cluster has at most " + Membership.MEMBERS_MAX
                        + " members, so a change cannot list " + named.size() + " nodes");
            }
        }
        for (int node : added) {
            if (removed.contains(node)) {
                throw new IllegalArgumentException("node " + node
                        + " cannot be both removed and added, because a removed id is never reused. Start the"
                        + " machine with an empty directory and a new id, and add that id");
            }
        }
        if (deadline.isNegative() || deadline.isZero()) {
            throw new IllegalArgumentException("the deadline must be positive but is " + deadline);
        }
        return carrier.change(new Request(id, removed, added, phase1, phase2, deadline, zones));
    }
}
