package peerbench;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;

/**
 * A TCP load balancer, which forwards each connection to the same port at the next member's address. The relay is a
 * separate process, which exits when its standard input is closed.
 *
 * <p>Arguments: the address to listen on, the members' addresses, separated by commas, and the port.
 */
public final class Relay {
    private static final int CHUNK_BYTES = 256 << 10;

    private Relay() {}

    public static void main(String[] args) throws IOException {
        int port = Integer.parseInt(args[2]);
        ServerSocketChannel server = ServerSocketChannel.open().bind(new InetSocketAddress(args[0], port));
        begin("accept", () -> accept(server, args[1].split(",", 0), port));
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

    private static void accept(ServerSocketChannel server, String[] members, int port) throws IOException {
        for (int count = 0; ; count++) {
            SocketChannel near = server.accept();
            InetSocketAddress member = new InetSocketAddress(members[count % members.length], port);
            begin("forth", () -> {
                try (near;
                        SocketChannel far = SocketChannel.open(member)) {
                    near.setOption(StandardSocketOptions.TCP_NODELAY, true);
                    far.setOption(StandardSocketOptions.TCP_NODELAY, true);
                    begin("back", () -> pass(far, near));
                    pass(near, far);
                }
            });
        }
    }

    /** Forwards bytes until either connection is closed, and then closes both. */
    private static void pass(ByteChannel from, ByteChannel to) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocateDirect(CHUNK_BYTES);
        try (from;
                to) {
            while (from.read(bytes.clear()) >= 0) {
                bytes.flip();
                while (bytes.hasRemaining()) {
                    to.write(bytes);
                }
            }
        }
    }
}
