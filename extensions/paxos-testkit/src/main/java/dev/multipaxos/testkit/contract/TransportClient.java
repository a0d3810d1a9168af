package dev.multipaxos.testkit.contract;

import dev.multipaxos.bytes.Bytes;
import java.io.IOException;

/**
 * A client connection that speaks the protocol of the transport under test. See {@link TransportContract#dialAsClient}.
 */
public interface TransportClient extends AutoCloseable {

    /**
     * Sends and flushes a frame.
     *
     * @throws IOException if the frame cannot be sent, for example because the connection is closed
     */
    void send(Bytes frame) throws IOException;

    /**
     * Closes the connection. Further calls have no effect.
     *
     * @throws IOException if an I/O error occurs
     */
    @Override
    void close() throws IOException;
}
