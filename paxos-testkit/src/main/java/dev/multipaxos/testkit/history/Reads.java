package dev.multipaxos.testkit.history;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the commands that appear to be reads, because a {@link Search} has never seen them change a state. A read
 * whose result matches can be placed in the order immediately, with no need to try alternatives. The search relies on
 * this before it is proven. If it finds no order, it must therefore verify that these commands leave every visited
 * state unchanged.
 */
final class Reads<C> {

    /**
     * A command is worth verifying only if it makes up at least 1 / {@code COMMANDS_MAX} of the operations. At most
     * this number of commands can therefore qualify.
     */
    private static final int COMMANDS_MAX = 10;

    private final Set<C> reads = new HashSet<>();
    private final Set<C> reliedOn = new HashSet<>();
    private boolean wasWrong;

    <R extends @Nullable Object> Reads(List<Operation<C, R>> operations) {
        Map<C, Integer> counts = new HashMap<>();
        operations.forEach(operation -> counts.merge(operation.command(), 1, Integer::sum));
        counts.forEach((command, count) -> {
            if (count * COMMANDS_MAX >= operations.size()) {
                reads.add(command);
            }
        });
    }

    /** {@return whether to treat the command as a read} */
    boolean relyOn(C command) {
        boolean isRead = reads.contains(command);
        if (isRead) {
            reliedOn.add(command);
        }
        return isRead;
    }

    void changes(C command) {
        reads.remove(command);
        wasWrong |= reliedOn.contains(command);
    }

    Set<C> reliedOn() {
        return Set.copyOf(reliedOn);
    }

    /**
     * Returns whether the search relied on a wrong assumption. Resets the tracking, because the search then restarts.
     */
    boolean wereWrong() {
        boolean were = wasWrong;
        wasWrong = false;
        reliedOn.clear();
        return were;
    }
}
