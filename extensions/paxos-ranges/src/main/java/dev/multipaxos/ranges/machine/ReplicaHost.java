package dev.multipaxos.ranges.machine;

import dev.multipaxos.GroupStatus;
import java.util.List;
import java.util.Optional;

/**
 * The services that a replica of a range needs from its host. No method blocks, and no command's result depends on what
 * a method returns.
 */
@FunctionalInterface
public interface ReplicaHost {

    /** {@return the status of the range's group on this host} */
    Optional<GroupStatus> status();

    /** {@return the hosts of the cluster that this host cannot reach} */
    default List<Integer> unreachable() {
        return List.of();
    }

    /**
     * Proposes a command that advances the range's clock, for a reader that may not propose.
     *
     * @param source the group whose clock the range should reach; the reader chooses it, so it may not exist
     */
    default void advanceClock(int source) {}

    /** Reports the size of the range after it has changed by some kilobytes. */
    default void onResized(long bytes, long overwrittenBytes) {}

    /** {@return the size of overwritten versions that this replica can afford to keep for a backup} */
    default long pinBytes() {
        return Versions.HIDDEN_BYTES_MAX;
    }
}
