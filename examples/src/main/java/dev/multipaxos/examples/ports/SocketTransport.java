package dev.multipaxos.examples.ports;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.slf4j.LoggerFactory;

/** A transport on blocking sockets. One thread owns each socket, and interrupting that thread closes the socket. */
@SuppressWarnings("NullAway.Init") // start sets the receiver
public final class SocketTransport implements Transport {
    private static final int TIMEOUT_MILLIS = 3_000; // for connecting, for a hello, and for the response to ask
    private static final int QUEUE_BYTES_MAX = 16 << 20;
    private static final byte[] END = {};

    // The key of these three maps is a node's id, which is negated for the connection that carries bulk frames.
    private final Map<Integer, Dialer> dialers = new ConcurrentHashMap<>();
    private final Map<Integer, Object> dialLocks = new ConcurrentHashMap<>();
    private final Map<Integer, Connection> outbound = new ConcurrentHashMap<>();
    private final Map<Long, Connection> clients = new ConcurrentHashMap<>();
    private final AtomicLong lastClient = new AtomicLong();
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;
    private Receiver receiver;
    private int frameBytesMax;

    private record Dialer(String address, Thread thread) {}

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    @Override
    public int start(String bind, int frameBytesMax, Receiver receiver) throws IOException {
        if (closed || !threads.isEmpty()) {
            throw new IllegalStateException("the transport was started before");
        }
        ServerSocketChannel server = ServerSocketChannel.open();
        try {
            server.bind(resolve(URI.create("//" + bind)));
        } catch (IOException | RuntimeException e) {
            server.close();
            throw new IOException("cannot listen on " + bind + ": " + e, e);
        }
        this.receiver = receiver;
        this.frameBytesMax = frameBytesMax;
        spawn(() -> {
            try (server) {
                repeat(() -> {
                    SocketChannel channel = server.accept();
                    spawn(() -> serve(channel));
                });
            }
        });
        return server.socket().getLocalPort();
    }

    /** Reads a connection's kind and hello. Responds with a refusal, which is empty if there is none, and a hello. */
    private void serve(SocketChannel channel) throws IOException {
        try (Connection connection = new Connection(channel)) {
            boolean isBulk = connection.read(TIMEOUT_MILLIS).toUtf8().equals("bulk");
            Verdict verdict = receiver.onHello(0, "" + channel.getRemoteAddress(), connection.read(TIMEOUT_MILLIS));
            if (verdict.refusal() != null) {
                connection.sendNow(Bytes.utf8("refused: " + verdict.refusal()), verdict.answer());
                connection.read(TIMEOUT_MILLIS); // The other side closes the connection when it has the refusal.
                return;
            }
            connection.sendNow(Bytes.EMPTY, receiver.hello(0));
            if (verdict.node() == 0) {
                long id = lastClient.incrementAndGet();
                clients.put(id, connection);
                receiveAll(() -> receiver.onClient(id, connection.read(0)));
                clients.remove(id);
                receiver.onClientClosed(id);
            } else if (isBulk) {
                receiveAll(() -> receiver.onBulk(verdict.node(), connection.read(0)));
            } else {
                receiveAll(() -> receiver.onPeer(verdict.node(), connection.read(0)));
            }
        }
    }

    private void receiveAll(Task receiveOne) {
        while (attempt(receiveOne)) {
            receiver.onBurstEnd(); // This call wakes the node.
        }
    }

    @Override
    public synchronized void connect(int node, String address) {
        Dialer dialer = dialers.get(node);
        if (dialer == null || !dialer.address().equals(address)) {
            disconnect(node);
            dialers.put(node, new Dialer(address, spawn(() -> repeat(() -> dial(node, address)))));
        }
    }

    @Override
    public synchronized void disconnect(int node) {
        for (int key : new int[] {node, -node}) {
            Optional.ofNullable(dialers.remove(key)).map(Dialer::thread).ifPresent(Thread::interrupt);
            outbound.remove(key);
        }
    }

    private void dial(int key, String address) throws IOException {
        int node = Math.abs(key);
        synchronized (dialLocks.computeIfAbsent(key, k -> new Object())) { // An earlier dialer must finish first.
            try (Connection connection = new Connection(SocketChannel.open())) {
                connection.channel.socket().connect(resolve(URI.create("//" + address)), TIMEOUT_MILLIS);
                connection.greet(key < 0, receiver.hello(node), hello -> receiver.onHello(node, address, hello));
                outbound.put(key, connection);
                if (key > 0) {
                    receiver.onPeerConnected(node);
                }
                attempt(() -> connection.read(0)); // No frames come back, so this call waits for the end.
                outbound.remove(key);
                if (key > 0) {
                    receiver.onPeerDisconnected(node);
                }
            }
        }
    }

    @Override
    public void ask(String address, Bytes hello, Bytes request, Answer answer) {
        URI target = URI.create("//" + address);
        if (closed || target.getPort() < 0 || request.length() > frameBytesMax) {
            throw new IllegalStateException("the transport is closed, the port is missing or the request is too large");
        }
        spawn(() -> {
            try (Connection connection = new Connection(SocketChannel.open())) {
                connection.channel.socket().connect(resolve(target), TIMEOUT_MILLIS);
                connection.greet(false, hello, response -> Verdict.client());
                connection.sendNow(request);
                answer.answered(connection.read(TIMEOUT_MILLIS));
            } catch (IOException | IllegalArgumentException e) {
                answer.failed(address + ": " + e);
            }
        });
    }

    @Override
    public boolean send(int node, Bytes head, Bytes body) {
        Connection connection = outbound.get(node);
        return connection != null && connection.offer(connection.unflushed, head, body);
    }

    @Override
    public synchronized boolean sendBulk(int node, Bytes head, Bytes body) {
        Dialer main = dialers.get(node);
        if (main != null && !dialers.containsKey(-node)) {
            dialers.put(-node, new Dialer(main.address(), spawn(() -> repeat(() -> dial(-node, main.address())))));
        }
        Connection connection = outbound.get(-node);
        return connection != null && connection.offer(connection.flushed, head, body);
    }

    @Override
    public boolean sendToClient(long id, Bytes head, Bytes body) {
        Connection connection = clients.get(id);
        boolean isQueued = connection != null && connection.offer(connection.flushed, head, body);
        if (connection != null && !isQueued) {
            connection.close();
        }
        return isQueued;
    }

    @Override
    public void closeClient(long id) {
        Optional.ofNullable(clients.remove(id)).ifPresent(connection -> connection.flushed.add(END));
    }

    @Override
    public void flush() {
        outbound.values().forEach(connection -> connection.unflushed.drainTo(connection.flushed));
    }

    @Override
    public void close() {
        closed = true;
        while (!threads.isEmpty()) {
            threads.forEach(Thread::interrupt);
            LockSupport.parkNanos(1_000_000);
            threads.removeIf(thread -> thread.getState() == Thread.State.TERMINATED);
        }
    }

    private Thread spawn(Task task) {
        Thread thread = new Thread(() -> attempt(task), "socket-transport");
        threads.removeIf(other -> other.getState() == Thread.State.TERMINATED);
        threads.add(thread);
        thread.start();
        return thread;
    }

    private void repeat(Task task) throws InterruptedException {
        while (!closed) {
            Thread.sleep(attempt(task) ? 0 : 100);
        }
    }

    private static boolean attempt(Task task) {
        try {
            task.run();
            return true;
        } catch (IOException | InterruptedException e) {
            LoggerFactory.getLogger(SocketTransport.class).debug("a connection has ended", e);
            return false;
        }
    }

    private static InetSocketAddress resolve(URI address) {
        return new InetSocketAddress(address.getHost(), address.getPort());
    }

    /** Carries frames, each after its length. The thread that creates the connection reads, and another one writes. */
    private final class Connection implements AutoCloseable {
        final SocketChannel channel;
        final BlockingQueue<byte[]> unflushed = new LinkedBlockingQueue<>();
        final BlockingQueue<byte[]> flushed = new LinkedBlockingQueue<>();
        final AtomicLong queuedBytes = new AtomicLong();

        @SuppressWarnings("ReferenceEquality") // END is a sentinel.
        Connection(SocketChannel channel) {
            this.channel = channel;
            spawn(() -> {
                try (channel) {
                    channel.socket().setTcpNoDelay(true);
                    for (byte[] frame = flushed.take(); frame != END; frame = flushed.take()) {
                        channel.socket().getOutputStream().write(frame);
                        queuedBytes.addAndGet(-frame.length);
                    }
                }
            });
        }

        boolean offer(BlockingQueue<byte[]> queue, Bytes head, Bytes body) {
            int length = head.length() + body.length();
            if (length > frameBytesMax || queuedBytes.get() > QUEUE_BYTES_MAX) {
                return false;
            }
            ByteBuffer frame = ByteBuffer.allocate(4 + length).putInt(length).put(head.toByteBuffer());
            queuedBytes.addAndGet(frame.capacity());
            return queue.add(frame.put(body.toByteBuffer()).array());
        }

        void sendNow(Bytes... frames) {
            List.of(frames).forEach(frame -> offer(flushed, Bytes.EMPTY, frame));
        }

        Bytes read(int timeoutMillis) throws IOException {
            channel.socket().setSoTimeout(timeoutMillis);
            DataInputStream in = new DataInputStream(channel.socket().getInputStream());
            int length = in.readInt();
            if (length < 0 || length > frameBytesMax) {
                throw new IOException("a frame has " + length + " bytes, but the limit is " + frameBytesMax);
            }
            byte[] frame = new byte[length]; // The receiver may retain the frame, so the array is never reused.
            in.readFully(frame);
            return Bytes.wrap(frame);
        }

        void greet(boolean isBulk, Bytes ownHello, Function<Bytes, Verdict> onHello) throws IOException {
            sendNow(Bytes.utf8(isBulk ? "bulk" : "ordinary"), ownHello);
            String refusal = read(TIMEOUT_MILLIS).toUtf8();
            Bytes hello = read(TIMEOUT_MILLIS);
            Verdict verdict = hello.length() > 0 ? onHello.apply(hello) : Verdict.refused("no hello");
            if (!refusal.isEmpty() || verdict.refusal() != null) {
                throw new IOException(refusal.isEmpty() ? verdict.refusal() : refusal);
            }
        }

        @Override
        public void close() {
            flushed.add(END);
            attempt(channel::close);
        }
    }
}
