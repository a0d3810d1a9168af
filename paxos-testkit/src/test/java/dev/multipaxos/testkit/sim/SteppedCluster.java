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
import dev.multipaxos.runtime.SteppedNode;
import dev.multipaxos.runtime.Wiring;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.runtime.loop.TimeSource;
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
 * Three whole nodes in one thread, with the real storage on simulated disks, that share a clock. Nothing takes any time but
 * waiting, so that a day passes in seconds.
 */
final class SteppedCluster {

    static final int SIZE = 3;

    private static final Duration TICK = Duration.ofSeconds(1);
    private static final Timing TIMING =
            Timing.defaults().withTick(TICK).withHeartbeat(TICK).withElection(TICK.multipliedBy(4));
    private static final int SEGMENT_BYTES = 64 << 10;

    /** Adds; the answer is the sum after it. */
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

    /** A node, its disk and its end of the network. */
    final class Member implements Transport {
        final int id;
        final List<Bytes> toClients = new ArrayList<>();
        final SimulatedDisk disk;
        final Sum machine;
        final SteppedNode<Long, Long> node;
        private final TreeSet<Integer> wanted = new TreeSet<>();
        private final TreeSet<Integer> linked = new TreeSet<>();
        private final List<Runnable> unflushed = new ArrayList<>();
        private @Nullable Receiver receiver;
        private long questions;
        private boolean paused;
        private @Nullable StorageRefused failure;

        Member(int id, SimulatedDisk disk, Sum machine, int version) throws Exception {
            this.id = id;
            this.disk = disk;
            this.machine = machine;
            SplittableRandom random = new SplittableRandom(id + SIZE * restarts); // names of new files differ
            node = SteppedNode.start(
                    new NodeSettings<>(
                            id,
                            1,
                            Membership.of("1=one:1", "2=two:1", "3=three:1"),
                            "any:1",
                            FileStorage.on(disk, Runnable::run, random::nextLong)
                                    .withSegmentBytes(SEGMENT_BYTES),
                            this,
                            TIMING,
                            Limits.defaults().withAlpha(16).withRing(64),
                            Retention.defaults().withSnapshotEveryBytes(SEGMENT_BYTES),
                            version,
                            false,
                            false,
                            new NodeListener() {
                                @Override
                                public void copiesDiffer(String what) {
                                    differences.add(what);
                                }
                            },
                            machine,
                            Codec.int64(),
                            Codec.int64(),
                            null,
                            priorities.applyAsInt(id)),
                    new Wiring() {
                        @Override
                        public TimeSource time() {
                            return clock;
                        }
                    });
        }

        /** {@return how often it read its journal for others} */
        long questions() {
            return questions;
        }

        /** {@return why it has stopped; null if it runs} */
        @Nullable
        StorageRefused failure() {
            return failure;
        }

        Receiver receiver() {
            return requireNonNull(receiver);
        }

        /** Time has passed. */
        private void tick() throws Exception {
            if (paused) {
                return;
            }
            dial();
            whileItRuns(() -> {
                node.turn();
                if (!node.hasRecords()) {
                    node.idle();
                }
                return true;
            });
        }

        /** Does all that it can do now. {@return whether there was anything} */
        private boolean work() throws Exception {
            return !paused && whileItRuns(this::workOff);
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

        /** Nobody reaches it any more. */
        private void unlink() {
            for (Member other : members) {
                if (other.linked.remove(id) && other.failure == null) {
                    other.receiver().onPeerDisconnected(id);
                }
            }
            linked.clear();
        }

        private boolean workOff() throws Exception {
            boolean worked = node.hasMail();
            if (worked) {
                node.turn();
            }
            if (node.hasRecords()) {
                node.write();
                node.sync();
                worked = true;
            }
            if (node.hasChosen()) {
                node.execute(Integer.MAX_VALUE);
                worked = true;
            }
            if (node.hasQuestions()) {
                node.answerQuestion();
                questions++;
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

        private void dial() {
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

    /** Gives a member its leader priority when it starts. */
    IntUnaryOperator priorities = id -> 0;

    /** Selects the frames between members that the network loses. */
    Predicate<Bytes> loses = frame -> false;

    private final List<Member> members = new ArrayList<>();
    private final List<String> differences = new ArrayList<>();
    private final ArrayDeque<Runnable> arriving = new ArrayDeque<>();
    private long ticks;
    private long restarts;

    private final TimeSource clock = new TimeSource() {
        @Override
        public long nanoTime() {
            return ticks * TICK.toNanos();
        }

        @Override
        public long currentTimeMillis() {
            return 1_700_000_000_000L + ticks * TICK.toMillis();
        }
    };

    SteppedCluster() {
        this(id -> new Sum());
    }

    /** Each member gets a state machine of its own. */
    SteppedCluster(IntFunction<Sum> machines) {
        try {
            for (int id = 1; id <= SIZE; id++) {
                members.add(new Member(id, new SimulatedDisk("disk-" + id), machines.apply(id), 0));
            }
            while (!members.stream().allMatch(member -> member.node.isConfirmed())) {
                pass(TICK);
            }
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    Member member(int id) {
        return members.get(id - 1);
    }

    /** {@return what members have said of copies that differ} */
    List<String> differences() {
        return differences;
    }

    /** A member is killed, and comes back with another version of the application perhaps. */
    void restart(int id, Sum machine, int version) throws Exception {
        Member before = member(id);
        restarts++;
        before.unlink();
        before.disk.release();
        members.set(id - 1, new Member(id, before.disk, machine, version));
    }

    /** Stops a member's process while its clocks run on and its connections stay open. */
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

    /** Time passes at all members. */
    void pass(Duration time) throws Exception {
        for (long left = time.dividedBy(TICK); left > 0; left--) {
            ticks++;
            for (Member member : members) {
                member.tick();
            }
            settle();
        }
    }

    /** All do what they can do now; no time passes. */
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

    /** Proposes at a member, and waits for so long. */
    CompletableFuture<Long> propose(int id, long delta, Duration deadline) throws Exception {
        CompletableFuture<Long> call = member(id).node.propose(delta, deadline);
        for (long left = deadline.dividedBy(TICK) + 2; left > 0 && !call.isDone(); left--) {
            pass(TICK);
        }
        return call;
    }
}
