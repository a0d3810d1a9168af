package dev.multipaxos.locks;

import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.GroupType;
import dev.multipaxos.Limits;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.Membership;
import dev.multipaxos.OrderedStateMachine;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.rocksdb.RocksStateMachine;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.rocksdb.RocksTransaction;
import dev.multipaxos.runtime.state.locks.LockRules;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The session timeout and the startup delay are 10 minutes, so a test that waited for either would time out. */
@Timeout(180)
@SuppressWarnings("FutureReturnValueIgnored")
class LocksOnGroupTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Timing TIMING = Timing.defaults().withCallDeadline(LONG);
    private static final Codec<Long> CODEC = Codec.int64();
    private static final GroupType<Counter, Long, Long> TYPE =
            GroupType.of("counter", name -> new Counter(), CODEC, CODEC);

    private final List<AutoCloseable> resources = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final String address = Ports.freeAddresses(1).get(0);
    private final Membership members = Membership.of("1=" + address);

    @TempDir
    private Path data;

    /** Refuses every command but 7. */
    private static final class Strict extends Counter
            implements AdmittingStateMachine<Long, Long>, OrderedStateMachine<Long, Long> {
        @Override
        public Long admit(Sender sender, Long command) {
            if (command != 7) {
                throw new PaxosException.NotExecuted("over quota");
            }
            return command;
        }
    }

    private static final class Stored extends RocksStateMachine<Long, Long> {
        Stored(Path directory) {
            super(RocksStore.at(directory));
        }

        @Override
        protected Long apply(Context at, Long command, RocksTransaction tx) {
            return command;
        }
    }

    /** The protected resource of {@code docs/guide/locks.md}. */
    private static final class Printer {
        private final List<String> pages = new ArrayList<>();
        private long highest;

        /** Rejects a caller that has lost the lock without noticing. */
        synchronized void print(String page, long token) {
            if (token < highest) {
                throw new IllegalStateException("stale fencing token: " + token + " < " + highest);
            }
            highest = token;
            pages.add(page);
        }
    }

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

    private PaxosHost host(String disk) {
        return keep(PaxosHost.builder()
                .member(1, members)
                .storage(disk(disk))
                .transport(NettyTransport.tcp())
                .timing(TIMING)
                .types(TYPE)
                .start());
    }

    private Locks locks(GroupHandle<?, ?> group) {
        return keep(Locks.on(group).sessionTimeout(LockRules.TIMEOUT_MAX).start());
    }

    /** {@return the token of a holder that never releases its lock} */
    private static long hold(GroupHandle<?, ?> group, String name) {
        LockRequest join = new LockRequest(Kind.JOIN, name, UUID.randomUUID(), LockRules.TIMEOUT_MAX.toMillis(), "o");
        return new GroupChannel(group).send(join).join().token();
    }

    private static Optional<Long> token(Locks locks, String name) {
        return locks.holder(name).join().map(LockHolder::token);
    }

    private Path backUp() throws Exception {
        Path backup = data.resolve("backup.paxos");
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            operator.withTimeouts(LONG, LONG).backUp(List.of(address), backup, BackupOptions.defaults());
        }
        return backup;
    }

    private void restore(Path backup) throws Exception {
        try (Restoration restoration = Restoration.ofBackup(backup)) {
            restoration.restore(1, members, "restored", disk("new"));
        }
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
            // The waiter renews only every 75 s, so this limit shows that the watch wakes it.
            try (FencedLock second = waiter.get(60, TimeUnit.SECONDS)) {
                assertThat(second.token()).isGreaterThan(first.token());
            }
        }
    }

    private void checkWaitsAfterRestore(GroupHandle<?, ?> group) {
        Locks locks = locks(group);
        assertThatThrownBy(() -> locks.tryAcquire("free", Duration.ofMillis(300)))
                .isInstanceOf(PaxosException.Unavailable.class)
                .hasMessageContaining("may be free");
        assertThat(new GroupChannel(group).ageNanos(Long.MAX_VALUE).join()).isLessThan(LockRules.TIMEOUT_MAX.toNanos());
    }

    @Test
    void closing_releases_many_locks_without_a_thread_or_a_warning_for_each() throws Exception {
        var node = node(new Counter(), CODEC, "data");
        Locks locks = locks(node);
        List<Future<FencedLock>> acquisitions = new ArrayList<>();
        try (ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor()) {
            IntStream.range(0, 300).forEach(i -> acquisitions.add(callers.submit(() -> locks.acquire("lock " + i))));
        }
        long threadsBefore = ManagementFactory.getThreadMXBean().getTotalStartedThreadCount();

        try (Warnings warnings = new Warnings()) {
            locks.close();
            for (Future<FencedLock> lock : acquisitions) {
                assertThat(lock.get().lost().get()).contains("closed");
            }
            assertThat(warnings.lines()).noneMatch(line -> line.contains("lost lock 'lock "));
        }

        assertThat(ManagementFactory.getThreadMXBean().getTotalStartedThreadCount() - threadsBefore)
                .isLessThan(100);
        assertThat(token(locks(node), "lock 299")).isEmpty();
    }

    @Test
    void locks_do_not_use_the_change_feed_of_a_wrapper() throws Exception {
        var node = node(new Counter(), CODEC, "data");
        Object wrapper = Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {LocalGroup.class},
                (self, method, given) -> method.getName().equals("changeFeed") ? null : method.invoke(node, given));

        assertThat(locks((GroupHandle<?, ?>) wrapper).tryAcquire("a")).isPresent();
    }

    @Test
    void the_state_machine_and_its_feed_see_no_lock_command() throws Exception {
        Strict machine = new Strict();
        var node = node(machine, CODEC, "node");
        var client = keep(PaxosClient.builder(CODEC, CODEC)
                .servers(address)
                .deadline(LONG)
                .start());
        ChangeFeed.Position position = node.changeFeed().openCursor("all").get().position();
        checkHandOver(locks(node), locks(client));
        client.propose(7L).get();
        List<Long> commands = new ArrayList<>();
        while (commands.isEmpty()) {
            ChangeFeed.Page<Long> page = node.changeFeed().read(position, LONG).get();
            page.changes().forEach(change -> commands.add(change.command()));
            position = page.next();
        }
        assertThat(commands).containsExactly(7L);
        assertThat(machine.applied).isEqualTo(1);
    }

    @Test
    @Tag("slow")
    void a_hosts_group_has_locks_that_wait_only_after_a_restore() throws Exception {
        PaxosHost host = host("old");
        var group = host.create(TYPE, "g").get();
        try (HostClient client =
                        HostClient.builder().servers(address).deadline(LONG).start();
                Locks remote = locks(client.group("g", CODEC, CODEC));
                Locks local = locks(group)) {
            checkHandOver(local, remote);
        }
        long token = hold(group, "held");
        group.snapshot().get();
        Path backup = backUp();
        try (Restoration restoration = Restoration.ofBackup(backup).onlyGroup("g", "copy");
                Operator operator = Operator.start(NettyTransport.tcp())) {
            restoration.restoreInto(operator.withTimeouts(LONG, LONG), List.of(address));
        }
        checkWaitsAfterRestore(host.group(TYPE, "copy"));
        host.close();

        PaxosHost restarted = host("old");
        locks(restarted.group(TYPE, "g")).acquire("free").release().get();
        restarted.close();

        restore(backup);
        var restored = host("new").group(TYPE, "g");
        assertThat(token(locks(restored), "held")).contains(token);
        checkWaitsAfterRestore(restored);
    }

    @Test
    void one_line_adds_locks_to_any_state_machine() throws Exception {
        var group = node(new Counter(), CODEC, "node");
        List<Long> tokens = new ArrayList<>();
        Printer fenced = new Printer();
        BiConsumer<String, Long> printer = fenced::print;
        Locks locks = Locks.on(group).start();
        keep(locks);
        for (int i = 0; i < 2; i++) {
            try (FencedLock lock = locks.acquire("printer")) {
                printer.accept("a page", lock.token());
            }
            tokens.add(fenced.highest);
        }
        assertThat(tokens.get(1)).isGreaterThan(tokens.get(0));
        assertThatThrownBy(() -> fenced.print("too late", tokens.get(0))).hasMessageContaining("stale fencing token");
        assertThat(fenced.pages).hasSize(2);
    }

    @Test
    void lock_commands_pass_while_the_applications_calls_fill_the_client_and_the_member() throws Exception {
        CountDownLatch admitted = new CountDownLatch(1);
        class Blocked extends Counter implements AdmittingStateMachine<Long, Long> {
            @Override
            public Long admit(Sender sender, Long command) {
                try {
                    admitted.await();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
                return command;
            }
        }
        var node = keep(PaxosNode.builder(new Blocked(), CODEC, CODEC)
                .member(1, members)
                .storage(disk("node"))
                .transport(NettyTransport.tcp())
                .timing(TIMING)
                .limits(Limits.defaults().withPendingCalls(64))
                .start());
        var client = keep(PaxosClient.builder(CODEC, CODEC)
                .servers(address)
                .deadline(LONG)
                .inFlight(16, 16 << 20)
                .start());
        resources.add(admitted::countDown);
        for (GroupHandle<Long, Long> group : List.of(client, node)) {
            while (!group.propose(1L).isCompletedExceptionally()) {
                Thread.onSpinWait();
            }
        }
        assertThat(hold(node, "a")).isLessThan(hold(client, "b"));
    }

    @Test
    void a_free_lock_is_available_at_once_after_a_restart() throws Exception {
        var first = node(new LockStateMachine(), LockStateMachine.CODEC, "node");
        long token = hold(first, "held");
        first.snapshot().get();
        first.close();
        var node = node(new LockStateMachine(), LockStateMachine.CODEC, "node");
        assertThat(locks(node).tryAcquire("free")).isPresent();
        assertThat(token(locks(node), "held")).contains(token);
        Locks ofStateMachine =
                keep(Locks.builder(node).sessionTimeout(LockRules.TIMEOUT_MAX).start());
        assertThat(ofStateMachine.tryAcquire("free")).isPresent();
    }

    @Test
    void a_restored_cluster_waits_once_and_keeps_raised_tokens_increasing() throws Exception {
        var old = node(new Counter(), CODEC, "old");
        locks(old).raiseTokens(1L << 60).get();
        Path backup = backUp();
        long highest = hold(old, "a");
        old.close();
        restore(backup);
        var restored = node(new Counter(), CODEC, "new");
        checkWaitsAfterRestore(restored);
        Duration delay = Duration.ofMillis(500);
        try (Locks locks = Locks.on(restored).startupDelay(delay).start()) {
            assertThat(locks.acquire("a").token()).isGreaterThan(highest);
        }
        new GroupChannel(restored).ageNanos(delay.toNanos()).get();
        restored.snapshot().get();
        restored.close();
        assertThat(new GroupChannel(node(new Counter(), CODEC, "new"))
                        .ageNanos(Long.MAX_VALUE)
                        .get())
                .isGreaterThanOrEqualTo(delay.toNanos());
    }

    @Test
    @Tag("slow")
    void a_rocksdb_store_keeps_the_locks_through_a_restart_a_backup_and_a_recovery() throws Exception {
        var first = node(new Stored(data.resolve("rocks")), CODEC, "old");
        long token = hold(first, "held");
        locks(first).acquire("released").release().get();
        first.close();
        var second = node(new Stored(data.resolve("rocks")), CODEC, "old");
        assertThat(token(locks(second), "held")).contains(token);
        second.snapshot().get();
        Path backup = backUp();
        second.close();
        restore(backup);
        node(new Stored(data.resolve("new-rocks")), CODEC, "new").close();
        try (var restored = node(new Stored(data.resolve("new-rocks")), CODEC, "new")) {
            assertThat(token(locks(restored), "held")).contains(token);
            assertThat(token(locks(restored), "released")).isEmpty();
        }
        try (Restoration recovery =
                Restoration.ofSurvivor(disk("new"), replica -> List.of(new Stored(data.resolve("new-rocks"))))) {
            recovery.restore(1, members, "recovered", disk("last"));
        }
        var recovered = node(new Stored(data.resolve("last-rocks")), CODEC, "last");
        assertThat(token(locks(recovered), "held")).contains(token);
        checkWaitsAfterRestore(recovered);
    }

    @Test
    @Tag("slow")
    void a_member_that_has_lost_its_log_gets_the_locks_with_a_snapshot() throws Exception {
        Cluster cluster = keep(new Cluster(3));
        cluster.retention = Retention.defaults().withKeepBytes(0).withUnverifiedSnapshotLogBytes(0);
        cluster.limits = Limits.defaults().withAlpha(4).withRing(8);
        cluster.startAll();
        hold(cluster.node(3), "first");
        cluster.crash(3);
        long token = hold(cluster.node(1), "held");
        long missed = cluster.node(1).snapshot().get();
        for (int i = 0; i < 40; i++) {
            cluster.node(1).propose(1L).get();
        }
        for (int id = 1; id <= 2; id++) {
            int member = id;
            await(() -> cluster.counter(member).sum == 40);
            cluster.node(member).snapshot().get();
            await(() -> cluster.disk(member).trimmedUpTo(1) > missed);
        }
        Locks locks = locks(cluster.start(3));
        assertThat(locks.acquire("free").token()).isGreaterThan(token);
        assertThat(cluster.counter(3).restored).isPositive();
        assertThat(token(locks, "held")).contains(token);
    }

    @Test
    @Tag("slow")
    void a_follower_takes_over_from_a_holder_that_has_stopped_renewing() throws Exception {
        Cluster cluster = keep(new Cluster(3)).startAll();
        var follower = cluster.node(cluster.follower(cluster.awaitLeader()));
        Locks locks = locks(follower);
        locks.acquire("first").release().get();
        long token = new GroupChannel(follower)
                .send(new LockRequest(Kind.JOIN, "a", UUID.randomUUID(), 2_000, "crashed"))
                .get()
                .token();
        Locks waiter =
                keep(Locks.on(follower).sessionTimeout(Duration.ofSeconds(8)).start());
        assertThat(waiter.acquire("a").token()).isGreaterThan(token);
    }
}
