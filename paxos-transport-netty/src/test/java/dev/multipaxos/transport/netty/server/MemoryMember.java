package dev.multipaxos.transport.netty.server;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.config.MemberOptions;
import dev.multipaxos.runtime.config.NodeSettings;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.runtime.node.SteppedNode;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.io.MemoryNetwork;
import dev.multipaxos.transport.netty.io.MemorySocket;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.transport.netty.io.WriteQueue;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** A real node with the transport's real connections. It has its own loop, so that a test can pause it alone. */
@SuppressWarnings("FutureReturnValueIgnored") // The exception of a failed task propagates to the test.
final class MemoryMember implements Transport, TimeSource {

    /** Counts the commands. */
    static final class Counter implements StateMachine<String, Long> {
        long count;
        int snapshotPaddingBytes;

        @Override
        public Long apply(Context at, String command) {
            return ++count;
        }

        @Override
        public Snapshot snapshot() {
            long captured = count;
            return out -> {
                new DataOutputStream(out).writeLong(captured);
                out.write(new byte[snapshotPaddingBytes]);
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count = new DataInputStream(in).readLong();
            snapshotPaddingBytes = in.readAllBytes().length;
        }
    }

    final int id;
    final MemoryNetwork network = new MemoryNetwork();
    final Counter machine = new Counter();
    final SteppedNode<String, Long> node;
    boolean isPaused;

    private final Map<Integer, Peer> peers = new TreeMap<>();
    private final Set<WriteQueue> unflushed = new LinkedHashSet<>();
    private PeerLink.@Nullable Shared shared;
    private @Nullable InboundConnections inbound;
    private int frameBytesMax;

    MemoryMember(int id, Timing timing) throws Exception {
        this.id = id;
        MemberOptions options = new MemberOptions();
        options.id = id;
        options.membership = Membership.of("1=127.0.0.1:1", "2=127.0.0.1:2", "3=127.0.0.1:3");
        options.bind = "127.0.0.1:" + id;
        options.storage = new VolatileStorage();
        options.transport = this;
        options.timing = timing;
        options.limits = Limits.defaults().withAlpha(16).withRing(64);
        options.retention =
                Retention.defaults().withUnverifiedSnapshotLogBytes(0).withKeepBytes(0);
        node = SteppedNode.start(
                new NodeSettings<>(options, new NodeListener() {}, machine, Codec.utf8(), Codec.int64()), new Wiring() {
                    @Override
                    public TimeSource time() {
                        return MemoryMember.this;
                    }
                });
    }

    /** Advances the clock, and does all work that is due unless the member is paused. */
    void step(Duration time) throws Exception {
        if (isPaused) {
            network.loop.pauseFor(time);
            return;
        }
        do {
            if (node.hasEvents() || nanoTime() >= node.nextTickNanos()) {
                node.turn();
            }
            if (node.hasRecords()) {
                node.write();
                node.sync();
            }
            if (node.hasChosen()) {
                node.execute(Integer.MAX_VALUE);
            }
            if (node.hasCatchUpRequests()) {
                node.serveCatchUpRequest();
            }
            if (node.hasCaptured()) {
                node.writeSnapshot();
            }
            if (node.hasTransfers()) {
                node.transfer();
            }
        } while (node.hasEvents());
        network.loop.runFor(time);
    }

    /** Accepts a connection. Like a kernel, this works during a pause too. */
    MemorySocket accept() {
        MemorySocket socket = network.socket(frame -> {});
        socket.pipeline().addLast(requireNonNull(inbound));
        network.loop.execute(() -> network.loop.register(socket));
        return socket;
    }

    @Override
    public long nanoTime() {
        return network.loop.elapsed().toNanos();
    }

    @Override
    public long currentTimeMillis() {
        return 1_700_000_000_000L + network.loop.elapsed().toMillis();
    }

    @Override
    public int start(String bind, int frameBytesMax, Receiver receiver) {
        this.frameBytesMax = frameBytesMax;
        NettyOptions options = NettyOptions.defaults();
        RateLimitedWarnings warnings = new RateLimitedWarnings(LoggerFactory.getLogger(MemoryMember.class));
        shared = new PeerLink.Shared(options, network.loops, new Resolver("unused"), receiver, null);
        inbound = new InboundConnections(
                options,
                receiver,
                frameBytesMax,
                warnings,
                null,
                null,
                from -> peer(from).nudge());
        inbound.relayWith(shared);
        return id;
    }

    private Peer peer(int to) {
        return requireNonNull(peers.get(to));
    }

    @Override
    public void connect(int to, String address) {
        HostPort remote = HostPort.parseRemote(address);
        peers.computeIfAbsent(to, unused -> new Peer(requireNonNull(shared), to, remote, frameBytesMax, () -> {}))
                .start();
    }

    @Override
    public boolean send(int to, Bytes head, Bytes body) {
        WriteQueue queue = peer(to).writeQueue(head.length() + body.length());
        unflushed.add(queue);
        return queue.offer(head, body) == WriteQueue.Offer.QUEUED;
    }

    @Override
    public boolean sendBulk(int to, Bytes head, Bytes body) {
        return peer(to).sendBulk(head, body);
    }

    @Override
    public boolean sendToClient(long connection, Bytes head, Bytes body) {
        return false;
    }

    @Override
    public void closeClient(long connection) {}

    @Override
    public void flush() {
        unflushed.forEach(WriteQueue::flush);
        unflushed.clear();
    }

    @Override
    public void close() {
        flush();
        peers.values().forEach(Peer::close);
        network.resetAll();
        network.close();
    }
}
