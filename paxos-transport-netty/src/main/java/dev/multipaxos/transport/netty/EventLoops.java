package dev.multipaxos.transport.netty;

import dev.multipaxos.spi.Transport;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollEventLoopGroup;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** The threads that serve sockets, and which kind of socket they serve: Linux's epoll if it is there, else Java's NIO. */
@SuppressWarnings("FutureReturnValueIgnored") // what fails closes the channel, and that is heard
final class EventLoops implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EventLoops.class);
    private static final AtomicInteger THREADS = new AtomicInteger();

    /** Where {@code netty-transport-native-epoll} has them, one for each processor. */
    private static final List<String> EPOLL_LIBRARIES = Stream.of("x86_64", "aarch_64", "riscv64")
            .map(processor -> "META-INF/native/libnetty_transport_native_epoll_" + processor + ".so")
            .toList();

    private final boolean epoll;
    private final EventLoopGroup group;
    private final ChannelFactory<? extends Channel> sockets;
    private final LongSupplier clock;
    private final List<Thread> started = new CopyOnWriteArrayList<>();

    /**
     * Starts no thread yet.
     *
     * @param news at which level it says what kind of socket it serves: a member's operator wants to know, a client's does not
     */
    // Takes the groups that Netty 4.1 has. In 4.2 they are deprecated, and run the same loop as what is there instead.
    @SuppressWarnings("deprecation")
    EventLoops(int threads, boolean nativeEpoll, String threadNames, Level news) {
        String whyNio = whyNotEpoll(nativeEpoll);
        epoll = whyNio.isEmpty();
        if (epoll) {
            LOG.atLevel(news).log("sockets are served by {} thread(s) with native epoll", threads);
        } else {
            LOG.atLevel(news).log("sockets are served by {} thread(s) with NIO: {}", threads, whyNio);
        }
        ThreadFactory factory = task -> {
            Thread thread = new FastThreadLocalThread(task, threadNames + "-" + THREADS.incrementAndGet());
            thread.setDaemon(true);
            started.add(thread);
            return thread;
        };
        // A conditional expression would have a type that only Netty 4.2 knows, and javac 25 writes that into the
        // class.
        if (epoll) {
            group = new EpollEventLoopGroup(threads, factory);
        } else {
            group = new NioEventLoopGroup(threads, factory);
        }
        Class<? extends Channel> type = epoll ? EpollSocketChannel.class : NioSocketChannel.class;
        sockets = new ReflectiveChannelFactory<>(type);
        clock = System::nanoTime;
    }

    /** Uses the given loops, outgoing sockets and clock, so that a test can control time and the network. */
    EventLoops(EventLoopGroup group, ChannelFactory<? extends Channel> sockets, LongSupplier clock) {
        this.epoll = false;
        this.group = group;
        this.sockets = sockets;
        this.clock = clock;
    }

    /** {@return the time by which these loops schedule tasks, in nanoseconds from an arbitrary origin} */
    long nanoTime() {
        return clock.getAsLong();
    }

    /** {@return empty if there is native epoll} */
    private static String whyNotEpoll(boolean wanted) {
        if (!wanted) {
            return "native epoll is switched off";
        }
        // Netty would look for the library all over the system, and Java 24 and later warn of that
        ClassLoader loader = Epoll.class.getClassLoader();
        if (EPOLL_LIBRARIES.stream().allMatch(library -> loader.getResource(library) == null)) {
            return "there is no netty-transport-native-epoll on the path";
        }
        return Epoll.isAvailable()
                ? ""
                : "native epoll is not available ("
                        + Epoll.unavailabilityCause().getMessage() + ")";
    }

    EventLoop next() {
        return group.next();
    }

    /** {@return the first of the threads, for other work beside} */
    Transport.Host host() {
        EventExecutor first = group.iterator().next();
        return new Transport.Host() {
            @Override
            public void execute(Runnable task) {
                try {
                    first.execute(task);
                } catch (RejectedExecutionException e) {
                    LOG.debug("the transport is closed: {}", e.getMessage());
                }
            }

            @Override
            public Runnable repeat(Runnable task, long everyNanos) {
                Future<?> runs = first.scheduleAtFixedRate(task, 0, everyNanos, TimeUnit.NANOSECONDS);
                return () -> runs.cancel(false);
            }

            @Override
            public boolean isOver() {
                return first.isTerminated();
            }
        };
    }

    ServerBootstrap server(Accepted forAccepted) {
        Class<? extends ServerChannel> type = epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
        return new ServerBootstrap()
                .group(group)
                .channel(type)
                .option(ChannelOption.SO_REUSEADDR, true)
                .option(ChannelOption.SO_BACKLOG, 1_024)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childHandler(forAccepted);
    }

    /** {@return what dials from one event loop} */
    Bootstrap client(EventLoop loop, Duration connectDeadline, ChannelHandler handler) {
        return new Bootstrap()
                .group(loop)
                .channelFactory(sockets)
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) connectDeadline.toMillis())
                .handler(handler);
    }

    /**
     * Fails if the calling thread is one of these.
     *
     * @throws IllegalStateException if it is: it would wait for its own end
     */
    void checkOutside() {
        group.forEach(loop -> {
            if (loop.inEventLoop()) {
                throw new IllegalStateException(
                        "close() was called by " + Thread.currentThread().getName()
                                + ", which it would have to wait for: call it from another thread");
            }
        });
    }

    /** Closes every socket and waits until every thread has ended. */
    @Override
    public void close() {
        group.shutdownGracefully(0, 5, TimeUnit.SECONDS);
        group.terminationFuture().awaitUninterruptibly();
        started.forEach(EventLoops::join); // a terminated group's threads may still be on their way out
    }

    /** Waits for the end of a thread that is about to end; an interrupt is kept for later. */
    static void join(Thread ending) {
        boolean interrupted = false;
        while (ending.isAlive()) {
            try {
                ending.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
