package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.Watch;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Every callback in this test leaves the interrupt flag set. The nodes, hosts and clients use real files and sockets,
 * and must keep working despite the flag. No callback may see a flag that another callback has set.
 */
class InterruptFlagTest {
    private static final Timing TIMING = Timing.defaults().withCallDeadline(LONG);

    /**
     * A snapshot has this many blocks, so that the snapshot's stream accesses the file several times during one
     * callback.
     */
    private static final int BLOCKS = 10;

    private static final int BLOCK_BYTES = 64 << 10;

    /**
     * Values are padded, so that the journal soon grows enough for the node to call {@code durableSlot} on the state
     * machine.
     */
    private static final int VALUE_BYTES = 16 << 10;

    /**
     * The state machine's store reports at most this many slots as durable. This keeps the node from trimming the
     * journal beyond the last snapshot.
     */
    private static final int DURABLE_SLOTS = 40;

    private final Path directory;
    private final String address;
    private final Thread testThread = Thread.currentThread();
    private final Set<String> called = ConcurrentHashMap.newKeySet();
    private final Set<String> foundFlag = ConcurrentHashMap.newKeySet();
    private final AtomicLong sum = new AtomicLong(); // The sum of all submitted commands.
    private volatile @Nullable Thread snapshotThread;
    private boolean submitting; // Only the test thread reads this field.

    InterruptFlagTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        this.address = "127.0.0.1:" + Ports.free(1)[0];
    }

    /**
     * Records a callback and sets the interrupt flag. Does nothing on the test's own thread while that thread is
     * submitting a request.
     */
    private void enter(String callback) {
        if (Thread.currentThread().equals(testThread) && submitting) {
            return;
        }
        if (Thread.currentThread().isInterrupted()) {
            foundFlag.add(callback + " on " + Thread.currentThread().getName());
        }
        called.add(callback);
        Thread.currentThread().interrupt();
    }

    private <T> T enter(String callback, T result) {
        enter(callback);
        return result;
    }

    private class Machine implements StateMachine<Long, Long> {
        long value;
        private @Nullable Instant timer;

        @Override
        public Long apply(Context at, Long delta) {
            timer = at.logTime();
            value += delta;
            return enter("apply", value);
        }

        @Override
        public Long query(Long ignored) {
            return enter("query", value);
        }

        @Override
        public String topic(Long commandOrQuery) {
            return enter("topic", "value");
        }

        @Override
        public @Nullable Instant nextTimer() {
            enter("nextTimer");
            return timer;
        }

        @Override
        public void onTimer(Context at) {
            timer = null;
            enter("onTimer");
        }

        @Override
        public void sessionEnded(Context at, long session) {
            enter("sessionEnded");
        }

        @Override
        public Long comparable(Long response) {
            return enter("comparable", response);
        }

        @Override
        public OptionalLong digest(Context at) {
            return enter("digest", OptionalLong.of(value));
        }

        @Override
        public Snapshot snapshot() {
            long captured = enter("snapshot", value);
            return out -> {
                snapshotThread = Thread.currentThread();
                enter("writeTo");
                new DataOutputStream(out).writeLong(captured);
                for (int block = 0; block < BLOCKS; block++) {
                    out.write(new byte[BLOCK_BYTES]);
                    assertThat(Thread.currentThread().isInterrupted()).isTrue();
                }
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            enter("restore");
            read(in);
        }

        final void read(InputStream in) throws IOException {
            value = new DataInputStream(in).readLong();
            assertThat(in.readAllBytes()).hasSize(BLOCKS * BLOCK_BYTES);
            assertThat(Thread.currentThread().isInterrupted()).isTrue();
        }
    }

    /**
     * Reports its store as lost after a restart. If the journal has been trimmed, the node must then install a
     * snapshot.
     */
    private final class StoredMachine extends Machine implements DurableStateMachine<Long, Long> {
        private long durable;

        @Override
        public long open(Consumer<Entry> entries) {
            return enter("open", called.contains("executed") ? LOST : 0L);
        }

        @Override
        public void executed(long slot, List<Entry> changed) {
            durable = Math.min(slot, DURABLE_SLOTS);
            enter("executed");
        }

        @Override
        public long durableSlot() {
            return enter("durableSlot", durable);
        }

        @Override
        public void install(long slot, List<Entry> entries, InputStream in) throws IOException {
            enter("install");
            read(in);
        }

        @Override
        public void restore(InputStream in) {
            DurableStateMachine.super.restore(in);
        }
    }

    private Codec<Long> codec(String name) {
        return new Codec<>() {
            @Override
            public Bytes encode(Long value) {
                byte[] padded = Arrays.copyOf(Codec.int64().encode(value).toArray(), VALUE_BYTES);
                return enter(name + ".encode", Bytes.wrap(padded));
            }

            @Override
            public Long decode(Bytes bytes) {
                return enter(name + ".decode", Codec.int64().decode(bytes));
            }
        };
    }

    private FileStorage storage() {
        StorageKeys keys = new StorageKeys() {
            @Override
            public String current() {
                return enter("keys.current", "one");
            }

            @Override
            public SecretKey key(String id) {
                return enter("keys.key", new SecretKeySpec(new byte[32], "AES"));
            }
        };
        return FileStorage.at(directory, keys).withClearStores().withSegmentBytes(Hosts.SEGMENT_BYTES);
    }

    private NettyTransport transport() {
        return NettyTransport.tcp().withAuthorizer((client, action) -> enter("permits", true));
    }

    /** {@return a listener or meter whose methods all leave the flag set} */
    private <T> T observer(Class<T> type) {
        Object identity = new Object();
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            if (method.getDeclaringClass() == Object.class) {
                return method.invoke(identity, args);
            }
            enter(type.getSimpleName() + "." + method.getName());
            return null;
        }));
    }

    private static Stream<String> methodsOf(Class<?> type) {
        return Stream.of(type.getDeclaredMethods())
                .filter(method -> Modifier.isPublic(method.getModifiers()) && !Modifier.isStatic(method.getModifiers()))
                .map(Method::getName);
    }

    /**
     * Returns the state machine callbacks that must have run. The list omits {@code digest}, because a node calls it
     * only every ten seconds. InterruptClearingMachineTest, which has its own clock, covers that callback.
     */
    private static List<String> machineCallbacks(boolean stored) {
        return Stream.concat(methodsOf(StateMachine.class), stored ? methodsOf(DurableStateMachine.class) : Stream.of())
                .filter(name -> !name.equals("digest") && !(stored && name.equals("restore")))
                .toList();
    }

    private <T> T submit(Supplier<T> call) {
        submitting = true;
        try {
            return call.get();
        } finally {
            submitting = false;
        }
    }

    /**
     * Repeats a request until a library thread has run the request's callback. The callback of an already completed
     * future runs on the caller's thread instead.
     */
    private void withCallback(String name, Supplier<CompletableFuture<?>> call) {
        await(() -> {
            List<CompletableFuture<?>> calls = submit(() -> Stream.generate(call)
                    .limit(3)
                    .<CompletableFuture<?>>map(future -> future.thenRun(() -> enter(name)))
                    .toList());
            await(() -> calls.stream().allMatch(CompletableFuture::isDone)); // join() could run a callback here
            calls.forEach(CompletableFuture::join);
            return called.contains(name);
        });
    }

    private long one() {
        sum.incrementAndGet();
        return 1;
    }

    private void awaitCalled(String... callbacks) {
        await(() -> called.containsAll(List.of(callbacks)));
    }

    @AfterEach
    void noCallbackFoundTheFlag() {
        assertThat(Thread.interrupted()).as("the flag of the test's thread").isFalse();
        assertThat(foundFlag).isEmpty();
    }

    private PaxosNode<Long, Long> startNode(boolean stored, FileStorage storage) {
        PaxosNode<Long, Long> node = PaxosNode.builder(
                        stored ? new StoredMachine() : new Machine(), codec("commands"), codec("answers"))
                .member(1, Membership.of("1=" + address))
                .storage(storage)
                .transport(transport())
                .timing(TIMING)
                .retention(Retention.defaults()
                        .withSnapshotEveryBytes(Hosts.SEGMENT_BYTES)
                        .withKeepBytes(0))
                .listener(observer(NodeListener.class))
                .start();
        assertThat(Thread.interrupted()).isFalse();
        node.addMeter(observer(NodeMeter.class));
        node.addMeter(observer(NodeMeter.class));
        return node;
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {false, true})
    void a_node_and_its_client_keep_working_when_every_callback_leaves_the_flag_set(boolean stored) {
        FileStorage storage = storage();
        try (PaxosNode<Long, Long> node = startNode(stored, storage)) {
            for (int i = 0; i < 2; i++) {
                Watch unused = node.reader(Machine.class)
                        .watch(machine -> enter("watch query", machine.value), value -> enter("watch listener"));
            }
            withCallback("proposed", () -> node.propose(one()));
            withCallback("read", () -> node.read(Consistency.LINEARIZABLE, () -> enter("read function", 0)));
            withCallback("failed", () -> node.transferLeadership(2).exceptionally(failure -> 0));
            try (PaxosClient<Long, Long> client = PaxosClient.builder(codec("client commands"), codec("client answers"))
                    .servers(address)
                    .deadline(LONG)
                    .start()) {
                Watch unused = submit(() -> client.watch(0L, value -> enter("client watch")));
                awaitCalled("client watch");
                withCallback("client proposed", () -> client.propose(one()));
                withCallback("client read", () -> client.read(Consistency.LINEARIZABLE, 0L));
            }
            await(() -> submit(() -> node.propose(one())).join() > DURABLE_SLOTS
                    && (!stored || storage.trimmedUpTo(1) > 0));
            withCallback("snapshot taken", () -> node.propose(one()).thenCompose(answer -> node.snapshot()));
            awaitCalled("NodeListener.snapshotTaken", "NodeMeter.snapshotWritten", "sessionEnded");
        }
        try (PaxosNode<Long, Long> node = startNode(stored, storage())) {
            assertThat(submit(() -> node.propose(0L)).join()).isEqualTo(sum.get());
        }
        assertThat(called)
                .containsAll(machineCallbacks(stored))
                .contains("writeTo", "commands.decode", "answers.encode", "answers.decode", "client answers.decode")
                .contains("keys.current", "keys.key", "permits", "read function", "watch query", "watch listener")
                .contains("NodeListener.leaderChanged", "NodeMeter.slotExecuted", "NodeMeter.commandAnswered");
    }

    @Test
    void a_late_interrupt_of_the_idle_snapshot_thread_does_not_stop_the_node() {
        try (PaxosNode<Long, Long> node = startNode(false, storage())) {
            submit(() -> node.propose(1L)).join();
            long first = node.snapshot().join();
            Thread thread = requireNonNull(snapshotThread);
            await(() -> thread.getState() == Thread.State.WAITING && isIdle(thread));
            thread.interrupt();
            await(() -> !thread.isInterrupted());
            submit(() -> node.propose(1L)).join();
            assertThat(node.snapshot().join()).isGreaterThan(first);
        }
    }

    private static boolean isIdle(Thread thread) {
        return Stream.of(thread.getStackTrace())
                .noneMatch(frame -> frame.getMethodName().equals("writeNext"));
    }

    private PaxosHost startHost(GroupType<?, ?, ?> type) {
        PaxosHost host = PaxosHost.builder()
                .member(1, Membership.of("1=" + address))
                .types(type)
                .storage(storage())
                .transport(transport())
                .timing(TIMING)
                .listener(observer(HostListener.class))
                .start();
        assertThat(Thread.interrupted()).isFalse();
        host.addMeter(type, observer(NodeMeter.class));
        return host;
    }

    @Test
    @Tag("slow")
    void a_host_and_its_client_keep_working_when_every_callback_leaves_the_flag_set() {
        runHost(GroupType.of("plain", name -> enter("factory", new Machine()), codec("commands"), codec("answers")));
        assertThat(called).contains("restore");
    }

    @Test
    void a_host_with_durable_state_machines_keeps_working_when_every_callback_leaves_the_flag_set() {
        runHost(GroupType.stored(
                "stored", (name, store) -> enter("factory", new StoredMachine()), codec("commands"), codec("answers")));
        assertThat(called).contains("open", "executed");
    }

    private <S extends Machine> void runHost(GroupType<S, Long, Long> type) {
        try (PaxosHost host = startHost(type)) {
            PaxosGroup<S, Long, Long> group = host.create(type, "a", 1).join();
            Watch unused = group.watch(machine -> enter("watch query", machine.value), value -> enter("watch listener"))
                    .join();
            withCallback("proposed", () -> group.propose(one()));
            withCallback("read", () -> group.read(Consistency.LINEARIZABLE, machine -> enter("read function", 0)));
            withCallback("catalog", () -> group.prefer(1));
            try (HostClient client =
                    HostClient.builder().servers(address).deadline(LONG).start()) {
                HostClient.Group<Long, Long> remote =
                        client.group("a", codec("client commands"), codec("client answers"));
                withCallback("client proposed", () -> remote.propose(one()));
                withCallback("client read", () -> remote.read(Consistency.LINEARIZABLE, 0L));
            }
            withCallback("snapshot taken", () -> group.propose(one()).thenCompose(answer -> group.snapshot()));
        }
        try (PaxosHost host = startHost(type)) {
            assertThat(submit(() -> host.group(type, "a").propose(0L)).join()).isEqualTo(sum.get());
            host.remove("a").join();
            awaitCalled("HostListener.groupLeft");
        }
        assertThat(called).contains("factory", "apply", "query", "writeTo", "permits", "watch listener");
    }
}
