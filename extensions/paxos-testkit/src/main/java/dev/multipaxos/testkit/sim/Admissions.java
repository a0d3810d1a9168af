package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Records what the leaders of one group have decided in {@link dev.multipaxos.AdmittingStateMachine#admit}. A resent
 * command is admitted again, so one call may be refused once and rewritten twice. Commands have the layout of {@link
 * Load}.
 */
final class Admissions {

    private final Set<Bytes> admitted = new HashSet<>();
    private final Set<Long> refused = new HashSet<>(); // call ids
    private final Map<Long, Bytes> executed = new HashMap<>(); // by call id
    // Both flags are set if only one release of a rolling upgrade implements admit.
    private boolean someAdmit;
    private boolean someSkip;

    /** Records that a state machine that may become the leader has been created. */
    void created(boolean admits) {
        someAdmit |= admits;
        someSkip |= !admits;
    }

    boolean isUsed() {
        return someAdmit;
    }

    void admitted(Bytes command) {
        admitted.add(command);
    }

    void refused(long id) {
        refused.add(id);
    }

    /** {@return whether a leader has refused at least one attempt of a call} */
    boolean wasRefused(long id) {
        return refused.contains(id);
    }

    /** {@return whether the log may contain {@code logged} for a call whose client has sent {@code submitted}} */
    boolean allows(Bytes logged, @Nullable Bytes submitted) {
        return admitted.contains(logged) || ((someSkip || !someAdmit) && submitted != null && logged.equals(submitted));
    }

    void executed(Bytes command) {
        if (someAdmit) {
            executed.putIfAbsent(Load.id(command), command);
        }
    }

    /** {@return the command that was executed for a call; null for a query, or if no leader could have rewritten it} */
    @Nullable
    Bytes executed(long id) {
        return executed.get(id);
    }
}
