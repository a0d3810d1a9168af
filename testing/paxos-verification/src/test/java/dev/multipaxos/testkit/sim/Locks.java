package dev.multipaxos.testkit.sim;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Comparator;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A workload of locks that belong to sessions. A lock is released when it expires or when the session that holds it
 * ends. A command encodes two values: the number of a lock and the duration for which to hold it.
 */
final class Locks implements Workload<Long, Long> {

    private static final int LOCKS = 8;

    private record Held(long session, Instant until) {}

    private long timers; // The timers that have fired, summed over all nodes.
    private long ended; // How often the end of a session released locks, summed over all nodes.

    long timers() {
        return timers;
    }

    long ended() {
        return ended;
    }

    private final class Machine implements StateMachine<Long, Long> {
        private final TreeMap<Integer, Held> held = new TreeMap<>();
        private long given;

        /** Returns the number of locks granted so far, or a negative number if the requested lock is already held. */
        @Override
        @SuppressWarnings("deprecation") // session() is 0 until the callbacks are enabled.
        public Long apply(Context at, Long command) {
            int lock = (int) (command % LOCKS);
            if (held.containsKey(lock)) {
                return -1 - given;
            }
            if (at.session() != 0) { // Only a session can hold a lock. The lock is released when the session ends.
                held.put(lock, new Held(at.session(), at.logTime().plusMillis(command / LOCKS)));
                given++;
            }
            return given;
        }

        @Override
        public @Nullable Instant nextTimer() {
            return held.values().stream()
                    .map(Held::until)
                    .min(Comparator.naturalOrder())
                    .orElse(null);
        }

        @Override
        public void onTimer(Context at) {
            timers++;
            held.values().removeIf(each -> !each.until().isAfter(at.logTime()));
        }

        @Override
        public void sessionEnded(Context at, long session) {
            ended += held.values().removeIf(each -> each.session() == session) ? 1 : 0;
        }

        @Override
        public Snapshot snapshot() {
            Map<Integer, Held> captured = new TreeMap<>(held);
            long number = given;
            return target -> {
                DataOutputStream out = new DataOutputStream(target);
                out.writeLong(number);
                out.writeInt(captured.size());
                for (Map.Entry<Integer, Held> each : captured.entrySet()) {
                    out.writeInt(each.getKey());
                    out.writeLong(each.getValue().session());
                    out.writeLong(each.getValue().until().toEpochMilli());
                }
            };
        }

        @Override
        public void restore(InputStream source) throws IOException {
            DataInputStream in = new DataInputStream(source);
            held.clear();
            given = in.readLong();
            for (int left = in.readInt(); left > 0; left--) {
                held.put(in.readInt(), new Held(in.readLong(), Instant.ofEpochMilli(in.readLong())));
            }
        }
    }

    @Override
    public StateMachine<Long, Long> stateMachine() {
        return new Machine();
    }

    @Override
    public Codec<Long> commands() {
        return Codec.int64();
    }

    @Override
    public Codec<Long> answers() {
        return Codec.int64();
    }

    @Override
    public Long command(SplittableRandom random) {
        return random.nextLong(1L << random.nextInt(4, 20)); // The duration is less than two minutes.
    }

    @Override
    public boolean snapshotsAreCanonical() {
        return true;
    }

    @Override
    public int commandBytesMax() {
        return Long.BYTES;
    }
}
