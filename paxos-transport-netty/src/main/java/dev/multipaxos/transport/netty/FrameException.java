package dev.multipaxos.transport.netty;

import java.io.IOException;

/** A protocol violation that closes the connection. The message names the violated rule. */
final class FrameException extends IOException {
    private static final long serialVersionUID = 1;

    private final boolean told;

    FrameException(String message) {
        this(message, false);
    }

    /**
     * Creates the exception.
     *
     * @param message the violation, worded to follow the name of the remote side
     * @param told whether to send the message to the remote side even if it was not admitted
     */
    FrameException(String message, boolean told) {
        super(message);
        this.told = told;
    }

    /** {@return whether to send the message to the remote side even if it was not admitted} */
    boolean isTold() {
        return told;
    }
}
