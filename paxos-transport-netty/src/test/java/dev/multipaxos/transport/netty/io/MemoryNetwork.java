package dev.multipaxos.transport.netty.io;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.transport.netty.ManualLoop;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A simulated network without real sockets, threads or time. The transport's real connection classes run on this
 * network.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The exception of a failed task propagates to the test.
public final class MemoryNetwork implements AutoCloseable {

    private static final long LATENCY_MICROS = 100;

    public final ManualLoop loop = new ManualLoop();
    public final EventLoops loops = new EventLoops(loop, () -> socket(null), loop::nanoTime);

    /** This allocator counts the bytes that have not been released, so Netty's slow leak detector is not needed. */
    final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false, true);

    /** The sockets that are open. */
    public final Set<MemorySocket> sockets = new LinkedHashSet<>();

    /** The listeners by port. Other ports refuse connections. */
    public final Map<Integer, Function<MemorySocket, MemorySocket.Remote>> listeners = new HashMap<>();

    /** The ports to which an attempt to connect times out. */
    public IntPredicate dropsPacketsOf = port -> false;

    /** The time of each connection attempt. */
    public final List<Duration> attempts = new ArrayList<>();

    public static HostPort address(int port) {
        return new HostPort("127.0.0.1", port);
    }

    /**
     * Checks the intervals between consecutive times. The first {@code skipped} intervals are ignored, because the
     * backoff is still growing during them.
     */
    public static void assertIntervals(List<Duration> times, int skipped, Duration min, Duration max) {
        assertThat(times.size()).as("attempts").isGreaterThan(skipped + 1);
        for (int i = skipped + 1; i < times.size(); i++) {
            assertThat(times.get(i).minus(times.get(i - 1)))
                    .as("the interval before attempt %d", i)
                    .isBetween(min, max);
        }
    }

    public MemorySocket socket(MemorySocket.@Nullable Remote remote) {
        MemorySocket socket = new MemorySocket(this, remote);
        sockets.add(socket);
        return socket;
    }

    MemorySocket.@Nullable Remote connect(int port, MemorySocket socket) {
        attempts.add(loop.elapsed());
        var listener = listeners.get(port);
        return listener == null ? null : listener.apply(socket);
    }

    void afterLatency(Runnable event) {
        loop.schedule(event, LATENCY_MICROS, TimeUnit.MICROSECONDS);
    }

    public void resetAll() {
        sockets.forEach(MemorySocket::reset);
    }

    /** Checks that the code under test has leaked no socket and no buffer. That code must already be closed. */
    @Override
    public void close() {
        loop.runFor(Duration.ofSeconds(10));
        loop.shutdownGracefully();
        assertThat(sockets).as("open sockets").isEmpty();
        assertThat(allocator.metric().usedDirectMemory() + allocator.metric().usedHeapMemory())
                .as("bytes in buffers that were not released")
                .isZero();
    }
}
