package dev.multipaxos.runtime.state.store;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.StateMachine;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Describes what a rebuilding replica has lost, for logs, errors and health. Each result follows "has lost". */
public final class LostData {

    private LostData() {}

    /** {@return the loss of a replica whose state machine has executed the log up to a slot} */
    public static String of(@Nullable StateMachine<?, ?> machine, long executedSlot) {
        return of(
                machine instanceof DurableStateMachine<?, ?> durable
                        ? Objects.toString(durable.storeDirectory(), "")
                        : null,
                executedSlot);
    }

    /**
     * {@return the loss of a replica that has executed the log up to a slot}
     *
     * @param storeDirectory the directory of the store; empty if it is unknown, and null if there is no store
     */
    public static String of(@Nullable String storeDirectory, long executedSlot) {
        if (storeDirectory == null) {
            return "a part of its log or its snapshot";
        }
        String store = storeDirectory.isEmpty() ? "its store" : "the store in " + storeDirectory;
        return executedSlot == 0 ? "the data of " + store : "a part of its log, or the latest data of " + store;
    }
}
