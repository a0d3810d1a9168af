package dev.multipaxos.transport.netty.server;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Membership;
import dev.multipaxos.Slowdown;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.io.MemoryNetwork;
import dev.multipaxos.transport.netty.io.MemorySocket;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.transport.netty.io.WriteQueue;
import dev.multipaxos.util.OneLineLog;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A real node or host with the transport's real connections, and without threads. */
@SuppressWarnings("FutureReturnValueIgnored") // The exception of a failed task propagates to the test.
abstract class MemoryServer extends MemoryProcess implements Transport, TimeSource {
    final boolean isWitness;
    boolean isKilled;
    boolean isDiskHung;

    /** The time that the state machine needs for each slot or query. */
    long applyNanos;

    private final Map<Integer, Peer> peers = new TreeMap<>();
    private final Set<WriteQueue> unflushed = new LinkedHashSet<>();
    private PeerLink.@Nullable Shared shared;
    private @Nullable InboundConnections inbound;
    private int frameBytesMax;
    private long applyBusyUntilNanos;

    MemoryServer(int id, boolean isWitness) {
        super(id, new MemoryNetwork());
        this.isWitness = isWitness;
    }

    final MemberOptions options(MemoryCluster.Setup setup) {
        MemberOptions options = new MemberOptions();
        options.id = id;
        options.membership = Membership.of(IntStream.rangeClosed(1, setup.size())
                .mapToObj(member -> member + "=127.0.0.1:" + member)
                .toArray(String[]::new));
        options.bind = "127.0.0.1:" + id;
        options.storage = new VolatileStorage();
        options.transport = this;
        options.timing = setup.timing();
        options.limits = setup.limits();
        options.retention = setup.retention();
        return options;
    }

    /** {@return the group that the test calls; null if it is not open yet} */
    abstract @Nullable GroupRuntime<String, String> openGroup();

    final GroupRuntime<String, String> group() {
        return requireNonNull(openGroup(), "the group is not open");
    }

    /** {@return what the process reports about the members} */
    List<Slowdown> slowdowns() {
        return group().status().peers().slowdowns();
    }

    final Replica replica() {
        return group().assembly().driver().replica();
    }

    /** Does the work of the threads, and returns whether more is waiting. */
    abstract boolean runThreads() throws Exception;

    @Override
    public boolean isInProcess() {
        return true;
    }

    @Override
    final void work() throws Exception {
        boolean hasMore = !isKilled;
        while (hasMore) {
            hasMore = runThreads();
        }
    }

    /** {@return whether the state machine may begin a task now} If so, it is busy for {@link #applyNanos}. */
    final boolean beginsToApply() {
        boolean isFree = nanoTime() >= applyBusyUntilNanos;
        applyBusyUntilNanos = isFree ? nanoTime() + applyNanos : applyBusyUntilNanos;
        return isFree;
    }

    /** Makes the state machine hang once it has something to do. */
    final void hangInNextTask() {
        applyBusyUntilNanos = Long.MAX_VALUE;
    }

    /** Makes the state machine hang from now on, although no slot waits for it. */
    final void hangInQuery() {
        hangInNextTask();
        group().assembly().apply().stall().onRunning(nanoTime());
    }

    /** Ends the process. Its kernel resets the connections. */
    final void kill() {
        isKilled = true;
        peers.values().forEach(Peer::close);
        network.resetAll();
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
        RateLimitedWarnings warnings = new RateLimitedWarnings(OneLineLog.of(MemoryServer.class));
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

    final boolean reaches(int member) {
        return peer(member).writeQueue(0).isConnected();
    }

    private Peer peer(int to) {
        return requireNonNull(peers.get(to));
    }

    @Override
    public void connect(int to, String address) {
        HostPort remote = HostPort.parseRemote(address);
        requireNonNull(inbound).members().put(to, remote);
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
        AcceptedConnection client = requireNonNull(inbound).client(connection);
        if (client == null) {
            return false;
        }
        unflushed.add(client.writeQueue());
        return client.writeQueue().offer(head, body) == WriteQueue.Offer.QUEUED;
    }

    @Override
    public void closeClient(long connection) {
        AcceptedConnection client = requireNonNull(inbound).forgetClient(connection);
        if (client != null) {
            client.writeQueue().flush();
            client.closeAfterResponses();
        }
    }

    @Override
    public void flush() {
        unflushed.forEach(WriteQueue::flush);
        unflushed.clear();
    }

    @Override
    public void close() {
        flush();
        kill();
        network.close();
    }
}
