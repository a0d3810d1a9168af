package dev.multipaxos.locks;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.LeaderTerm;
import dev.multipaxos.Limits;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.OrderedStateMachine;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.rocksdb.RocksStateMachine;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.rocksdb.RocksTransaction;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the features that need real threads together, on RocksDB: blocking leader work, subscriptions and an election.
 * A seed selects the order of the operations. Odd seeds use nodes, and even seeds use hosts. {@code
 * CombinedFeaturesSimulationTest} covers crashes, and takes the same properties {@code combined.seeds} and {@code
 * combined.first}.
 */
@Tag("extended")
class CombinedFeaturesTest {
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String GROUP = "jobs";
    private static final Codec<Long> CODEC = Codec.int64();
    private static final Limits LIMITS = Limits.defaults().withPendingCalls(256);
    private static final long PAUSE_NANOS = 20_000_000;

    private enum Operation {
        TRANSFER,
        RESTART_OF_ALL,
        REPLACEMENT_OF_ALL,
        MOVE,
        OVERLOAD
    }

    private final List<Member> members = new ArrayList<>();
    private final AtomicLong jobs = new AtomicLong();
    private final Map<Long, Long> executed = new ConcurrentSkipListMap<>(); // by index
    private final Map<ChangeFeed.Position, Long> mailed = new ConcurrentSkipListMap<>();
    private final List<String> violations = new CopyOnWriteArrayList<>();
    private final List<Operation> performed = new ArrayList<>();
    private List<String> addresses = List.of();
    private boolean onHosts;
    private int disks;
    private long highestToken; // guarded by this

    @TempDir
    private Path data;

    static LongStream seeds() {
        long first = Long.getLong("combined.first", 1);
        return LongStream.range(first, first + Integer.getInteger("combined.seeds", 2));
    }

    @AfterEach
    void stop() {
        members.forEach(Member::closeLocks); // The releases need a quorum.
        members.forEach(Member::close);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void the_work_runs_on_one_member_and_the_feed_equals_the_executed_commands(long seed) {
        bootstrap(seed % 2 == 0);
        Random random = new Random(seed);
        List<Operation> operations = new ArrayList<>(List.of(Operation.values()));
        Collections.shuffle(operations, random);
        for (Operation operation : operations) {
            awaitProgress();
            performed.add(operation);
            perform(operation, random);
        }

        awaitProgress();
        await("exactly one member works, and one is elected", () -> {
            int working =
                    members.stream().mapToInt(member -> member.working.get()).sum();
            return working == 1 && members.stream().filter(Member::isElected).count() == 1;
        });
        members.forEach(member -> assertThat(member.endings).noneMatch(CompletableFuture::isDone));
        members.forEach(Member::stopScheduling);
        await("the subscription of the leader has all jobs", () -> equalsExecuted(mailed));
        checkNightlyCursor();
    }

    /** Starts the members. The cursors are opened before any job is proposed, so they must deliver all jobs. */
    private void bootstrap(boolean hosts) {
        onHosts = hosts;
        addresses = Ports.freeAddresses(hosts ? 4 : 3);
        addresses.forEach(address -> members.add(new Member(address, newDisk())));
        awaitReady();
        if (hosts) {
            Member first = members.get(0);
            retry("the group exists", () -> first.host().create(requireNonNull(first.type), GROUP, 3));
        }
        for (String cursor : List.of("mail", "nightly")) {
            retry("the cursor is open", () -> anyReplica().group.changeFeed().openCursor(cursor));
        }
        members.forEach(Member::startWork);
    }

    private Path newDisk() {
        return data.resolve("disk-" + disks++);
    }

    // ---- operations

    private void perform(Operation operation, Random random) {
        switch (operation) {
            case TRANSFER ->
                retry("the leader changes", () -> anyReplica().group.transferLeadership());
            case RESTART_OF_ALL -> {
                stop();
                members.replaceAll(old -> new Member(old.address, old.disk).startWork());
            }
            case REPLACEMENT_OF_ALL -> {
                for (int i = 0; i < members.size(); i++) {
                    awaitReady();
                    members.get(i).close();
                    members.set(i, new Member(addresses.get(i), newDisk()).startWork());
                }
            }
            case MOVE ->
                members.stream()
                        .filter(member -> onHosts && !member.hasReplica())
                        .findAny()
                        .ifPresent(this::moveTo);
            case OVERLOAD -> {
                Member member = members.get(random.nextInt(members.size()));
                for (int left = 4 * LIMITS.pendingCalls(); left > 0; left--) {
                    CompletableFuture<?> unused = (member.hasReplica() ? member : anyReplica())
                            .group.propose(random.nextInt(5) == 0 ? -1 : jobs.incrementAndGet());
                }
            }
        }
        awaitReady();
    }

    private void moveTo(Member target) {
        PaxosGroup<?, Long, Long> group = (PaxosGroup<?, Long, Long>) target.group;
        await(
                "the work follows the group to " + target.address,
                () -> target.working.get() > 0
                        || (succeeds(() -> target.hasReplica()
                                        ? group.prefer(target.id())
                                        : group.move(anyReplica().id(), target.id()))
                                && target.working.get() > 0));
        retry("the group has no preferred leader", () -> group.prefer(0));
    }

    private Member anyReplica() {
        return members.stream().filter(Member::hasReplica).findAny().orElse(members.get(0));
    }

    // ---- checks

    private void checkNightlyCursor() {
        Map<ChangeFeed.Position, Long> received = new ConcurrentSkipListMap<>();
        members.forEach(member -> member.group.whileLeading(term -> subscribe(term, "nightly", received)));
        await("the lagging cursor has delivered all jobs", () -> equalsExecuted(received));
    }

    private void subscribe(LeaderTerm<Long, Long> term, String cursor, Map<ChangeFeed.Position, Long> received) {
        Watch subscription = term.changeFeed()
                .subscribe(
                        cursor,
                        changes -> changes.forEach(change -> record(received, change.position(), change.command())));
        CompletableFuture<?> unused = subscription.ended().whenComplete((none, failure) -> {
            if (failure != null) {
                violations.add("the subscription of " + cursor + " has failed: " + failure);
            }
        });
    }

    private boolean equalsExecuted(Map<ChangeFeed.Position, Long> received) {
        return List.copyOf(received.values()).equals(List.copyOf(executed.values()));
    }

    private <K> void record(Map<K, Long> all, K key, Long job) {
        Long before = all.putIfAbsent(key, job);
        if (before != null && !before.equals(job)) {
            violations.add("the job at " + key + " is " + before + " and " + job);
        }
    }

    /** Uses the lock, and returns whether it is still held. No holder may follow one with a higher token. */
    private synchronized boolean print(FencedLock lock) {
        boolean isHeld = lock.isHeld();
        if (isHeld && lock.token() < highestToken) {
            violations.add("the lock is held with token " + lock.token() + " after " + highestToken);
        }
        highestToken = isHeld ? lock.token() : highestToken;
        return isHeld;
    }

    private void awaitProgress() {
        int before = executed.size();
        await("the work proposes a job, and the leader receives it", () -> mailed.size() > before);
    }

    private void awaitReady() {
        await("all members are ready", () -> members.stream().allMatch(Member::isReady));
    }

    private void retry(String what, Supplier<CompletableFuture<?>> call) {
        await(what, () -> succeeds(call));
    }

    private static boolean succeeds(Supplier<CompletableFuture<?>> call) {
        return call.get().handle((result, failure) -> failure == null).join();
    }

    private void await(String what, BooleanSupplier condition) {
        try {
            Cluster.await(PATIENCE, () -> !violations.isEmpty() || condition.getAsBoolean());
        } catch (AssertionError e) {
            throw new AssertionError("timed out waiting until " + what + ", after " + performed + ": " + members, e);
        }
        assertThat(violations).as("after %s", performed).isEmpty();
    }

    /** Numbers the jobs, and refuses the negative ones. */
    private final class Jobs extends RocksStateMachine<Long, Long>
            implements OrderedStateMachine<Long, Long>, AdmittingStateMachine<Long, Long> {
        private final byte[] countKey = {0};

        Jobs(RocksStore store) {
            super(store);
        }

        @Override
        public Long admit(Sender sender, Long job) {
            if (job < 0) {
                throw new PaxosException.NotExecuted("the job is forbidden");
            }
            return job;
        }

        @Override
        protected Long apply(Context at, Long job, RocksTransaction transaction) {
            byte[] count = transaction.get(countKey);
            long index = count == null ? 0 : ByteBuffer.wrap(count).getLong();
            transaction.put(
                    countKey, ByteBuffer.allocate(Long.BYTES).putLong(index + 1).array());
            record(executed, index, job);
            if (job < 0) {
                violations.add("a forbidden job was executed");
            }
            return index;
        }
    }

    /** One process of the application. */
    private final class Member {
        final String address;
        final Path disk;
        final LocalGroup<Long, Long> group;
        final AtomicInteger working = new AtomicInteger();
        final List<CompletableFuture<?>> endings = new ArrayList<>(); // of the registrations of all work
        final @Nullable GroupType<Jobs, Long, Long> type;
        private final @Nullable PaxosHost host;
        private @Nullable Watch scheduler;
        private @Nullable Locks locks;
        private volatile @Nullable FencedLock lock;

        Member(String address, Path disk) {
            this.address = address;
            this.disk = disk;
            RocksStore store = RocksStore.at(disk.resolve("store"));
            FileStorage storage = FileStorage.at(disk.resolve("log")).withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN);
            if (onHosts) {
                type = GroupType.stored(GROUP, store.perGroup((name, own) -> new Jobs(own)), CODEC, CODEC);
                host = PaxosHost.builder()
                        .cluster("test", addresses, address)
                        .types(type)
                        .limits(LIMITS)
                        .storage(storage)
                        .transport(NettyTransport.tcp())
                        .start();
                group = host.group(type, GROUP);
            } else {
                type = null;
                host = null;
                group = PaxosNode.builder(new Jobs(store), CODEC, CODEC)
                        .cluster("test", addresses, address)
                        .limits(LIMITS)
                        .storage(storage)
                        .transport(NettyTransport.tcp())
                        .start();
            }
        }

        /** Registers the work once, as an application does at startup. */
        Member startWork() {
            scheduler = group.whileLeading(this::schedule);
            Watch mailer = group.whileLeading(term -> subscribe(term, "mail", mailed));
            locks = Locks.on(group).sessionTimeout(Duration.ofSeconds(2)).start();
            LeaderElection election = locks.elect("printer", held -> {
                lock = held;
                while (print(held) && !Thread.currentThread().isInterrupted()) {
                    LockSupport.parkNanos(PAUSE_NANOS);
                }
            });
            endings.addAll(List.of(scheduler.ended(), mailer.ended(), election.ended()));
            return this;
        }

        /** Proposes jobs. When the term ends, a call usually fails, and this method throws. */
        private void schedule(LeaderTerm<Long, Long> term) {
            working.incrementAndGet();
            try {
                while (term.isActive()) {
                    term.propose(jobs.incrementAndGet()).join();
                    LockSupport.parkNanos(PAUSE_NANOS);
                }
            } finally {
                working.decrementAndGet();
            }
        }

        void stopScheduling() {
            requireNonNull(scheduler).close();
        }

        boolean isElected() {
            FencedLock last = lock;
            return last != null && last.isHeld();
        }

        PaxosHost host() {
            return requireNonNull(host);
        }

        int id() {
            return status().node();
        }

        boolean hasReplica() {
            return host == null || host.replicaStatus(GROUP) != null;
        }

        private NodeStatus status() {
            return group instanceof PaxosNode<?, ?> node
                    ? node.status()
                    : host().status().catalog();
        }

        private NodeHealth health() {
            return host == null ? status().health() : host.status().health();
        }

        boolean isReady() {
            NodeStatus status = status();
            return health().isReady()
                    && status.membership().isSettled()
                    && status.membership()
                            .members()
                            .equals(members.stream().map(Member::id).sorted().toList());
        }

        void closeLocks() {
            if (locks != null) {
                locks.close();
            }
        }

        void close() {
            closeLocks();
            if (group instanceof PaxosNode<?, ?> node) {
                node.close();
            } else {
                host().close();
            }
        }

        @Override
        public String toString() {
            return "\n" + address + ": " + health() + ", working " + working + ", registrations " + endings;
        }
    }
}
