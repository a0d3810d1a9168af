package dev.multipaxos.core;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The membership state that results from a prefix of the log ({@code docs/internals/membership.md} §2). It is a pure
 * function of that prefix, and so is the same on every node. Immutable.
 *
 * @param version the slot of the last change that took effect; 0 for the initial members
 * @param former the previous configuration. Its members vote on the slots below {@code version} + α (the pipeline
 *     window) and keep the values of those slots. It is null once the new members hold those values; the change is then
 *     called settled
 * @param members the configuration that votes on all later slots
 * @param named the id of every node that has ever been a member
 * @param changes the first change that took effect, followed by the most recent changes, oldest first. The list has at
 *     most {@link #CHANGES_MAX} entries
 */
public record Register(
        long version, @Nullable Configuration former, Configuration members, SlotRanges named, List<Change> changes) {

    /** The maximum number of changes whose ids are remembered. */
    public static final int CHANGES_MAX = 64;

    /** A change that took effect. */
    public record Change(long id, long slot) {}

    /** Makes an immutable copy of the list of changes. */
    public Register {
        changes = List.copyOf(changes);
    }

    /** Returns the membership state of an empty log. */
    public static Register founded(Configuration initialMembers) {
        return new Register(0, null, initialMembers, withAll(SlotRanges.EMPTY, initialMembers), List.of());
    }

    private static SlotRanges withAll(SlotRanges named, Configuration members) {
        SlotRanges all = named;
        for (int i = 0; i < members.size(); i++) {
            all = all.with(members.member(i), members.member(i));
        }
        return all;
    }

    /** {@return whether the current members hold every value that was chosen before they began to vote} */
    public boolean isSettled() {
        return former == null;
    }

    /**
     * Returns the configuration that votes on a slot. The slot must come after the prefix of the log from which this
     * state was computed.
     *
     * @param alpha the pipeline window, in slots
     */
    public Configuration at(long slot, int alpha) {
        return former != null && slot < version + alpha ? former : members;
    }

    /**
     * Finds a change by its id.
     *
     * @param id the id of the change
     * @return the slot in which the change was chosen; 0 if the change has not been applied or is too old to be
     *     remembered
     */
    public long slotOf(long id) {
        for (Change change : changes) {
            if (change.id() == id) {
                return change.slot();
            }
        }
        return 0;
    }

    /**
     * Checks whether a change may have dropped out of {@link #changes}.
     *
     * @param base the membership version that the change was based on
     * @return whether there have been more changes since that version than can be remembered
     */
    public boolean mayHaveForgotten(long base) {
        return changes.size() == CHANGES_MAX && changes.get(1).slot() > base;
    }

    /**
     * {@return the id of the first change that took effect, or 0 if there was none} If two clusters were mistakenly
     * bootstrapped with the same configuration, this id distinguishes them.
     */
    public long firstChange() {
        return changes.isEmpty() ? 0 : changes.get(0).id();
    }

    /**
     * Checks whether another node's log has a different history.
     *
     * @param other the other node's {@link #firstChange}
     * @return whether both nodes know a first change, and the two differ
     */
    public boolean isOtherThan(long other) {
        return firstChange() != 0 && other != 0 && firstChange() != other;
    }

    /**
     * Returns the storage id of a member.
     *
     * @param node a node id
     * @return the storage id; 0 if the node is not a member, or is an initial member whose storage id is not recorded
     *     in the log
     */
    public long storage(int node) {
        long storage = members.storage(node);
        return storage == 0 && former != null ? former.storage(node) : storage;
    }

    /**
     * Checks whether a node is a current member, or was a member before a change that is not yet settled.
     *
     * @param node a node id
     * @return whether the cluster needs the node
     */
    public boolean isMember(int node) {
        return members.contains(node) || (former != null && former.contains(node));
    }

    /**
     * Checks whether a node is the only one that the cluster needs.
     *
     * @param node a node id
     * @return whether the node is the only member. If the last change is not yet settled, the node must also have been
     *     the only member before that change
     */
    public boolean isOnly(int node) {
        return isOnly(members, node) && (former == null || isOnly(former, node));
    }

    /**
     * Checks whether a node is the only possible leader. That is the case if the node is the only member. If members
     * are added to such a cluster, the node remains the only possible leader until the change is settled. The reason is
     * that the new members can learn of the change only from this node.
     *
     * @param node a node id
     * @return whether the node has to lead even if it is unhealthy
     */
    public boolean mustLead(int node) {
        return isOnly(members, node) || (former != null && isOnly(former, node));
    }

    private static boolean isOnly(Configuration deciders, int node) {
        return deciders.size() == 1 && deciders.contains(node);
    }

    /**
     * Checks whether a node has been permanently removed.
     *
     * @param node a node id
     * @return whether the id belonged to a member and can never be used again
     */
    public boolean isRemoved(int node) {
        return !isMember(node) && named.containsAll(node, node);
    }

    /**
     * Applies the next value of the log.
     *
     * @param slot the slot of the value
     * @return the resulting membership state
     */
    public Register after(long slot, Value value) {
        if (value instanceof Value.Reconfigure change && problem(change) == null) {
            List<Change> latest = new ArrayList<>(changes);
            if (latest.size() == CHANGES_MAX) {
                latest.remove(1); // The first change is kept to distinguish histories.
            }
            latest.add(new Change(change.change(), slot));
            return new Register(slot, members, change.members(), withAll(named, change.members()), latest);
        } else if (value instanceof Value.Settled settled && settled.version() == version && former != null) {
            return new Register(version, null, members, named, changes);
        }
        return this;
    }

    /**
     * Explains why a change would have no effect if it were the next value. All nodes find the same reason in the same
     * slot.
     *
     * @return the reason, worded to complete a sentence that begins with "the change"; null if the change would take
     *     effect
     */
    public @Nullable String problem(Value.Reconfigure change) {
        if (slotOf(change.change()) != 0) {
            return "already took effect in slot " + slotOf(change.change());
        } else if (change.base() != version) {
            return "is based on membership version " + change.base() + ", but the membership has since changed in slot "
                    + version;
        } else if (former != null) {
            return "arrived before the change in slot " + version + " was settled";
        }
        int all = members.size();
        for (Voter voter : change.members().voters()) {
            if (!members.contains(voter.node())) {
                all++;
                if (named.containsAll(voter.node(), voter.node())) {
                    return "includes node " + voter.node() + ", which was removed: node ids cannot be reused";
                }
            } else if (members.storage(voter.node()) != 0 && members.storage(voter.node()) != voter.storage()) {
                return "specifies a storage id for node " + voter.node()
                        + " that differs from the node's current storage id";
            }
        }
        return all <= Configuration.MEMBERS_MAX
                ? null
                : "would involve " + all + " members, counting old and new, but the maximum is "
                        + Configuration.MEMBERS_MAX;
    }
}
