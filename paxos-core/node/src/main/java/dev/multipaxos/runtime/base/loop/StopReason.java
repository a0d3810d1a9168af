package dev.multipaxos.runtime.base.loop;

import dev.multipaxos.PaxosException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The reason why a node has stopped.
 *
 * @param cause the failure that stopped the node; null if the node was closed
 */
public record StopReason(int node, @Nullable Throwable cause) {

    /**
     * Creates the exception with which a call fails.
     *
     * @param left whether the call's command had already been sent towards the log
     */
    public PaxosException.NodeStopped exception(boolean left) {
        String outcome = left ? "the command had been sent and may be executed" : "nothing was executed for this call";
        String message = cause == null
                ? "node " + node + " is closed; " + outcome
                : "node " + node + " has stopped: " + reason() + "; " + outcome
                        + "; use another member, and fix the cause before you restart this node";
        return new PaxosException.NodeStopped(message, cause, left);
    }

    private String reason() {
        return cause == null ? "it was closed" : Objects.requireNonNullElse(cause.getMessage(), cause.toString());
    }
}
