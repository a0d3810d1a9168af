package peerbench;

import java.io.DataInputStream;
import java.io.IOException;

/** The part of a system's wire protocol that {@link IdleConnections} needs to open a connection and keep it open. */
public interface Handshake {
    /** Returns the bytes that a client sends first. */
    byte[] hello();

    /** Reads the start of the server's response, and returns whether the server has admitted the connection. */
    boolean readAdmission(DataInputStream in) throws IOException;

    /** Returns the bytes that an idle client sends every five seconds, which may be none. */
    byte[] ping();
}
