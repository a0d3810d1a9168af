package dev.multipaxos.operator;

import java.time.Instant;

/**
 * Describes the outcome for one group when a {@link Restoration} restores a cluster of hosts.
 *
 * @param name the group's name
 * @param type the name of the group's type
 * @param state how much of the group is restored
 * @param slot the last slot that is restored; 0 if the group is restored as an empty group, or is lost
 * @param time the log time of the last restored command; the epoch if there is none
 * @param remark a human-readable description of what may be missing; empty if the group is complete
 */
public record RestoredGroup(String name, String type, State state, long slot, Instant time, String remark) {

    /** How much of a group is restored. */
    public enum State {
        /** The group has every command that was acknowledged before the point that is restored. */
        COMPLETE,
        /** The group may lack its latest commands, because no quorum confirmed where its log ends. */
        UNCONFIRMED,
        /** The requested point cannot be reached. The restore fails unless incomplete restores are allowed. */
        INCOMPLETE,
        /**
         * There is no data. The restore fails unless incomplete restores are allowed, in which case the new cluster
         * does not have the group.
         */
        LOST
    }
}
