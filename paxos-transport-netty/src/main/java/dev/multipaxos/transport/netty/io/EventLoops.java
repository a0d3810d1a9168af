package dev.multipaxos.transport.netty.io;

import dev.multipaxos.Limits;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.Threads;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.ServerChannelRecvByteBufAllocator;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollEventLoopGroup;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.event.Level;

/** The I/O threads and their socket implementation: Linux's epoll if it is available, and otherwise Java NIO. */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel, and the close is handled.
public final class EventLoops implements AutoCloseable {

    private static final OneLineLog LOG = OneLineLog.of(EventLoops.class);
    private static final AtomicInteger THREADS = new AtomicInteger();

    /** The architectures for which {@code netty-transport-native-epoll} has a native library. */
    private static final List<String> EPOLL_PROCESSORS = List.of("x86_64", "aarch_64", "riscv64");

    /** Java NIO's default. Left alone, the native epoll of Netty 4.2 accepts one connection per turn of the loop. */
    private static final int ACCEPTS_PER_TURN = 16;

    private final EventLoopGroup group;
    private final ChannelFactory<? extends Channel> sockets;
    private final ChannelFactory<? extends ServerChannel> listeners;
    private final LongSupplier clock;
    private final ByteBufAllocator allocator;
    private final Set<Channel> dialled = ConcurrentHashMap.newKeySet();
    private final List<Thread> started = new CopyOnWriteArrayList<>();

    /**
     * Creates the event loops without starting a thread.
     *
     * @param usesHeap whether the buffers are in the heap, because the {@link DirectMemoryLimit} is too low
     * @param logLevel the level at which to log the choice of socket implementation. This choice matters to the
     *     operator of a member, but not to the operator of a client
     */
    // Uses the event loop groups of Netty 4.1. They are deprecated in 4.2, but run the same loop as their replacement.
    @SuppressWarnings("deprecation")
    public EventLoops(int threads, boolean nativeEpoll, boolean usesHeap, String threadNames, Level logLevel) {
        String whyNio = usesHeap ? "native epoll needs more direct memory" : whyNotEpoll(nativeEpoll);
        boolean epoll = whyNio.isEmpty();
        if (epoll) {
            LOG.log(logLevel, "sockets are served by {} thread(s) with native epoll", threads);
        } else {
            LOG.log(logLevel, "sockets are served by {} thread(s) with NIO: {}", threads, whyNio);
        }
        ThreadFactory factory = task -> {
            Thread thread = new FastThreadLocalThread(task, threadNames + "-" + THREADS.incrementAndGet());
            thread.setDaemon(true);
            started.add(thread);
            return thread;
        };
        // This must stay an if statement. A conditional expression would have a type that exists only in Netty 4.2, and
        // javac 25 writes that type into the class file.
        if (epoll) {
            group = new EpollEventLoopGroup(threads, factory);
        } else {
            group = new NioEventLoopGroup(threads, factory);
        }
        clock = System::nanoTime;
        if (usesHeap) {
            sockets = HeapSocket::new;
            listeners = HeapSocket.Listener::new;
            allocator = HeapSocket.ALLOCATOR;
            return;
        }
        Class<? extends Channel> socket = epoll ? EpollSocketChannel.class : NioSocketChannel.class;
        Class<? extends ServerChannel> listener = epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
        sockets = new ReflectiveChannelFactory<>(socket);
        listeners = new ReflectiveChannelFactory<>(listener);
        allocator = LazyPoolAllocator.ofDefaultPool(task -> {
            Thread thread = new Thread(task, threadNames + "-buffer-pool");
            thread.setDaemon(true);
            started.add(thread);
            thread.start();
        });
    }

    /** Uses the given loops, outgoing sockets and clock, so that a test can control time and the network. */
    EventLoops(EventLoopGroup group, ChannelFactory<? extends Channel> sockets, LongSupplier clock) {
        this.group = group;
        this.sockets = sockets;
        this.listeners = NioServerSocketChannel::new;
        this.clock = clock;
        this.allocator = ByteBufAllocator.DEFAULT;
    }

    /**
     * {@return the time on the loops' scheduling clock, in nanoseconds from an arbitrary origin}
     */
    public long nanoTime() {
        return clock.getAsLong();
    }

    /** {@return why native epoll is not used; empty if it is used} */
    private static String whyNotEpoll(boolean wanted) {
        if (!wanted) {
            return "native epoll is switched off";
        }
        // Check the class path first. Netty would search the entire system for the library, which makes the JVM
        // warn about native access.
        if (!hasEpollLibrary()) {
            return "netty-transport-native-epoll is not on the class path or module path";
        }
        return Epoll.isAvailable()
                ? ""
                : "native epoll is not available ("
                        + Epoll.unavailabilityCause().getMessage() + ")";
    }

    private static boolean hasEpollLibrary() {
        ClassLoader loader = Epoll.class.getClassLoader();
        for (String processor : EPOLL_PROCESSORS) {
            if (loader.getResource("META-INF/native/libnetty_transport_native_epoll_" + processor + ".so") != null) {
                return true;
            }
        }
        return false;
    }

    public EventLoop next() {
        return group.next();
    }

    /** {@return the first event loop, for running other work in addition to I/O} */
    public Transport.Host host() {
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
            public void executeAfterIo(Runnable task) {
                try {
                    // Netty collects due tasks once per poll of the sockets, so a task with zero delay runs after the
                    // next poll.
                    first.schedule(task, 0, TimeUnit.NANOSECONDS);
                } catch (RejectedExecutionException e) {
                    LOG.debug("the transport is closed: {}", e.getMessage());
                }
            }

            @Override
            public Runnable repeat(Runnable task, long everyNanos) {
                Future<?> runs = first.scheduleAtFixedRate(task, everyNanos, everyNanos, TimeUnit.NANOSECONDS);
                return () -> runs.cancel(false);
            }

            @Override
            public boolean isOver() {
                return first.isTerminated();
            }
        };
    }

    @SuppressWarnings("deprecation") // Netty 4.1 has only this name for the option of the allocator.
    public ServerBootstrap server(ChannelHandler forAccepted) {
        return new ServerBootstrap()
                .group(group)
                .channelFactory(listeners)
                .option(ChannelOption.SO_REUSEADDR, true)
                // After a failover, all clients connect at once. The kernel lowers this value to its own maximum.
                .option(ChannelOption.SO_BACKLOG, Limits.SESSIONS_MAX)
                .option(
                        ChannelOption.RCVBUF_ALLOCATOR,
                        new ServerChannelRecvByteBufAllocator()
                                .respectMaybeMoreData(false)
                                .maxMessagesPerRead(ACCEPTS_PER_TURN))
                .childOption(ChannelOption.ALLOCATOR, allocator)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childHandler(forAccepted);
    }

    /**
     * Opens an outbound connection on one event loop.
     *
     * @param failed runs on that loop if the attempt fails. Its argument is a {@link ChannelException} if this process
     *     could not create the socket
     */
    public void connect(
            EventLoop loop,
            SocketAddress address,
            Duration connectDeadline,
            ChannelHandler handler,
            Consumer<Throwable> failed) {
        new Bootstrap()
                .group(loop)
                .channelFactory((ChannelFactory<Channel>) this::newSocket)
                .option(ChannelOption.ALLOCATOR, allocator)
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) connectDeadline.toMillis())
                .handler(handler)
                .connect(address)
                .addListener(done -> {
                    if (!done.isSuccess()) { // If there is no socket, Netty calls this on its global executor.
                        runOn(loop, () -> failed.accept(done.cause()));
                    }
                });
    }

    private static void runOn(EventLoop loop, Runnable task) {
        if (loop.inEventLoop()) {
            task.run();
            return;
        }
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("the transport is closed: {}", e.getMessage());
        }
    }

    private Channel newSocket() {
        Channel socket;
        try {
            socket = sockets.newChannel();
        } catch (ChannelException e) { // Netty's message names only the class of the socket.
            String remedy = FileErrors.remedy(e, "");
            Throwable root = e;
            while (root.getCause() != null) {
                root = root.getCause();
            }
            throw new ChannelException(
                    "this process cannot create a socket: " + root + (remedy.isEmpty() ? "" : ". " + remedy), e);
        }
        dialled.add(socket);
        socket.closeFuture().addListener(closed -> dialled.remove(socket));
        return socket;
    }

    /**
     * Checks that the calling thread is not one of the event loops.
     *
     * @throws IllegalStateException if the calling thread is an event loop, which would otherwise wait for its own
     *     termination
     */
    public void checkOutside() {
        group.forEach(loop -> {
            if (loop.inEventLoop()) {
                throw new IllegalStateException(
                        "close() was called by " + Thread.currentThread().getName()
                                + ", a thread that would have to wait for its own termination: call close() from"
                                + " another thread");
            }
        });
    }

    /** Closes every socket and waits until every thread has ended. */
    @Override
    public void close() {
        // A loop of Netty 4.2 closes no socket if its shutdown begins while it runs tasks.
        for (EventExecutor loop : group) {
            if (!loop.isShuttingDown()) {
                loop.execute(this::closeOwnSockets);
            }
        }
        group.shutdownGracefully(0, 5, TimeUnit.SECONDS);
        group.terminationFuture().awaitUninterruptibly();
        started.forEach(Threads::join); // The threads of a terminated group may still be exiting.
    }

    /** Closes the outbound sockets of the calling loop, without waiting for TLS to say goodbye. */
    private void closeOwnSockets() {
        for (Channel socket : dialled) {
            if (socket.isRegistered() && socket.eventLoop().inEventLoop()) {
                socket.unsafe().close(socket.voidPromise());
            }
        }
    }

    /** {@return whether an executor terminates in time} An interrupt does not end the wait, and is preserved. */
    public static boolean awaitTermination(ExecutorService executor, long timeoutSeconds) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(timeoutSeconds);
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return executor.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
