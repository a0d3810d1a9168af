package dev.multipaxos.drills.corruption;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Flips a bit in the in-memory state of one of three members. The members compare digests of their states. This
 * comparison identifies the diverged member, which then stops. The flipped bit is in an account balance that no command
 * touches, so no command's result reveals the error. {@code bin/drill} runs this program.
 */
public final class FlippedBit {

    private static final int ACCOUNTS = 1_000;
    private static final int BROKEN = 3;
    private static final Duration PAUSE = Duration.ofMillis(20);

    /** Account balances. A command adds its amount to the first account. */
    private static final class Balances implements StateMachine<Long, Long> {
        private final long[] balances = new long[ACCOUNTS];

        @Override
        public Long apply(Context at, Long amount) {
            balances[0] += amount;
            return balances[0];
        }

        @Override
        public OptionalLong digest(Context at) {
            long sum = 0;
            for (long balance : balances) {
                sum = 31 * sum + balance;
            }
            return OptionalLong.of(sum);
        }

        @Override
        public Snapshot snapshot() {
            long[] captured = balances.clone();
            return out -> {
                DataOutputStream data = new DataOutputStream(out);
                for (long balance : captured) {
                    data.writeLong(balance);
                }
                data.flush();
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            DataInputStream data = new DataInputStream(in);
            for (int i = 0; i < ACCOUNTS; i++) {
                balances[i] = data.readLong();
            }
        }

        /** Simulates a memory error. */
        void flipABit() {
            balances[ACCOUNTS / 2] ^= 1L << 40;
        }
    }

    private FlippedBit() {}

    /**
     * Runs three members in this process until one of them stops.
     *
     * @param arguments an empty directory and three free ports
     * @throws Exception if a member cannot be started
     */
    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[0]);
        String[] members = new String[BROKEN];
        for (int i = 0; i < members.length; i++) {
            members[i] = i + 1 + "=127.0.0.1:" + arguments[i + 1];
        }
        CompletableFuture<Throwable> stopped = new CompletableFuture<>();
        Balances broken = new Balances();
        List<PaxosNode<Long, Long>> nodes = new ArrayList<>();
        try {
            for (int id = 1; id <= members.length; id++) {
                nodes.add(PaxosNode.builder(id == BROKEN ? broken : new Balances(), Codec.int64(), Codec.int64())
                        .member(id, Membership.of(members))
                        .storage(FileStorage.at(directory.resolve("node-" + id)))
                        .transport(NettyTransport.tcp())
                        .listener(new NodeListener() {
                            @Override
                            public void stopped(Throwable cause) {
                                stopped.complete(cause);
                            }
                        })
                        .start());
            }
            // Let the members' digests match at least once before flipping the bit. Without an earlier match, a
            // mismatch would not prove corruption, because the members might encode their states differently.
            runFor(nodes.get(0), Duration.ofSeconds(21), stopped);
            Instant flipped = Instant.now();
            nodes.get(BROKEN - 1)
                    .read(Consistency.LOCAL, () -> {
                        broken.flipABit(); // This runs on the thread that owns the state.
                        return 0;
                    })
                    .join();
            System.out.println("flipped a bit in the state of node " + BROKEN);
            runFor(nodes.get(0), Duration.ofMinutes(2), stopped);
            if (!stopped.isDone() || nodes.get(BROKEN - 1).status().failure() == null) {
                throw new IllegalStateException("the flipped bit was not detected");
            }
            System.out.printf(
                    Locale.ROOT,
                    "after %d ms: %s%n",
                    Duration.between(flipped, Instant.now()).toMillis(),
                    stopped.join().getMessage());
        } finally {
            nodes.forEach(PaxosNode::close);
        }
    }

    /** Keeps proposing commands, because the members compare their replicas only as the log advances. */
    private static void runFor(PaxosNode<Long, Long> node, Duration time, CompletableFuture<?> ended)
            throws InterruptedException {
        Instant end = Instant.now().plus(time);
        while (Instant.now().isBefore(end) && !ended.isDone()) {
            node.propose(1L).join();
            Thread.sleep(PAUSE.toMillis());
        }
    }
}
