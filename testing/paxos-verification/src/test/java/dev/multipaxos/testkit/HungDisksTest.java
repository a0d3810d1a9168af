package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.HealthLog;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.node.NodeRuntime;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.StorageException;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/**
 * Tests disks that hang. A disk is fast at first, so the event loop calls fsync itself instead of leaving it to the
 * journal thread.
 */
@Isolated("pauses the JVM to collect garbage")
class HungDisksTest {
    /** No other test uses this id, so it identifies the node's log lines. */
    private static final int LONE_NODE = 77;

    /**
     * A disk that starts to hang when the event loop calls fsync. A hang at an arbitrary moment might block the journal
     * thread instead, because that thread also writes periodically.
     */
    private static final class Hanging {
        private final MemoryStorage disk;
        private volatile boolean isDue;
        private volatile boolean hasHung;

        // These fields count the commands that hang() proposes. Only the test thread uses these fields.
        private long answered;
        private long failed;

        Hanging(MemoryStorage disk) {
            this.disk = disk;
        }

        /** {@return a view of the storage to which both the event loop and the journal thread can write} */
        DurableStorage storage() {
            return new ForwardingStorage(disk) {
                @Override
                public boolean takesTwoThreads() {
                    return true;
                }

                @Override
                public void sync() throws StorageException {
                    if (Thread.currentThread().getName().endsWith("-loop") && isDue && !hasHung) {
                        disk.hold();
                        hasHung = true;
                    }
                    super.sync();
                }
            };
        }

        /** Proposes until the event loop hangs and a request has timed out. The first request usually suffices. */
        void hang(PaxosNode<Long, Long> node, Duration deadline) {
            isDue = true;
            Cluster.await(() -> {
                try {
                    node.propose(1L, deadline).join();
                    answered++;
                    return false;
                } catch (CompletionException e) {
                    assertThat(e).hasCauseInstanceOf(PaxosException.class);
                    failed++;
                    return hasHung;
                }
            });
        }
    }

    /** The leader's requests must still time out while its disk hangs. */
    @Test
    void a_leader_with_a_hung_disk_is_replaced_and_later_recovers() {
        try (Cluster cluster = new Cluster(3)) {
            List<Hanging> disks = new ArrayList<>();
            for (int id = 1; id <= 3; id++) {
                disks.add(new Hanging(cluster.disk(id)));
                cluster.start(id, disks.get(id - 1).storage());
            }
            Cluster.awaitBootstrapped(cluster.node(1), cluster.node(2), cluster.node(3));
            int leader = cluster.awaitLeader();
            PaxosNode<Long, Long> hung = cluster.node(leader);
            for (int i = 0; i < 100; i++) {
                hung.propose(1L).join();
            }

            Hanging disk = disks.get(leader - 1);
            disk.hang(hung, Duration.ofMillis(200));
            long certain = 100 + disk.answered;
            assertThat(hung.status().node()).isEqualTo(leader);
            PaxosNode<Long, Long> other = cluster.node(cluster.follower(leader));
            assertThat(other.propose(1L).join()).isBetween(certain + 1, certain + 1 + disk.failed);
            assertThatThrownBy(() -> hung.read(Consistency.LINEARIZABLE, () -> 1, Duration.ofMillis(200))
                            .join())
                    .hasCauseInstanceOf(PaxosException.class);

            cluster.disk(leader).release();
            long sum = hung.propose(1L).join();
            assertThat(sum).isBetween(certain + 2, certain + 2 + disk.failed);
            assertThat(hung.read(Consistency.LINEARIZABLE, () -> cluster.counter(leader).sum)
                            .join())
                    .isEqualTo(sum);
        }
    }

    /**
     * In this test, the journal thread waits for the disk, and the event loop keeps sending heartbeats. No follower
     * would notice the hung disk, so the leader must transfer leadership itself.
     */
    @Test
    @Tag("slow")
    void a_leader_whose_disk_hangs_for_long_transfers_leadership_and_reports_the_reason() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            int leader = cluster.awaitLeader();
            PaxosNode<Long, Long> hung = cluster.node(leader);
            hung.propose(1L).join();
            Cluster.await(() -> hung.status().health().isReady());
            cluster.disk(leader).hold();
            hung.propose(1L).join(); // The other two members form a quorum.
            Cluster.await(() -> {
                int next = cluster.node(cluster.follower(leader)).status().leader();
                return next != 0 && next != leader;
            });
            assertThat(cluster.node(cluster.follower(leader)).propose(1L).join())
                    .isEqualTo(3);
            Cluster.await(() -> hung.status().health().has(NodeHealth.Reason.DISK_HANGS));
            assertThat(hung.status().health().isReady()).isFalse();
            cluster.disk(leader).release();
            Cluster.await(() -> hung.status().health().isReady());
            assertThat(hung.propose(1L).join()).isEqualTo(4);
        }
    }

    @Test
    @Tag("slow")
    void a_hung_disk_is_logged_although_the_event_loop_waits_for_it() {
        Logger log = (Logger) LoggerFactory.getLogger(HealthLog.class);
        Queue<String> lines = new ConcurrentLinkedQueue<>();
        AppenderBase<ILoggingEvent> appender = appendingTo(lines);
        log.addAppender(appender);
        try (Cluster cluster = new Cluster(1)) {
            cluster.customizer = (id, builder) -> builder.forceOnLoop(true);
            Hanging disk = new Hanging(cluster.disk(1));
            PaxosNode<Long, Long> node = cluster.start(1, disk.storage());
            node.propose(1L).join();

            disk.hang(node, Duration.ofMillis(100));

            Cluster.await(() -> lines.stream().anyMatch(line -> line.contains("a disk write has been in progress")));
        } finally {
            log.detachAppender(appender);
        }
    }

    /** Moves the node's clock forward, so the result does not depend on how long the test waits. */
    @Test
    void the_journal_thread_logs_a_hung_disk_in_place_of_the_loop() throws Exception {
        Logger log = (Logger) LoggerFactory.getLogger(HealthLog.class);
        if (!log.isWarnEnabled()) { // The search for planted bugs turns logging off.
            log.setLevel(Level.WARN);
        }
        Queue<String> lines = new ConcurrentLinkedQueue<>();
        AppenderBase<ILoggingEvent> appender = appendingTo(lines);
        log.addAppender(appender);
        AtomicLong skippedNanos = new AtomicLong();
        Hanging disk = new Hanging(new MemoryStorage());
        NodeRuntime<Long, Long> node = start(disk.storage(), () -> System.nanoTime() + skippedNanos.get());
        try {
            node.group().propose(1L, Duration.ofMinutes(1)).join();
            disk.isDue = true;
            while (!disk.hasHung) {
                CompletableFuture<Long> call = node.group().propose(1L, Duration.ofMinutes(1));
                Cluster.await(() -> disk.hasHung || call.isDone());
            }

            // The journal thread checks the health before it expires calls.
            for (int i = 0; i < 4; i++) {
                CompletableFuture<Long> call = node.group().propose(1L, Duration.ofSeconds(10));
                skippedNanos.addAndGet(Duration.ofSeconds(11).toNanos());
                Cluster.await(call::isDone);
            }

            assertThat(lines)
                    .anyMatch(line -> line.startsWith("node " + LONE_NODE + " is not ready")
                            && line.contains("a disk write has been in progress"));
        } finally {
            disk.disk.release();
            node.close();
            log.detachAppender(appender);
        }
    }

    @Test
    void the_command_whose_write_blocks_the_loop_expires_at_its_own_deadline() throws Exception {
        AtomicLong skippedNanos = new AtomicLong();
        Hanging disk = new Hanging(new MemoryStorage());
        NodeRuntime<Long, Long> node = start(disk.storage(), () -> System.nanoTime() + skippedNanos.get());
        try {
            CompletableFuture<Long> last = node.group().propose(1L, Duration.ofHours(1));
            last.join();
            disk.isDue = true;
            do {
                CompletableFuture<Long> call = node.group().propose(1L, Duration.ofSeconds(10));
                Cluster.await(() -> disk.hasHung || call.isDone());
                last = call;
            } while (!disk.hasHung);

            skippedNanos.addAndGet(Duration.ofSeconds(11).toNanos());

            Cluster.await(last::isDone);
            assertThatThrownBy(last::join).hasCauseInstanceOf(PaxosException.class);
        } finally {
            disk.disk.release();
            node.close();
        }
    }

    /** The first turn takes the command from the mailbox, and writes the lease duration before it delivers it. */
    @Test
    void a_command_that_the_blocked_loop_has_not_delivered_expires_and_is_never_executed() throws Exception {
        AtomicLong skippedNanos = new AtomicLong();
        Hanging disk = new Hanging(new MemoryStorage());
        LocalNetwork network = new LocalNetwork(1);
        Timing timing = Timing.defaults().withLease(Duration.ofMillis(100));
        Membership members = Membership.of(LONE_NODE + "=lone:1", "78=other:1");
        MemberOptions options = options(disk.storage(), network, members);
        options.timing = timing;
        NodeRuntime<Long, Long> node = open(options, () -> System.nanoTime() + skippedNanos.get());
        try {
            CompletableFuture<Long> call = node.group().propose(1L, Duration.ofSeconds(10));
            disk.isDue = true;
            node.run();
            Cluster.await(() -> disk.hasHung);

            skippedNanos.addAndGet(Duration.ofSeconds(11).toNanos());

            Cluster.await(call::isDone);
            assertThatThrownBy(call::join).hasCauseInstanceOf(PaxosException.Unavailable.class);
            disk.disk.release();
            try (PaxosNode<Long, Long> other = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                    .member(78, members)
                    .timing(timing)
                    .storage(new MemoryStorage())
                    .transport(network.transport(78))
                    .start()) {
                assertThat(node.group().propose(10L, Cluster.LONG).join()).isEqualTo(10);
                assertThat(other.propose(10L, Cluster.LONG).join()).isEqualTo(20);
            }
        } finally {
            disk.disk.release();
            node.close();
        }
    }

    /** Starts the only member of a cluster. */
    private static NodeRuntime<Long, Long> start(DurableStorage storage, LongSupplier nanoTime) throws Exception {
        Membership members = Membership.of(List.of(new Member(LONE_NODE, "lone:1")));
        NodeRuntime<Long, Long> node = open(options(storage, new LocalNetwork(1), members), nanoTime);
        node.run();
        return node;
    }

    /** {@return the options of a member whose event loop performs every fsync} */
    private static MemberOptions options(DurableStorage storage, LocalNetwork network, Membership members) {
        MemberOptions options = new MemberOptions();
        options.id = LONE_NODE;
        options.membership = members;
        options.bind = "lone:1";
        options.storage = storage;
        options.transport = network.transport(LONE_NODE);
        options.forceOnLoop = true;
        return options;
    }

    private static NodeRuntime<Long, Long> open(MemberOptions options, LongSupplier nanoTime) throws Exception {
        TimeSource time = new TimeSource() {
            @Override
            public long nanoTime() {
                return nanoTime.getAsLong();
            }

            @Override
            public long currentTimeMillis() {
                return System.currentTimeMillis();
            }
        };
        NodeRuntime<Long, Long> node = NodeRuntime.open(
                new NodeSettings<>(options, new NodeListener() {}, new Counter(), Codec.int64(), Codec.int64()),
                new Wiring() {
                    @Override
                    public TimeSource time() {
                        return time;
                    }
                });
        node.listen();
        return node;
    }

    private static AppenderBase<ILoggingEvent> appendingTo(Queue<String> lines) {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                lines.add(event.getFormattedMessage());
            }
        };
        appender.start();
        return appender;
    }

    @Test
    void a_timed_out_request_is_garbage_collected_while_the_loop_waits_for_the_disk() {
        try (Cluster cluster = new Cluster(1)) {
            cluster.customizer = (id, builder) -> builder.forceOnLoop(true);
            Hanging disk = new Hanging(cluster.disk(1));
            PaxosNode<Long, Long> node = cluster.start(1, disk.storage());
            node.propose(1L).join();
            disk.hang(node, Duration.ofMillis(100));
            WeakReference<Object> asked = readUntilTimeout(node);
            Cluster.await(() -> {
                System.gc();
                return asked.refersTo(null);
            });
        }
    }

    /** {@return a weak reference to an object that a timed-out query has captured} */
    private static WeakReference<Object> readUntilTimeout(PaxosNode<Long, Long> node) {
        Object held = new Object();
        assertThatThrownBy(() -> node.read(Consistency.LOCAL, held::hashCode, Duration.ofMillis(1))
                        .join())
                .hasCauseInstanceOf(PaxosException.Unavailable.class);
        return new WeakReference<>(held);
    }
}
