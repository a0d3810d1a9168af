package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.node.SteppedNode;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.storage.FileStorage;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Three complete nodes that run in one thread, share a simulated clock, and use the real storage implementation on
 * simulated disks. Time advances only when a test waits, so a simulated day takes seconds.
 */
final class SteppedCluster {

    static final int SIZE = 3;

    private static final int SEGMENT_BYTES = 64 << 10;

    /** Adds each command to a sum and returns the new sum. */
    static class Sum implements StateMachine<Long, Long> {
        long sum;

        @Override
        public Long apply(Context at, Long delta) {
            sum += delta;
            return sum;
        }

        @Override
        public Snapshot snapshot() {
            long captured = sum;
            return out -> new DataOutputStream(out).writeLong(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            sum = new DataInputStream(in).readLong();
        }
    }

    /** A node with its disk and its transport. */
    final class Member implements Transport {
        final int id;
        final List<Bytes> toClients = new ArrayList<>();
        final SimulatedDisk disk;
        final Sum machine;
        final SteppedNode<Long, Long> node;
        boolean isApplyHeldUp; // This also holds up the thread that calls admit.
        private final TreeSet<Integer> wanted = new TreeSet<>();
        private final TreeSet<Integer> linked = new TreeSet<>();
        private final List<Runnable> unflushed = new ArrayList<>();
        private @Nullable Receiver receiver;
        private long journalReads;
        private boolean paused;
        private @Nullable StorageRefused failure;

        Member(int id, SimulatedDisk disk, Sum machine, int version) throws Exception {
            this.id = id;
            this.disk = disk;
            this.machine = machine;
            // New files get different names after each restart.
            SplittableRandom random = new SplittableRandom(id + SIZE * restarts);
            MemberOptions options = new MemberOptions();
            options.id = id;
            options.membership = Membership.of("1=one:1", "2=two:1", "3=three:1");
            options.bind = "any:1";
            options.storage =
                    FileStorage.on(disk, Runnable::run, random::nextLong).withSegmentBytes(SEGMENT_BYTES);
            options.transport = this;
            options.timing =
                    Timing.defaults().withTick(tick).withHeartbeat(tick).withElectionTimeout(tick.multipliedBy(4));
            options.limits = Limits.defaults().withAlpha(16).withRing(64);
            options.retention = Retention.defaults().withSnapshotEveryBytes(SEGMENT_BYTES);
            options.version = version;
            options.responseFormat = responseFormat;
            options.priority = priorities.applyAsInt(id);
            node = SteppedNode.start(
                    new NodeSettings<>(
                            options,
                            new NodeListener() {
                                @Override
                                public void divergenceDetected(String what) {
                                    differences.add(what);
                                }
                            },
                            machine,
                            Codec.int64(),
                            Codec.int64()),
                    new Wiring() {
                        @Override
                        public TimeSource time() {
                            return clock;
                        }
                    });
        }

        /** {@return the number of journal reads that this member has performed for other members} */
        long journalReads() {
            return journalReads;
        }

        /** {@return the reason why this member has stopped, or null if it is running} */
        @Nullable
        StorageRefused failure() {
            return failure;
        }

        Receiver receiver() {
            return requireNonNull(receiver);
        }

        /** Runs one tick of this member. */
        private void tick() throws Exception {
            if (paused) {
                return;
            }
            connectToPeers();
            whileItRuns(() -> {
                node.turn();
                if (!node.hasRecords()) {
                    node.idle();
                }
                return true;
            });
        }

        /** Runs one step of each pending task, and returns whether any task was pending. */
        private boolean work() throws Exception {
            return !paused && whileItRuns(this::runPendingWork);
        }

        private boolean whileItRuns(Callable<Boolean> work) throws Exception {
            try {
                return failure == null && work.call();
            } catch (StorageRefused e) {
                failure = e;
                unlink();
                return true;
            }
        }

        /** Closes the connection on which this member sends to a peer. The next tick reopens it. */
        void loseConnectionTo(int peer) {
            linked.remove(peer);
            receiver().onPeerDisconnected(peer);
        }

        /** Disconnects this member from all other members. */
        private void unlink() {
            for (Member other : members) {
                if (other.linked.remove(id) && other.failure == null) {
                    other.receiver().onPeerDisconnected(id);
                }
            }
            linked.clear();
        }

        private boolean runPendingWork() throws Exception {
            boolean worked = node.hasEvents();
            if (worked) {
                node.turn();
            }
            if (node.hasRecords()) {
                node.write();
                node.sync();
                worked = true;
            }
            if (node.hasChosen() && !isApplyHeldUp) {
                node.execute(Integer.MAX_VALUE);
                worked = true;
            }
            if (node.hasCatchUpRequests()) {
                node.serveCatchUpRequest();
                journalReads++;
                worked = true;
            }
            if (node.hasCaptured()) {
                node.writeSnapshot();
                worked = true;
            }
            if (node.hasTransfers()) {
                node.transfer();
                worked = true;
            }
            return worked;
        }

        private void connectToPeers() {
            for (int peer : wanted) {
                if (!linked.contains(peer) && failure == null && member(peer).failure == null && !member(peer).paused) {
                    Member other = member(peer);
                    Verdict theirs = other.receiver()
                            .onHello(0, "member " + id, receiver().hello(peer));
                    Bytes answer = theirs.refusal() != null
                            ? theirs.answer()
                            : other.receiver().hello(0);
                    if (answer.length() > 0
                            && receiver()
                                            .onHello(peer, "member " + peer, answer)
                                            .refusal()
                                    == null) {
                        linked.add(peer);
                        receiver().onPeerConnected(peer);
                    }
                }
            }
        }

        @Override
        public int start(String bind, int frameBytesMax, Receiver target) {
            receiver = target;
            return 1;
        }

        @Override
        public void connect(int peer, String address) {
            wanted.add(peer);
        }

        private static Bytes joined(Bytes head, Bytes body) {
            byte[] frame = Arrays.copyOf(head.toArray(), head.length() + body.length());
            System.arraycopy(body.array(), body.offset(), frame, head.length(), body.length());
            return Bytes.wrap(frame);
        }

        @Override
        public boolean send(int peer, Bytes head, Bytes body) {
            Bytes frame = joined(head, body);
            return linked.contains(peer)
                    && (loses.test(frame)
                            || unflushed.add(() -> member(peer).receiver().onPeer(id, frame)));
        }

        @Override
        public boolean sendBulk(int peer, Bytes head, Bytes body) {
            Bytes frame = joined(head, body);
            return linked.contains(peer)
                    && arriving.add(() -> member(peer).receiver().onBulk(id, frame));
        }

        @Override
        public boolean sendToClient(long connection, Bytes head, Bytes body) {
            return toClients.add(joined(head, body));
        }

        @Override
        public void closeClient(long connection) {}

        @Override
        public void flush() {
            arriving.addAll(unflushed);
            unflushed.clear();
        }

        @Override
        public void close() {}
    }

    /** Maps a member's id to the leader priority with which that member starts. */
    IntUnaryOperator priorities = id -> 0;

    /** Decides whether the network loses a frame that one member sends to another. */
    Predicate<Bytes> loses = frame -> false;

    private final Duration tick;
    private final List<Member> members = new ArrayList<>();
    private final List<String> differences = new ArrayList<>();
    private final ArrayDeque<Runnable> arriving = new ArrayDeque<>();
    private long ticks;
    private long restarts;
    private int responseFormat;

    private final TimeSource clock = new TimeSource() {
        @Override
        public long nanoTime() {
            return ticks * tick.toNanos();
        }

        @Override
        public long currentTimeMillis() {
            return 1_700_000_000_000L + ticks * tick.toMillis();
        }
    };

    SteppedCluster() {
        this(id -> new Sum());
    }

    /** Creates a cluster in which each member gets its own state machine from {@code machines}. */
    SteppedCluster(IntFunction<Sum> machines) {
        this(machines, Duration.ofSeconds(1));
    }

    /** Creates a cluster that sends a heartbeat in each tick, and has an election timeout of four ticks. */
    SteppedCluster(IntFunction<Sum> machines, Duration tick) {
        this.tick = tick;
        try {
            for (int id = 1; id <= SIZE; id++) {
                members.add(new Member(id, new SimulatedDisk("disk-" + id), machines.apply(id), 0));
            }
            while (!members.stream().allMatch(member -> member.node.isConfirmed())) {
                pass(tick);
            }
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    Member member(int id) {
        return members.get(id - 1);
    }

    /** {@return the divergence reports of all members} */
    List<String> differences() {
        return differences;
    }

    /** Makes the members that start from now on use the next format of responses. */
    void raiseResponseFormat() {
        responseFormat++;
    }

    /** Kills a member and restarts it with the given state machine and application version. */
    void restart(int id, Sum machine, int version) throws Exception {
        Member before = member(id);
        restarts++;
        before.unlink();
        before.disk.release();
        members.set(id - 1, new Member(id, before.disk, machine, version));
    }

    /** Pauses a member's process. Its clocks keep running and its connections stay open. */
    void pause(int id) {
        member(id).paused = true;
    }

    void resume(int id) {
        member(id).paused = false;
    }

    /** Kills a member. It stays down until {@link #restart}. */
    void kill(int id) {
        pause(id);
        member(id).unlink();
    }

    /** Advances the time at all members. */
    void pass(Duration time) throws Exception {
        for (long left = time.dividedBy(tick); left > 0; left--) {
            ticks++;
            for (Member member : members) {
                member.tick();
            }
            settle();
        }
    }

    /** Runs all pending work without advancing the time. */
    void settle() throws Exception {
        boolean working = true;
        while (working) {
            working = !arriving.isEmpty();
            while (!arriving.isEmpty()) {
                arriving.remove().run();
            }
            for (Member member : members) {
                working |= member.work();
            }
        }
    }

    /** Proposes a command at a member, and advances the time until the call completes or its deadline has passed. */
    CompletableFuture<Long> propose(int id, long delta, Duration deadline) throws Exception {
        CompletableFuture<Long> call = member(id).node.propose(delta, deadline);
        for (long left = deadline.dividedBy(tick) + 2; left > 0 && !call.isDone(); left--) {
            pass(tick);
        }
        return call;
    }
}
