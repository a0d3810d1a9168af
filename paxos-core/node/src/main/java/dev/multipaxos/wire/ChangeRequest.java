package dev.multipaxos.wire;

import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A request for a membership change. The change applies to the membership that is current when the leader processes the
 * request.
 *
 * @param change the id that identifies the request
 * @param base the membership version when this change was first requested
 * @param removed the members to remove
 * @param added the nodes to add
 * @param phase1 the new phase-1 quorum size; 0 for a majority
 * @param phase2 the new phase-2 quorum size; 0 for a majority
 * @param withdrawn whether the request is cancelled; cancelling has no effect if the change is already in the log
 * @param zones whether the new quorums count zones instead of members; null to keep the current setting
 * @param automatic whether a node has made the request in order to add itself and no other node. The leader then also
 *     removes any member that has the same address as that node
 */
public record ChangeRequest(
        long change,
        long base,
        Set<Integer> removed,
        Set<Integer> added,
        int phase1,
        int phase2,
        boolean withdrawn,
        @Nullable Boolean zones,
        boolean automatic) {
    /** Copies the sets into immutable, sorted sets. */
    public ChangeRequest {
        removed = Collections.unmodifiableSet(new TreeSet<>(removed));
        added = Collections.unmodifiableSet(new TreeSet<>(added));
    }

    /** Creates the request of an application or an operator. */
    public ChangeRequest(
            long change,
            long base,
            Set<Integer> removed,
            Set<Integer> added,
            int phase1,
            int phase2,
            boolean withdrawn,
            @Nullable Boolean zones) {
        this(change, base, removed, added, phase1, phase2, withdrawn, zones, false);
    }

    /** {@return the same request, marked as withdrawn} */
    public ChangeRequest asWithdrawn() {
        return new ChangeRequest(change, base, removed, added, phase1, phase2, true, zones, automatic);
    }
}
