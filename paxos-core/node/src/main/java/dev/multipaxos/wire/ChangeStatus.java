package dev.multipaxos.wire;

/**
 * The leader's progress on a {@link ChangeRequest}.
 *
 * @param change the request's id
 * @param node the node that the leader is waiting for; 0 if none
 * @param slots the number of slots that the awaited node still lacks; 0 if that node has not responded yet
 * @param why a human-readable reason for the wait or the rejection; may be empty
 * @param refused whether the change will never take effect
 * @param slot the slot in which the change was chosen; 0 if it has not been chosen yet
 * @param settled whether the removed members are no longer needed
 * @param governs whether the new members now form the quorums
 */
public record ChangeStatus(
        long change, int node, long slots, String why, boolean refused, long slot, boolean settled, boolean governs) {

    /** Creates the progress of a change that has not taken effect. */
    public ChangeStatus(long change, int node, long slots, String why, boolean refused) {
        this(change, node, slots, why, refused, 0, false, false);
    }
}
