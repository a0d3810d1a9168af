package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.client.CallRouter;
import dev.multipaxos.transport.netty.client.Callbacks;
import dev.multipaxos.transport.netty.client.ClientCall;
import dev.multipaxos.transport.netty.client.ClientRequestBudget;
import dev.multipaxos.transport.netty.client.ClientWatch;
import dev.multipaxos.transport.netty.client.Connector;
import dev.multipaxos.transport.netty.client.connect.ClientSettings;
import dev.multipaxos.transport.netty.client.routing.HostCluster;
import dev.multipaxos.transport.netty.client.routing.MemberLocator;
import dev.multipaxos.transport.netty.io.MemoryNetwork;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.client.ReadTerms;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * The runtime of a {@link PaxosClient} or a {@link HostClient} with default timeouts, whose servers have the ports
 * of {@link ModelCluster#MEMBERS}. The client runs only while the test runs {@link #loop}. Closing the client
 * checks for leaks.
 */
// The ignored futures belong to a watch, which handles their results. The class is public only for tests in other
// packages.
@SuppressWarnings({"FutureReturnValueIgnored", "exports"})
public class ManualClient implements AutoCloseable {

    public enum Kind {
        PAXOS_CLIENT,
        HOST_CLIENT
    }

    static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
    static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(20);
    static final Duration NO_DEADLINE = Duration.ofDays(1);
    static final int OUTBOUND_BYTES = 1 << 20;

    private static final int FRAME_BYTES = 16 << 10;

    public final MemoryNetwork network = new MemoryNetwork();
    public final ManualLoop loop = network.loop;

    private final ClientRequestBudget room = new ClientRequestBudget(10_000, 64 << 20);
    private final String emptyBudget = room.toString();
    private final Callbacks callbacks = new Callbacks(loop, check -> {}, () -> {});
    private final CallRouter router;

    public ManualClient(Kind kind) {
        this(kind, OUTBOUND_BYTES);
    }

    ManualClient(Kind kind, int outboundBytes) {
        ClientSettings settings = new ClientSettings(
                "Builder",
                ModelCluster.MEMBERS.stream().map(MemoryNetwork::address).toList(),
                kind == Kind.HOST_CLIENT ? BootstrapConfig.CATALOG : 1,
                10_000,
                Math.max(0, outboundBytes - FRAME_BYTES) / 2, // The write queue holds twice this size, plus one frame.
                FRAME_BYTES,
                FRAME_BYTES,
                NO_DEADLINE,
                Duration.ofSeconds(2),
                RETRY_INTERVAL,
                KEEP_ALIVE_INTERVAL,
                false,
                null,
                false);
        Resolver resolver = new Resolver("unused"); // Literal addresses need no thread.
        router = new CallRouter(
                new Connector(settings, network.loops, loop, resolver),
                callbacks,
                kind == Kind.HOST_CLIENT ? HostCluster::new : MemberLocator::new);
        router.start();
    }

    public ClientCall<Object> propose(String command) {
        return propose(command, NO_DEADLINE);
    }

    public ClientCall<Object> propose(String command, Duration deadline) {
        return submit(call(ClientCall.Request.command(null), command, deadline));
    }

    /** Submits a command after the test has prepared its call. */
    public ClientCall<Object> propose(String command, Consumer<ClientCall<Object>> preparation) {
        ClientCall<Object> call = call(ClientCall.Request.command(null), command, NO_DEADLINE);
        preparation.accept(call);
        return submit(call);
    }

    /** Sends a read to the leader. A {@code QUORUM} read goes to the nearest member instead. */
    public ClientCall<Object> read(ReadTerms.Guarantee guarantee, Duration deadline) {
        Freshness freshness = Freshness.of(Consistency.valueOf(guarantee.name()));
        return submit(call(ClientCall.Request.read(freshness, false, 0), "query", deadline));
    }

    public ClientWatch<Object> watch(Consumer<Object> listener) {
        ClientWatch<Object> watch =
                new ClientWatch<>(request -> call(request, "query", NO_DEADLINE), this::submit, listener, callbacks);
        watch.sendQuery();
        return watch;
    }

    /** Runs a command until it succeeds, and returns the elapsed time. */
    public Duration execute(String command) {
        ClientCall<Object> call = propose(command);
        Duration took = loop.runUntil(call::isDone, Duration.ofMinutes(5));
        assertThat(call).isCompletedWithValue(command);
        return took;
    }

    /** Runs the loop long enough for some round trips, but not for a timeout. */
    public void settle() {
        loop.runFor(Duration.ofMillis(100));
    }

    @SuppressWarnings("unchecked") // Every result is a string.
    private ClientCall<Object> call(ClientCall.Request request, String text, Duration deadline) {
        Bytes payload = Bytes.utf8(text);
        assertThat(room.enter(payload.length())).as("%s", room).isTrue();
        Codec<Object> results = (Codec<Object>) (Codec<?>) Codec.utf8();
        return new ClientCall<>(
                "group", request, payload, loop.nanoTime() + deadline.toNanos(), results, room, callbacks);
    }

    private ClientCall<Object> submit(ClientCall<Object> call) {
        loop.execute(() -> {
            router.add(call);
            router.flush();
        });
        return call;
    }

    /** Fails the pending calls and closes the session. These are the first steps of a real client's {@code close()}. */
    public void closeSession() {
        router.close(() -> {});
    }

    @Override
    public void close() {
        settle();
        closeSession();
        settle();
        router.disconnect();
        network.close();
        assertThat(room).as("the budget of pending calls").hasToString(emptyBudget);
    }
}
