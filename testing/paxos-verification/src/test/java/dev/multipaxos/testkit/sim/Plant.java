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

    /** {@return whether the bug is in the protocol core, which is the package {@code dev.multipaxos.core}} */
    default boolean isInCore() {
        return false;
    }

    /** {@return whether a dedicated test, which ignores the seed, catches the bug in place of the simulation} */
    default boolean hasOwnTest() {
        return false;
    }

    /**
     * {@return the violation that a seed causes in the unmodified library, or null if there is none} A dedicated test
     * is not run here, because {@link PlantedBugsTest} checks that it passes without the bug.
     */
    default @Nullable String violationWithoutBug(long seed, long events) {
        return hasOwnTest() ? null : new SeedRun(events).apply(seed);
    }

    /**
     * Prepares to run seeds with this bug.
     *
     * @param events the number of events in each run before the faults are healed
     * @return a function that runs a seed and returns the violation, or null if there is none
     */
    LongFunction<@Nullable String> plant(long events);
}
