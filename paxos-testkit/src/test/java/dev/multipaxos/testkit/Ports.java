package dev.multipaxos.testkit;

import java.io.IOException;
import java.net.ServerSocket;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Ports for tests that bind them later, or again after a restart. They lie below those that systems hand out by
 * themselves, and each of the processes that run tests side by side has its own, so nobody takes one meanwhile.
 */
public final class Ports {

    private static final int COUNT = 3_000;
    private static final int FIRST = 12_000 + COUNT * (Integer.getInteger("fork", 0) % 6);

    /** Two builds on one machine begin at different ports. */
    private static final AtomicInteger NEXT =
            new AtomicInteger((int) (ProcessHandle.current().pid() * 500 % COUNT));

    private Ports() {}

    /** {@return ports that are free, all different} */
    public static int[] free(int count) throws IOException {
        int[] ports = IntStream.generate(() -> FIRST + NEXT.getAndIncrement() % COUNT)
                .limit(COUNT)
                .filter(Ports::isFree)
                .limit(count)
                .toArray();
        if (ports.length < count) {
            throw new IOException("of the " + COUNT + " ports from " + FIRST + " on, not " + count + " are free");
        }
        return ports;
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port)) {
            return socket.isBound();
        } catch (IOException taken) {
            return false;
        }
    }
}
