package dev.multipaxos.wire;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Thrown when bytes are not a valid frame or record. The message describes the problem. */
public class WireException extends IOException {
    private static final long serialVersionUID = 1;

    /**
     * Creates an exception for invalid bytes.
     *
     * @param message a description of the problem
     * @param cause the parser's exception, or null
     */
    public WireException(String message, @Nullable Throwable cause) {
        super(PeerText.oneLine(message), cause);
    }
}
