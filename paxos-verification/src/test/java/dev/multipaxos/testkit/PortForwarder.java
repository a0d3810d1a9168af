package dev.multipaxos.testkit;

import dev.multipaxos.fixtures.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** A TCP proxy on the loopback interface. It plays a port-forward, a load balancer, a slow link or a black hole. */
final class PortForwarder implements AutoCloseable {
    /** The target for connections that are accepted, but never get a response. */
    static final int NOWHERE = 0;

    /** Selects the port to which the next connection is forwarded. */
    volatile IntSupplier target;

    /** The rate of each direction of each connection; 0 for no limit. */
    volatile int bytesPerSecond;

    /** The bytes that were forwarded in both directions. */
    final AtomicLong bytes = new AtomicLong();

    private final ServerSocket server;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

    PortForwarder(IntSupplier target) throws IOException {
        this.target = target;
        this.server = new ServerSocket(Ports.free(1)[0], 50, InetAddress.getLoopbackAddress());
        run(this::accept);
    }

    String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    boolean isIdle() {
        return sockets.isEmpty();
    }

    private static void run(Runnable task) {
        Thread thread = new Thread(task, "port-forwarder");
        thread.setDaemon(true);
        thread.start();
    }

    private void accept() {
        while (!server.isClosed()) {
            Socket client = null;
            try {
                client = server.accept();
                sockets.add(client);
                if (server.isClosed()) { // A blocked accept may still return a connection after the close.
                    close(client);
                } else {
                    forward(client, target.getAsInt());
                }
            } catch (IOException e) {
                close(client);
            }
        }
    }

    private void forward(Socket client, int port) throws IOException {
        if (port != NOWHERE) {
            Socket member = new Socket(InetAddress.getLoopbackAddress(), port);
            sockets.add(member);
            run(() -> copy(client, member));
            run(() -> copy(member, client));
        }
    }

    private void copy(Socket from, Socket to) {
        byte[] buffer = new byte[4_096];
        try {
            to.setTcpNoDelay(true);
            for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
                int rate = bytesPerSecond;
                if (rate > 0) {
                    TimeUnit.MICROSECONDS.sleep(1_000_000L * count / rate);
                }
                bytes.addAndGet(count);
                to.getOutputStream().write(buffer, 0, count);
            }
        } catch (IOException | InterruptedException e) {
            // The connection has ended.
        }
        close(from);
        close(to);
    }

    private void close(@Nullable Socket socket) {
        if (socket != null && sockets.remove(socket)) {
            try {
                socket.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Override
    public void close() {
        try {
            server.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        sockets.forEach(this::close);
    }
}
