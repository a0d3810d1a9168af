package peerbench;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Plain sockets that complete a handshake and then only send pings. They live until the process exits. Thread-safe. */
final class IdleConnections {
    private static final int HANDSHAKE_MILLIS = 2_000;
    private static final int PING_SECONDS = 5;

    private final Handshake handshake;
    private final Queue<SocketChannel> admitted = new ConcurrentLinkedQueue<>();

    @SuppressWarnings("FutureReturnValueIgnored") // The task runs until the process exits.
    IdleConnections(Handshake handshake) {
        this.handshake = handshake;
        Executors.newSingleThreadScheduledExecutor()
                .scheduleAtFixedRate(this::ping, PING_SECONDS, PING_SECONDS, TimeUnit.SECONDS);
    }

    /** Opens connections one after another, and returns how many it has tried within the time limit. */
    int open(InetSocketAddress server, int count, double limitSeconds) throws IOException {
        long began = System.nanoTime();
        int tried = 0;
        for (; tried < count && LinkLoad.secondsSince(began) < limitSeconds; tried++) {
            SocketChannel channel = SocketChannel.open();
            if (isAdmitted(channel, server)) {
                channel.configureBlocking(false);
                admitted.add(channel);
            } else {
                channel.close();
            }
        }
        return tried;
    }

    private boolean isAdmitted(SocketChannel channel, InetSocketAddress server) {
        try {
            channel.socket().connect(server, HANDSHAKE_MILLIS);
            channel.socket().setSoTimeout(HANDSHAKE_MILLIS);
            channel.write(ByteBuffer.wrap(handshake.hello()));
            return handshake.readAdmission(new DataInputStream(channel.socket().getInputStream()));
        } catch (IOException refused) {
            return false;
        }
    }

    private void ping() {
        byte[] ping = handshake.ping();
        admitted.removeIf(channel -> !trySend(channel, ping));
    }

    private static boolean trySend(SocketChannel channel, byte[] bytes) {
        try {
            channel.write(ByteBuffer.wrap(bytes));
            return true;
        } catch (IOException closed) {
            return false;
        }
    }

    /** Returns the number of admitted connections that the server has not closed. */
    int countOpen() {
        ByteBuffer discarded = ByteBuffer.allocate(4096);
        admitted.removeIf(channel -> isClosed(channel, discarded));
        return admitted.size();
    }

    private static boolean isClosed(SocketChannel channel, ByteBuffer discarded) {
        try {
            int bytes;
            do {
                bytes = channel.read(discarded.clear());
            } while (bytes > 0);
            return bytes < 0;
        } catch (IOException reset) {
            return true;
        }
    }
}
