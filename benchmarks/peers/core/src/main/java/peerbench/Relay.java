package peerbench;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A TCP proxy that simulates network delay between members. It listens on several ports and forwards each connection to
 * the same port number at the members' address. Every byte is delayed by a fixed time, in both directions. Bandwidth is
 * not limited as long as at most {@link #UNDERWAY_BYTES} are in flight. The relay is a separate process, which exits
 * when its standard input is closed.
 *
 * <p>Arguments: the address to listen on, the members' address, the delay in microseconds, and the ports. With several
 * members' addresses, separated by commas, the relay is a load balancer that sends each connection to the next address.
 */
public final class Relay {
    private static final int UNDERWAY_BYTES = 32 << 20; // Per direction of a connection.
    private static final int CHUNK_BYTES = 256 << 10;
    private static final long STARTING_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final String[] members;
    private final AtomicInteger connections = new AtomicInteger();
    private final long delayNanos;

    private Relay(String members, long delayNanos) {
        this.members = members.split(",", 0);
        this.delayNanos = delayNanos;
    }

    public static void main(String[] args) throws IOException {
        Relay relay = new Relay(args[1], TimeUnit.MICROSECONDS.toNanos(Long.parseLong(args[2])));
        for (int i = 3; i < args.length; i++) {
            int port = Integer.parseInt(args[i]);
            ServerSocketChannel server = ServerSocketChannel.open().bind(new InetSocketAddress(args[0], port));
            begin("port " + port, () -> relay.accept(server, port));
        }
        System.out.println("@listening=true");
        while (System.in.read() >= 0) {
            // Discard the input and wait for its end.
        }
        Runtime.getRuntime().halt(0);
    }

    @FunctionalInterface
    interface Work {
        void run() throws IOException, InterruptedException;
    }

    static void begin(String name, Work work) {
        Thread thread = new Thread(
                () -> {
                    try {
                        work.run();
                    } catch (IOException | InterruptedException e) {
                        // A member has disconnected. The member at the other end finds out when the relay closes that
                        // member's connection too.
                    }
                },
                name);
        thread.setDaemon(true);
        thread.start();
    }

    private void accept(ServerSocketChannel server, int port) throws IOException {
        while (true) {
            SocketChannel near = server.accept();
            begin("connect " + port, () -> {
                try (near;
                        SocketChannel far = connect(port)) {
                    near.setOption(StandardSocketOptions.TCP_NODELAY, true);
                    far.setOption(StandardSocketOptions.TCP_NODELAY, true);
                    begin("back " + port, () -> pass(far, near));
                    pass(near, far);
                }
            });
        }
    }

    /**
     * Connects to a member, with retries. Retries are needed because the target member may still be starting, while the
     * calling member has already connected to the relay and therefore assumes that the target is up.
     */
    private SocketChannel connect(int port) throws IOException, InterruptedException {
        long first = System.nanoTime();
        while (true) {
            try {
                return SocketChannel.open(
                        new InetSocketAddress(members[connections.getAndIncrement() % members.length], port));
            } catch (IOException e) {
                if (System.nanoTime() - first > STARTING_NANOS) {
                    throw e;
                }
                Thread.sleep(20);
            }
        }
    }

    /** Bytes and the time at which to forward them. An empty chunk marks the end of the stream. */
    private record Chunk(ByteBuffer bytes, long dueNanos) {}

    /** Forwards bytes until either connection is closed, and then closes both. */
    private void pass(ByteChannel from, ByteChannel to) throws IOException, InterruptedException {
        LinkedBlockingQueue<Chunk> underway = new LinkedBlockingQueue<>();
        Semaphore room = new Semaphore(UNDERWAY_BYTES);
        begin("read", () -> read(from, underway, room));
        try (from;
                to) {
            for (Chunk next = underway.take(); next.bytes.hasRemaining(); next = underway.take()) {
                RunningLoad.waitUntil(next.dueNanos);
                int size = next.bytes.remaining();
                while (next.bytes.hasRemaining()) {
                    to.write(next.bytes);
                }
                room.release(size);
            }
        } finally {
            room.release(UNDERWAY_BYTES); // Unblock the reader thread.
        }
    }

    private void read(ByteChannel from, LinkedBlockingQueue<Chunk> underway, Semaphore room)
            throws IOException, InterruptedException {
        ByteBuffer in = ByteBuffer.allocateDirect(CHUNK_BYTES);
        try {
            while (from.read(in.clear()) >= 0) {
                long dueNanos = System.nanoTime() + delayNanos;
                room.acquire(in.flip().remaining());
                underway.add(
                        new Chunk(ByteBuffer.allocate(in.remaining()).put(in).flip(), dueNanos));
            }
        } finally {
            underway.add(new Chunk(ByteBuffer.allocate(0), System.nanoTime() + delayNanos));
        }
    }
}
