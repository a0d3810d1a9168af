package dev.multipaxos.testkit;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

/**
 * A TCP proxy between two local ports. It forwards data in chunks of random size. When faults are enabled, each
 * direction of each connection fails after a random number of bytes, usually in mid-frame. The proxy then resets the
 * connection, stalls, or drops the remaining data.
 */
final class FaultyRelay implements AutoCloseable {

    private enum Fault {
        CUT,
        STALL,
        LOSE
    }

    private static final int INTACT_BYTES_MAX = 200_000;
    private static final int LOST_BYTES_MAX = 20_000;
    private static final int PIECE_BYTES_MAX = 4_096;
    private static final long STALL_NANOS_MAX = 700_000_000;

    private final ServerSocket server;
    private final int target;
    private final SplittableRandom random;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private volatile boolean faultsEnabled;

    /**
     * Starts the proxy.
     *
     * @param port the port to listen on
     * @param target the port to forward to
     * @param seed selects the faults
     */
    FaultyRelay(int port, int target, long seed) throws IOException {
        this.server = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
        this.target = target;
        this.random = new SplittableRandom(seed);
        startThread("accept", this::accept);
    }

    String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    /** Resets all connections and injects faults into new connections. */
    void enableFaults() {
        faultsEnabled = true;
        cut();
    }

    /** Resets all connections and stops injecting faults. */
    void heal() {
        faultsEnabled = false;
        cut();
    }

    /** Resets all connections, as if the machine had crashed. */
    void cut() {
        open.forEach(FaultyRelay::reset);
    }

    private void startThread(String name, Runnable work) {
        Thread thread = new Thread(work, "relay-" + server.getLocalPort() + "-" + name);
        thread.setDaemon(true);
        thread.start();
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                Socket near = server.accept();
                startThread("connect", () -> connect(near));
            } catch (IOException e) {
                // The server socket was closed, or the peer has already disconnected.
            }
        }
    }

    private void connect(Socket near) {
        Socket far;
        try {
            far = new Socket(InetAddress.getLoopbackAddress(), target);
        } catch (IOException e) {
            reset(near);
            return;
        }
        open.add(near);
        open.add(far);
        SplittableRandom there = split();
        SplittableRandom back = split();
        startThread("there", () -> pass(near, far, there));
        startThread("back", () -> pass(far, near, back));
    }

    private synchronized SplittableRandom split() {
        return random.split();
    }

    private void pass(Socket from, Socket to, SplittableRandom rng) {
        long intactBytes = faultsEnabled ? rng.nextInt(INTACT_BYTES_MAX) : Long.MAX_VALUE;
        Fault fault = Fault.values()[rng.nextInt(Fault.values().length)];
        byte[] piece = new byte[PIECE_BYTES_MAX];
        try {
            from.setTcpNoDelay(true);
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int n = in.read(piece, 0, size(rng)); n >= 0; n = in.read(piece, 0, size(rng))) {
                int passed = (int) Math.min(n, intactBytes);
                out.write(piece, 0, passed);
                intactBytes -= passed;
                if (passed < n && fault == Fault.STALL) {
                    LockSupport.parkNanos(rng.nextLong(STALL_NANOS_MAX));
                    out.write(piece, passed, n - passed);
                    intactBytes = rng.nextInt(INTACT_BYTES_MAX);
                } else if (passed < n) {
                    lose(in, piece, fault == Fault.LOSE ? rng.nextInt(LOST_BYTES_MAX) : 0);
                    break;
                }
            }
        } catch (IOException e) {
            // One side has disconnected. The finally block resets the other side.
        } finally {
            reset(from);
            reset(to);
            open.remove(from);
            open.remove(to);
        }
    }

    private static int size(SplittableRandom rng) {
        return 1 + rng.nextInt(PIECE_BYTES_MAX);
    }

    private static void lose(InputStream in, byte[] piece, int most) throws IOException {
        for (int lost = 0; lost < most; ) {
            int n = in.read(piece);
            if (n < 0) {
                return;
            }
            lost += n;
        }
    }

    private static void reset(Socket socket) {
        try {
            socket.setSoLinger(true, 0);
            socket.close();
        } catch (IOException e) {
            // The socket is already closed.
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        cut();
    }
}
