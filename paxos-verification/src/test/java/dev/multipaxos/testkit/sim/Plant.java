package dev.multipaxos.testkit.sim;

import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** A bug that is planted on purpose, to check that the simulation detects it. */
interface Plant {

    /** {@return the name of the bug, in upper case} */
    String name();

    /** {@return a clause that describes the faulty behaviour} */
    String breaks();

    /**
     * {@return the reason why the simulation cannot detect the bug yet, or an empty string if the bug must be detected}
     */
    default String pending() {
        return "";
    }

    /**
     * Prepares to run seeds with this bug.
     *
     * @param events the number of events in each run before the faults are healed
     * @return a function that runs a seed and returns the violation, or null if there is none
     */
    LongFunction<@Nullable String> plant(long events);
}
