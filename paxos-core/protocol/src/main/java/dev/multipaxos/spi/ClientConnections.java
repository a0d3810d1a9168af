package dev.multipaxos.spi;

/**
 * The use of a transport's limit on client connections, as {@link Transport#clientConnections} reports it.
 *
 * @param open the number of connections that count against the limit
 * @param limit the number of connections at which the transport refuses further clients; 0 if it reports no limit or
 *     serves no clients
 */
public record ClientConnections(int open, int limit) {

    /** The status of a transport that reports nothing about its clients. */
    public static final ClientConnections NONE = new ClientConnections(0, 0);
}
