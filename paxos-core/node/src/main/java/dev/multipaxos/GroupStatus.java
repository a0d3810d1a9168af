package dev.multipaxos;

import dev.multipaxos.util.ApplicationFailure;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of a group on one host. Later versions of the library may add components to this record.
 *
 * @param name the group's name
 * @param type the name of the group's type
 * @param state the group's state on this host
 * @param hosts the ids of the hosts that run the group, in ascending order; if the group is moving between hosts, these
 *     are the hosts after the move
 * @param moving whether the group is moving between hosts, or its number of replicas is changing
 * @param leader the host that leads the group, or 0 if this host knows no leader
 * @param leaderless how long the group has run here without a known leader; zero if a leader is known. An earlier
 *     leader counts only for as long as this host could commit through it
 * @param chosenUpTo the last slot of the chosen (committed) prefix on this host
 * @param behindSlots the number of slots that are known to be chosen but are not yet applied here
 * @param slotsPerSecond the number of slots chosen in the last second
 * @param executing how long the state machine has been busy without finishing a command; zero if it is idle
 * @param failure the error that stopped the group, or null if it has not failed
 * @param replicas the number of replicas, including witnesses; if the group is moving, the number before the move
 * @param wantedReplicas the number of replicas that the group should have. If the group has fewer, it grows as soon as
 *     more hosts can take it
 * @param term the term of the latest leader that this host has known since the replica opened, or 0. It is that
 *     leader's {@link LeaderTerm#token}, so it is the same on all hosts and grows with each election, in large steps
 */
public record GroupStatus(
        String name,
        String type,
        State state,
        List<Integer> hosts,
        boolean moving,
        int leader,
        Duration leaderless,
        long chosenUpTo,
        long behindSlots,
        long slotsPerSecond,
        Duration executing,
        @Nullable Throwable failure,
        int replicas,
        int wantedReplicas,
        long term) {

    /** {@return {@link #failure} without its cause, which may quote a command} Jackson serialises this property. */
    public @Nullable Throwable getFailure() {
        return ApplicationFailure.withoutCause(failure);
    }

    /** The state of a group on a host. */
    public enum State {
        /**
         * The group is waiting to be opened on this host, or is replaying its log. Requests to the group wait until it
         * is open.
         */
        OPENING,
        /** The group was recently active. */
        AWAKE,
        /**
         * The group is quiescent (idle). It receives no periodic clock ticks and sends no messages until a request, a
         * message or a timer wakes it.
         */
        RESTING,
        /** The group has failed or is leaving this host, or the host has stopped. */
        STOPPED
    }
}
