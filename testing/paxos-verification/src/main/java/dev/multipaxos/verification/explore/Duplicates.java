package dev.multipaxos.verification.explore;

import dev.multipaxos.core.ReplicaState;
import java.util.regex.Pattern;

/** The rule that a duplicate of a message leaves a replica's state unchanged, with its only exception. */
final class Duplicates {

    /** The parts of a state are opaque outside the core, so the timeout of a fetch is found in their text. */
    private static final Pattern FETCH_TIMEOUT = Pattern.compile("(requestedFrom=\\d+), timeoutTicks=\\d+");

    private Duplicates() {}

    /**
     * {@return whether the states differ at most in the timeout of a fetch} A duplicate response doubles that timeout.
     * It only decides when a request is repeated, which the explorer allows at any time.
     */
    static boolean hasNoEffect(ReplicaState before, ReplicaState after) {
        return before.equals(after)
                || (before.durable().equals(after.durable())
                        && withoutFetchTimeouts(before).equals(withoutFetchTimeouts(after)));
    }

    private static String withoutFetchTimeouts(ReplicaState state) {
        return FETCH_TIMEOUT.matcher(state.memory().toString()).replaceAll("$1");
    }
}
