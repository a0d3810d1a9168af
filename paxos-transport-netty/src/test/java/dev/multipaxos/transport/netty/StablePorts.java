package dev.multipaxos.transport.netty;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;

/**
 * Provides ports for servers that a test stops and restarts. The ports are below the ephemeral range, so the operating
 * system does not assign them to another socket while the server is down. The test-fixtures module has a similar class
 * for higher ports, but that class cannot be used here, because its module depends on this one.
 */
final class StablePorts {

    private static final int LOWEST = 10_000;
    private static final int END = 12_000;
    private static final int BLOCK = 100;

    /** Listens on the first port of this JVM's block until the JVM exits, so that other JVMs choose another block. */
    private static final ServerSocket RESERVATION = reserveBlock();

    private static int turn;

    private StablePorts() {}

    /** {@return the next free port of this JVM's block} */
    static synchronized int next() throws IOException {
        for (int i = 1; i < BLOCK; i++) {
            try (ServerSocket probe = listen(RESERVATION.getLocalPort() + 1 + turn++ % (BLOCK - 1))) {
                return probe.getLocalPort();
            } catch (IOException taken) {
                // Try the next port.
            }
        }
        throw new IOException("no test port in the block at " + RESERVATION.getLocalPort() + " is free");
    }

    private static ServerSocket reserveBlock() {
        for (int port = LOWEST; ; port += BLOCK) {
            try {
                return listen(port);
            } catch (IOException taken) {
                if (port + BLOCK == END) {
                    throw new UncheckedIOException("all blocks of test ports are in use", taken);
                }
            }
        }
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }
}
