package dev.multipaxos.testkit.sim;

import java.util.Locale;

/** The checks of {@link Assurances}. Each one applies only in some situations, so {@link Coverage} counts them. */
enum HealthCheck {
    /** Not a check: the runs with a frozen phase, to which the other counts relate. */
    FROZEN_PHASES,
    PASSING_PROBLEMS,
    READY,
    FALSE_UNREADY,
    SAFE_TO_STOP,
    TOLERANCE,
    HEALED_HEALTH,
    FALSE_UNSAFE;

    /** {@return the name with which a failure of the check begins} */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
