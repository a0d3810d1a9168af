package dev.multipaxos.examples.kv.demo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/** Finds free ports for processes that are about to start. */
public final class FreePorts {

    private FreePorts() {}

    /**
     * Finds ports that are free on all addresses of this machine. Each port stays bound until all ports have been
     * found, so the ports are distinct.
     *
     * @param count the number of ports
     * @return the ports; another process may take one of these ports before the caller uses it
     */
    public static List<Integer> find(int count) {
        List<ServerSocket> held = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) {
                held.add(new ServerSocket(0));
            }
            List<Integer> ports = held.stream().map(ServerSocket::getLocalPort).toList();
            for (ServerSocket socket : held) {
                socket.close();
            }
            return ports;
        } catch (IOException e) {
            throw new UncheckedIOException("no free port on this machine", e);
        }
    }
}
