package dev.multipaxos.testkit.history;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the commands that appear to be reads. A command appears to be a read if a {@link Search} has never seen it
 * change a state. The search builds an order of the operations. If a read's recorded result matches the current state,
 * the search can add the read to that order immediately and need not try alternatives. The search takes this shortcut
 * without proof that the command is a read. If the search finds no order, it must therefore verify that these commands
 * leave every visited state unchanged.
 */
final class Reads<C> {

    /**
     * The maximum number of distinct commands that are treated as reads. Verifying a read is costly, so a command
     * qualifies only if it accounts for at least {@code 1 / COMMANDS_MAX} of the operations.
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
     * Returns whether the search treated a command as a read although the command can change a state. Resets the
     * tracking, because the search then restarts.
     */
    boolean wereWrong() {
        boolean were = wasWrong;
        wasWrong = false;
        reliedOn.clear();
        return were;
    }
}
