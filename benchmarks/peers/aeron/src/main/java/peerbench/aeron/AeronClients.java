package peerbench.aeron;

import io.aeron.Aeron;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.ManyToOneConcurrentArrayQueue;
import org.agrona.concurrent.UnsafeBuffer;
import peerbench.Client;
import peerbench.Env;

/**
 * The clients of one process. They must be polled, so they share a media driver and one thread, and live until the
 * process exits.
 */
final class AeronClients {
    private static final int ATTEMPTS = 12;

    private final Env env;
    private final Aeron aeron;
    private final List<Session> sessions = new CopyOnWriteArrayList<>();

    AeronClients(Env env) {
        this.env = env;
        MediaDriver driver = MediaDriver.launch(new MediaDriver.Context()
                .aeronDirectoryName(AeronPeer.directory("client"))
                .dirDeleteOnStart(true)
                .threadingMode(ThreadingMode.SHARED)
                .sharedIdleStrategy(AeronPeer.idle(env).get())
                .termBufferSparseFile(true)
                .errorHandler(AeronPeer.errors()));
        aeron = Aeron.connect(new Aeron.Context()
                .aeronDirectoryName(driver.aeronDirectoryName())
                .errorHandler(AeronPeer.errors()));
        Thread thread = new Thread(this::poll, "aeron-client");
        thread.setDaemon(true);
        thread.start();
    }

    Client connect() {
        for (int attempt = 1; ; attempt++) {
            try {
                Session session = new Session();
                sessions.add(session);
                return session;
            } catch (RuntimeException e) {
                if (attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private void poll() {
        IdleStrategy wait = AeronPeer.idle(env).get();
        while (true) {
            int work = 0;
            for (Session session : sessions) {
                work += session.poll();
            }
            wait.idle(work);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // Requests are never compared, and a copy would be measured.
    private record Request(byte[] command, Client.Done done) {}

    private final class Session implements Client {
        private final ManyToOneConcurrentArrayQueue<Request> queue = new ManyToOneConcurrentArrayQueue<>(1 << 14);
        private final Map<Long, Done> pending = new HashMap<>();
        private final UnsafeBuffer buffer = new UnsafeBuffer(new byte[8 + env.payload()]);
        private final AeronCluster cluster = AeronCluster.connect(new AeronCluster.Context()
                .aeron(aeron)
                .egressListener((session, time, response, offset, length, header) -> finish(response.getLong(offset)))
                .ingressChannel("aeron:udp")
                .ingressEndpoints(IntStream.range(0, Env.REPLICAS)
                        .mapToObj(id -> id + "=" + env.address(id, 0))
                        .collect(Collectors.joining(",")))
                .egressChannel("aeron:udp?endpoint=127.0.0.1:0")
                .messageTimeoutNs(TimeUnit.SECONDS.toNanos(10))
                .errorHandler(AeronPeer.errors()));
        private long nextId;
        private long keepAliveNanos = System.nanoTime();

        @Override
        public void write(byte[] command, Done done) {
            while (!queue.offer(new Request(command, done))) {
                Thread.onSpinWait();
            }
        }

        private void finish(long id) {
            Done done = pending.remove(id);
            if (done != null) {
                done.done(null);
            }
        }

        /** Receives responses and sends requests. Returns their number. */
        int poll() {
            int work = cluster.pollEgress();
            for (int sent = 0; sent < 32 && queue.peek() != null && offer(queue.peek()); sent++) {
                pending.put(nextId++, queue.poll().done());
                work++;
            }
            if (System.nanoTime() - keepAliveNanos > TimeUnit.SECONDS.toNanos(1)) {
                cluster.sendKeepAlive();
                keepAliveNanos = System.nanoTime();
            }
            return work;
        }

        private boolean offer(Request request) {
            buffer.putLong(0, nextId);
            buffer.putBytes(8, request.command());
            return cluster.offer(buffer, 0, 8 + request.command().length) > 0;
        }

        @Override
        public void close() {
            sessions.remove(this); // The cluster closes a silent session.
        }
    }
}
