package dev.multipaxos.transport.netty.io;

import java.io.IOException;

/** A protocol violation that closes the connection. The message states which rule was violated. */
public final class FrameException extends IOException {
    private static final long serialVersionUID = 1;

    private final boolean sendToPeer;

    public FrameException(String message) {
        this(message, false);
    }

    /**
     * Creates the exception.
     *
     * @param message what the remote side did, such as "sent a second hello"; the log line puts the remote side's name
     *     before this text
     * @param sendToPeer whether to send the message to the remote side even if that side has not passed the handshake
     */
    FrameException(String message, boolean sendToPeer) {
        super(message);
        this.sendToPeer = sendToPeer;
    }

    /** {@return whether to send the message to the remote side even if that side has not passed the handshake} */
    public boolean isSentToPeer() {
        return sendToPeer;
    }
}
