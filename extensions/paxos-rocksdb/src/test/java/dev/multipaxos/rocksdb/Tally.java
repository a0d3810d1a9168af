package dev.multipaxos.rocksdb;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.fixtures.Cluster;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;

/** The in-memory counterpart of {@link Table}. It counts the command "increment". */
final class Tally implements StateMachine<String, String> {
    /** The time that the command "slow" takes. */
    static final Duration SLOW = Duration.ofMillis(300);

    /** A text that each snapshot contains once, near its beginning. */
    static final String SNAPSHOT_START = "the snapshot of a tally";

    /** The size of a snapshot, which is large enough for a host to store it in a file of its own. */
    private static final int SNAPSHOT_BYTES = 300_000;

    /** A mistake in the application. */
    enum Bug {
        NONE,
        /** The method {@code apply} throws an exception at the command "increment rarely". */
        APPLY,
        /** The codec cannot decode the command "increment rarely". */
        CODEC,
        /** The method {@code restore} always throws an exception. */
        RESTORE,
        /** A snapshot always throws an exception when it is written. */
        SNAPSHOT,
        /** A snapshot is so large that a backup writes its beginning before it has copied its end. */
        LARGE_SNAPSHOT
    }

    private final Bug bug;
    private long count;

    Tally(Bug bug) {
        this.bug = bug;
    }

    static Codec<String> commands(Bug bug) {
        return Codec.of(command -> command.getBytes(StandardCharsets.UTF_8), bytes -> {
            String command = new String(bytes, StandardCharsets.UTF_8);
            failIf(bug == Bug.CODEC && command.equals("increment rarely"));
            return command;
        });
    }

    private static void failIf(boolean isHit) {
        if (isHit) {
            throw new IllegalArgumentException("a bug in the application");
        }
    }

    long count() {
        return count;
    }

    @Override
    public String apply(Context at, String command) {
        failIf(bug == Bug.APPLY && command.equals("increment rarely"));
        if (command.equals("slow")) {
            long end = System.nanoTime() + SLOW.toNanos();
            Cluster.await(() -> System.nanoTime() - end > 0);
        }
        return command.startsWith("increment") ? String.valueOf(++count) : "";
    }

    @Override
    public Snapshot snapshot() {
        long captured = count;
        return out -> {
            failIf(bug == Bug.SNAPSHOT);
            new DataOutputStream(out).writeLong(captured);
            int bytes = bug == Bug.LARGE_SNAPSHOT ? 4 * SNAPSHOT_BYTES : SNAPSHOT_BYTES;
            out.write(Arrays.copyOf(SNAPSHOT_START.getBytes(StandardCharsets.UTF_8), bytes));
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        failIf(bug == Bug.RESTORE);
        count = new DataInputStream(in).readLong();
        in.transferTo(OutputStream.nullOutputStream());
    }
}
