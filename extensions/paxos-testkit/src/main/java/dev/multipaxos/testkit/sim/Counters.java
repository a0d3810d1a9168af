package dev.multipaxos.testkit.sim;

import dev.multipaxos.Codec;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.testkit.history.Specification;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The replicated counters that simulated hosts run by default. There are three kinds: one uses a timer, one reacts to
 * the end of a client session, and one keeps its state in a file of its own.
 */
final class Counters implements Workload<Long, Long> {

    private static final long QUERY = -1;

    private final Function<Place, StateMachine<Long, Long>> factory;

    private Counters(Function<Place, StateMachine<Long, Long>> factory) {
        this.factory = factory;
    }

    /** {@return the workloads that hosts run by default} */
    static List<Workload<?, ?>> mixedWithRegisters() {
        return List.of(
                new Registers(),
                new Registers(),
                new Counters(place -> new Timer()),
                new Counters(place -> new Sessions()),
                stored());
    }

    static Counters stored() {
        return new Counters(place -> new Stored(place.directory().resolve("counter")));
    }

    @Override
    public StateMachine<Long, Long> stateMachine() {
        return new Counter();
    }

    @Override
    public StateMachine<Long, Long> stateMachine(Place place) {
        return factory.apply(place);
    }

    @Override
    public Codec<Long> commands() {
        return Codec.int64();
    }

    @Override
    public Codec<Long> answers() {
        return Codec.int64();
    }

    /**
     * Returns an amount to add. For the counter that uses a timer, an amount above 1 also sets the timer to fire after
     * that many milliseconds.
     */
    @Override
    public Long command(SplittableRandom random) {
        return random.nextInt(8) == 0 ? SimulatedHosts.randomMicros(random) / 1_000 : 1;
    }

    @Override
    public Long query(SplittableRandom random) {
        return QUERY;
    }

    @Override
    public Specification<Long, Long, Long> specification() {
        return Specification.of(0L, (sum, amount) -> {
            long after = amount == QUERY ? sum : sum + amount;
            return new Specification.Step<>(after, after);
        });
    }

    @Override
    public boolean snapshotsAreCanonical() {
        return true;
    }

    private static class Counter implements StateMachine<Long, Long> {
        long sum;
        long extra; // the state that a subclass adds

        @Override
        public Long apply(Context at, Long amount) {
            sum += amount;
            return sum;
        }

        @Override
        public Long query(Long query) {
            return sum;
        }

        @Override
        public Snapshot snapshot() {
            byte[] state = ByteBuffer.allocate(2 * Long.BYTES)
                    .putLong(sum)
                    .putLong(extra)
                    .array();
            return out -> out.write(state);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            read(new DataInputStream(in));
        }

        final void read(DataInputStream in) throws IOException {
            sum = in.readLong();
            extra = in.readLong();
        }
    }

    private static final class Timer extends Counter {
        @Override
        public Long apply(Context at, Long amount) {
            extra = amount > 1 ? at.logTime().toEpochMilli() + amount : extra;
            return super.apply(at, amount);
        }

        @Override
        public @Nullable Instant nextTimer() {
            return extra == 0 ? null : Instant.ofEpochMilli(extra);
        }

        @Override
        public void onTimer(Context at) {
            extra = 0;
        }
    }

    private static final class Sessions extends Counter {
        @Override
        public void sessionEnded(Context at, long session) {
            extra = extra * 31 + session;
        }
    }

    /** Rewrites one file at every third slot. */
    private static final class Stored extends Counter implements DurableStateMachine<Long, Long> {
        private final Path file;
        private final Map<Bytes, Bytes> entries = new LinkedHashMap<>();
        private long durableSlot;

        Stored(Path file) {
            this.file = file;
        }

        @Override
        public long open(Consumer<Entry> found) throws IOException {
            if (Files.exists(file)) {
                DataInputStream in = new DataInputStream(new ByteArrayInputStream(Files.readAllBytes(file)));
                durableSlot = in.readLong();
                read(in);
                while (in.available() > 0) {
                    entries.put(Bytes.wrap(in.readNBytes(in.readInt())), Bytes.wrap(in.readNBytes(in.readInt())));
                }
            }
            entries.forEach((key, value) -> found.accept(new Entry(key, value)));
            return durableSlot;
        }

        @Override
        public void executed(long slot, List<Entry> changed) {
            take(changed);
            if (slot % 3 == 0) {
                commit(slot);
            }
        }

        @Override
        public long durableSlot() {
            return durableSlot;
        }

        @Override
        public void install(long slot, List<Entry> all, InputStream in) throws IOException {
            read(new DataInputStream(in));
            entries.clear();
            take(all);
            commit(slot);
        }

        @Override
        public void restore(InputStream in) {
            DurableStateMachine.super.restore(in);
        }

        private void take(List<Entry> changed) {
            changed.forEach(entry -> entries.compute(entry.key(), (key, before) -> entry.value()));
        }

        private void commit(long slot) {
            try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file)))) {
                out.writeLong(slot);
                snapshot().writeTo(out);
                for (Map.Entry<Bytes, Bytes> entry : entries.entrySet()) {
                    for (Bytes part : List.of(entry.getKey(), entry.getValue())) {
                        out.writeInt(part.length());
                        out.write(part.toArray());
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            durableSlot = slot;
        }
    }
}
