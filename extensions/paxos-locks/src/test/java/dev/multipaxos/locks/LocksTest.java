package dev.multipaxos.locks;

import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.runtime.state.locks.LockRules;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Most tests use a manual clock or a long session timeout, so that a slow machine cannot expire a lock. */
@Timeout(180)
@SuppressWarnings("FutureReturnValueIgnored")
class LocksTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Duration SHORT = Duration.ofSeconds(2);
    private static final Timing TIMING = Timing.defaults().withCallDeadline(LONG);

    private final AtomicLong nanos = new AtomicLong();
    private final List<AutoCloseable> resources = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final String address = Ports.freeAddresses(1).get(0);
    private final Membership members = Membership.of("1=" + address);

    @TempDir
    private Path data;

    @AfterEach
    void stop() throws Exception {
        threads.shutdownNow();
        while (!resources.isEmpty()) {
            resources.remove(resources.size() - 1).close();
        }
    }

    private <T extends AutoCloseable> T keep(T resource) {
        resources.add(resource);
        return resource;
    }

    private FileStorage disk(String name) {
        return FileStorage.at(data.resolve(name)).withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN);
    }

    private <C> PaxosNode<C, C> node(StateMachine<C, C> machine, Codec<C> codec, String disk) {
        return keep(PaxosNode.builder(machine, codec, codec)
                .member(1, members)
                .storage(disk(disk))
                .transport(NettyTransport.tcp())
                .timing(TIMING)
                .start());
    }

    private PaxosNode<byte[], byte[]> node() {
        return node(new LockStateMachine(nanos::get), LockStateMachine.CODEC, "node");
    }

    private <C> PaxosClient<C, C> client(Codec<C> codec) {
        return keep(PaxosClient.builder(codec, codec)
                .servers(address)
                .deadline(LONG)
                .start());
    }

    private FaultyHandle faulty() {
        return new FaultyHandle(client(LockStateMachine.CODEC));
    }

    private Locks manual(GroupHandle<byte[], byte[]> group) {
        return keep(Locks.builder(group)
                .clock(nanos::get)
                .sessionTimeout(SHORT)
                .startupDelay(Duration.ZERO)
                .start());
    }

    private Locks patient(Locks.Builder builder) {
        return keep(builder.sessionTimeout(LockRules.TIMEOUT_MAX)
                .startupDelay(Duration.ZERO)
                .start());
    }

    private void advance(long millis) {
        nanos.addAndGet(TimeUnit.MILLISECONDS.toNanos(millis));
    }

    private static CompletableFuture<byte[]> unknown() {
        return CompletableFuture.failedFuture(new PaxosException.OutcomeUnknown("injected"));
    }

    private void checkHandOver(Locks one, Locks other) throws Exception {
        for (List<Locks> pair : List.of(List.of(one, other), List.of(other, one))) {
            Locks locks = pair.get(1);
            List<Optional<LockHolder>> seen = new CopyOnWriteArrayList<>();
            locks.observe("a", seen::add);
            FencedLock first = pair.get(0).acquire("a");
            Future<FencedLock> waiter = threads.submit(() -> locks.acquire("a"));
            assertThat(locks.tryAcquire("a")).isEmpty();
            Optional<LockHolder> holder = locks.holder("a").get();
            assertThat(holder.map(LockHolder::token)).contains(first.token());
            await(() -> seen.contains(holder));
            assertThat(waiter.isDone()).isFalse();
            assertThat(first.release().get()).isTrue();
            // The waiter polls only every 75 s, so this limit shows that the watch wakes it.
            try (FencedLock second = waiter.get(60, TimeUnit.SECONDS)) {
                assertThat(second.token()).isGreaterThan(first.token());
                assertThat(first.isHeld()).isFalse();
                assertThat(first.lost()).isNotDone();
            }
        }
    }

    @Test
    void a_hosts_group_and_its_client_share_a_lock() throws Exception {
        PaxosHost host = keep(PaxosHost.builder()
                .member(1, members)
                .storage(disk("host"))
                .transport(NettyTransport.tcp())
                .timing(TIMING)
                .types(LockStateMachine.TYPE)
                .start());
        Locks local = patient(
                Locks.builder(host.create(LockStateMachine.TYPE, "locks").get()));
        HostClient client =
                keep(HostClient.builder().servers(address).deadline(LONG).start());
        checkHandOver(
                local, patient(Locks.builder(client.group("locks", LockStateMachine.CODEC, LockStateMachine.CODEC))));
    }

    @Test
    void an_existing_cluster_refuses_locks_until_its_state_machine_adds_them() throws Exception {
        try (var old = node(new Counter(), Codec.int64(), "node")) {
            old.propose(3L).get();
            old.snapshot().get();
            old.propose(4L).get();
            Locks early = patient(Shop.locks(client(Shop.CODEC)));
            assertThatThrownBy(() -> early.acquire("a")).hasMessageContaining("not a lock reply");
        }
        assertThat(checkSharing(Shop::new).propose(new Shop.Amount(1)).get()).isEqualTo(new Shop.Amount(8));
    }

    @Test
    @Tag("slow")
    void locks_share_a_rocksdb_store() throws Exception {
        checkSharing(() -> new Shop.Stored(data.resolve("rocks")));
    }

    private PaxosNode<Shop.Message, Shop.Message> checkSharing(
            Supplier<StateMachine<Shop.Message, Shop.Message>> machines) throws Exception {
        var node = node(machines.get(), Shop.CODEC, "node");
        try (Locks remote = patient(Shop.locks(client(Shop.CODEC)))) {
            checkHandOver(patient(Shop.locks(node)), remote);
            FencedLock held = remote.acquire("b");
            node.snapshot().get();
            node.close();
            var restarted = node(machines.get(), Shop.CODEC, "node");
            assertThat(remote.holder("b").get().map(LockHolder::token)).contains(held.token());
            return restarted;
        }
    }

    @Test
    void waiters_are_served_in_order_and_leave_after_a_timeout_or_an_interrupt() throws Exception {
        Locks locks = manual(node());
        FencedLock first = locks.acquire("a");
        assertThat(locks.tryAcquire("a", Duration.ofMillis(50))).isEmpty();
        List<Future<FencedLock>> waiters = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            FaultyHandle handle = faulty();
            CountDownLatch joined = new CountDownLatch(1);
            handle.fault = (kind, send) -> send.get().whenComplete((reply, failure) -> joined.countDown());
            Locks waiter = manual(handle);
            waiters.add(threads.submit(() -> waiter.acquire("a")));
            joined.await();
        }
        waiters.remove(1).cancel(true);
        first.close();
        for (Future<FencedLock> waiter : waiters) {
            waiter.get().release().get();
        }
        await(() -> locks.holder("a").join().isEmpty());
    }

    @Test
    void renewals_keep_a_lock() throws Exception {
        Locks other = manual(node());
        FaultyHandle handle = faulty();
        FencedLock lock = manual(handle).acquire("a");
        for (int i = 0; i < 2; i++) {
            advance(1_400);
            // Wait for three renewals to start. By then, a renewal that used the advanced clock has completed.
            CountDownLatch renewals = new CountDownLatch(3);
            handle.fault = (kind, send) -> {
                renewals.countDown();
                return send.get();
            };
            renewals.await();
        }
        assertThat(lock.isHeld()).isTrue();
        assertThat(other.tryAcquire("a")).isEmpty();
    }

    @Test
    void a_cut_off_holder_learns_of_its_loss_before_the_lock_is_free() throws Exception {
        Locks other = manual(node());
        FaultyHandle handle = faulty();
        CompletableFuture<byte[]> silence = new CompletableFuture<>();
        handle.fault = (kind, send) -> kind == Kind.RENEW ? silence : send.get();
        FencedLock lock = manual(handle).acquire("a");
        advance(1_500);
        assertThat(lock.lost().get()).contains("sessionTimeout");
        assertThat(other.tryAcquire("a")).isEmpty();
        advance(500);
        assertThat(other.acquire("a").token()).isGreaterThan(lock.token());
        silence.cancel(false);
    }

    @Test
    void a_reply_that_arrives_after_a_pause_grants_no_lock() throws Exception {
        Locks other = manual(node());
        FaultyHandle handle = faulty();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        handle.fault = (kind, send) -> send.get().thenCombine(resumed, (reply, ignored) -> reply);
        Locks paused = manual(handle);
        Future<Optional<FencedLock>> attempt = threads.submit(() -> paused.tryAcquire("a"));
        await(() -> other.holder("a").join().isPresent());
        advance(2_000);
        other.acquire("a");
        resumed.complete(true);
        assertThat(attempt.get()).isEmpty();
    }

    @Test
    void commands_with_unknown_outcomes_leave_no_entry_in_the_queue() throws Exception {
        node();
        FaultyHandle handle = faulty();
        AtomicInteger joins = new AtomicInteger();
        AtomicInteger releases = new AtomicInteger();
        handle.fault = (kind, send) -> {
            if (kind == Kind.JOIN && joins.incrementAndGet() <= 2) {
                return send.get().thenCompose(reply -> unknown());
            }
            return kind == Kind.RELEASE && releases.incrementAndGet() % 2 == 1 ? unknown() : send.get();
        };
        Locks locks = manual(handle);
        assertThatThrownBy(() -> locks.tryAcquire("a")).isInstanceOf(PaxosException.OutcomeUnknown.class);
        assertThat(locks.acquire("a").release().get()).isTrue();
        assertThat(locks.holder("a").get()).isEmpty();
    }

    @Test
    void abandoned_locks_are_removed_by_observers_and_by_users_of_other_locks() throws Exception {
        var node = node();
        var channel = new StateMachineChannel<>(node, bytes -> bytes, bytes -> bytes);
        for (String name : List.of("a", "b")) {
            channel.send(new LockRequest(Kind.JOIN, name, UUID.randomUUID(), 2_000, "crashed"))
                    .get();
        }
        Locks locks = manual(node);
        BlockingQueue<Optional<LockHolder>> seen = new LinkedBlockingQueue<>();
        locks.observe("a", seen::add);
        assertThat(seen.take().map(LockHolder::owner)).contains("crashed");
        advance(2_000);
        assertThat(seen.take()).isEmpty();
        while (channel.send(LockRequest.of(Kind.HOLDER, "b")).get().token() != 0) {
            advance(2_000);
            locks.acquire("c").release().get();
        }
    }

    @Test
    @Tag("slow")
    void a_leader_is_interrupted_when_it_loses_its_lock_and_is_elected_again() throws Exception {
        var node = node();
        BlockingQueue<Long> terms = new LinkedBlockingQueue<>();
        Locks locks = manual(node);
        LeaderElection election = locks.elect("compactor", lock -> {
            while (lock.isHeld()) {
                terms.add(lock.token());
                Thread.sleep(600_000);
            }
        });
        long first = terms.take();
        assertThat(election.isLeader()).isTrue();
        advance(1_500);
        assertThat(terms.take()).isGreaterThan(first);
        election.close();
        election.ended().get();
        assertThat(election.isLeader()).isFalse();
        locks.acquire("compactor");
        LeaderElection waiting = locks.elect("compactor", lock -> {});
        node.close();
        assertThatThrownBy(waiting.ended()::get).hasCauseInstanceOf(PaxosException.NodeStopped.class);
    }

    @Test
    void closing_ends_locks_and_waits() throws Exception {
        var node = node();
        Locks locks = manual(node);
        manual(node).acquire("b");
        Future<FencedLock> waiter = threads.submit(() -> locks.acquire("b"));
        FencedLock lock = locks.acquire("a");
        assertThatThrownBy(() -> locks.acquire("")).hasMessageContaining("1 to 255 bytes");
        assertThatThrownBy(() -> Locks.builder(node).sessionTimeout(SHORT.minusMillis(1)))
                .hasMessageContaining("sessionTimeout");
        locks.close();
        assertThat(lock.lost().get()).contains("closed");
        assertThatThrownBy(waiter::get).hasMessageContaining("closed");
        assertThat(manual(node).acquire("a").isHeld()).isTrue();
    }

    @Test
    void a_restored_cluster_waits_for_old_holders_and_assigns_higher_tokens() throws Exception {
        var old = node();
        Locks before = manual(old);
        before.acquire("a").release().get();
        Path backup = data.resolve("backup.paxos");
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            operator.withTimeouts(LONG, LONG).backUp(List.of(address), backup, BackupOptions.defaults());
        }
        for (int i = 0; i < 20; i++) {
            before.acquire("a").close();
        }
        FencedLock stale = before.acquire("a");
        old.close();
        try (Restoration restoration = Restoration.ofBackup(backup)) {
            restoration.restore(1, members, "restored", disk("new"));
        }
        var restored = node(new LockStateMachine(nanos::get), LockStateMachine.CODEC, "new");
        Locks after = keep(
                Locks.builder(restored).clock(nanos::get).sessionTimeout(SHORT).start());
        Future<FencedLock> waiter = threads.submit(() -> after.acquire("a"));
        await(() -> after.holder("a").join().isPresent());
        assertThat(after.tryAcquire("b", Duration.ofMillis(200))).isEmpty();
        assertThat(waiter.isDone()).isFalse();
        advance(2_000);
        assertThat(waiter.get().token()).isGreaterThan(stale.token());
        assertThat(stale.isHeld()).isFalse();
        after.raiseTokens(1L << 60).get();
        assertThat(after.acquire("c").token()).isGreaterThan(1L << 60);
    }

    @Test
    @Tag("slow")
    void a_holder_on_a_partitioned_leader_never_overlaps_with_its_successor_in_real_time() throws Exception {
        LocalNetwork network = new LocalNetwork(1);
        List<PaxosNode<byte[], byte[]>> nodes = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            nodes.add(keep(PaxosNode.builder(new LockStateMachine(), LockStateMachine.CODEC, LockStateMachine.CODEC)
                    .member(id, Membership.of("1=local:1", "2=local:2", "3=local:3"))
                    .storage(new MemoryStorage())
                    .transport(network.transport(id))
                    .start()));
        }
        Cluster.awaitBootstrapped(nodes.toArray(PaxosNode<?, ?>[]::new));
        await(() -> nodes.get(0).status().leader() != 0);
        int leader = Math.max(1, nodes.get(0).status().leader());
        FencedLock first = keep(Locks.builder(nodes.get(leader - 1))
                        .sessionTimeout(SHORT)
                        .start())
                .acquire("printer");
        network.cut(leader, leader % 3 + 1);
        network.cut(leader, (leader + 1) % 3 + 1);
        var group = nodes.get(leader % 3);
        Locks locks = Locks.builder(group)
                .sessionTimeout(Duration.ofSeconds(2))
                .owner("worker-1:8080")
                .start();
        keep(locks);
        BiConsumer<String, Long> printer = (page, token) -> {
            assertThat(first.isHeld()).isFalse();
            assertThat(token).isGreaterThan(first.token());
        };
        try (FencedLock lock = locks.acquire("printer")) {
            printer.accept("a page", lock.token());
        }
        network.mendAll();
    }
}
