package dev.multipaxos;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a group is on one host. Later versions may tell more.
 *
 * @param name its name
 * @param type the name of its type
 * @param state what it does here
 * @param hosts where it runs once no move is under way, ascending
 * @param moving whether one is
 * @param leader the host that leads it; 0 if none is known here
 * @param leaderless for how long it has run here without knowing one; zero if it knows one
 * @param chosenUpTo the end of the chosen prefix here
 * @param behindSlots how many slots are known to be chosen, and not executed here
 * @param slotsPerSecond how many slots were chosen in the last second
 * @param executing for how long its state machine has been at work without a break; zero if it is not
 * @param failure what has stopped it; null if nothing has failed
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
        @Nullable Throwable failure) {

    /** What a group does on a host. */
    public enum State {
        /** It waits for its turn to come here, or executes its log. Calls wait. */
        OPENING,
        /** It has had something to do a moment ago. */
        AWAKE,
        /** It gets no ticks and sends nothing, until a call, a message or a timer wakes it. */
        RESTING,
        /** It has failed or is leaving, or the host has stopped. */
        STOPPED
    }
}
