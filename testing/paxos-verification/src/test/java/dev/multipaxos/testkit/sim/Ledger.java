package dev.multipaxos.testkit.sim;

import dev.multipaxos.Codec;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of {@link SteppedHosts}. It counts and hashes the commands and events that it executes, and reports
 * each of them to the invariant checker.
 */
class Ledger extends GroupMachine implements StateMachine<Long, Long> {

    /** The types of groups. */
    enum Kind {
        SMALL,
        TIMED,
        /**
         * A group with large snapshots. After the ledger's count reaches {@code LARGE_FROM}, each snapshot needs its
         * own file.
         */
        LARGE,
        /** A group whose state machine implements {@code sessionEnded}. */
        HOLDING,
        /** A group whose state machine has its own durable store. */
        STORED
    }

    /** Every fourth command is long, so that journals grow. */
    static final Codec<Long> COMMANDS = new Codec<>() {
        @Override
        public Bytes encode(Long command) {
            return Bytes.wrap(
                    Arrays.copyOf(Codec.int64().encode(command).toArray(), command % 4 == 0 ? 3_000 : Long.BYTES));
        }

        @Override
        public Long decode(Bytes bytes) {
            return Codec.int64().decode(bytes.slice(0, Long.BYTES));
        }
    };

    static final int LARGE_BYTES = 66 << 10;
    private static final int LARGE_FROM = 5;

    long timerMillis; // Zero if no timer is set.

    boolean writesTooLittle;
    Runnable whileApplying = () -> {};
    Runnable whileWriting = () -> {};

    private final HostInvariantChecker witness;
    private final boolean isLarge;

    Ledger(HostInvariantChecker witness, int group, boolean isLarge) {
        super(witness, group);
        this.witness = witness;
        this.isLarge = isLarge;
    }

    /** {@return a command with the given number; the command also sets a timer unless {@code timer} is zero} */
    static long command(int number, Duration timer) {
        return timer.toMillis() << 32 | number;
    }

    @Override
    public Long apply(Context at, Long command) {
        if (throwsNext) {
            throw new Thrown();
        }
        whileApplying.run();
        enter(at, command.intValue());
        checker().returned(command.intValue(), count);
        return count;
    }

    @Override
    public Snapshot snapshot() {
        List<Long> state = writesTooLittle ? List.of() : List.of((long) group, count, hash, timerMillis);
        int padding = isLarge && count >= LARGE_FROM ? LARGE_BYTES : 0;
        return out -> {
            whileWriting.run();
            DataOutputStream data = new DataOutputStream(out);
            for (long number : state) {
                data.writeLong(number);
            }
            data.write(new byte[padding]);
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        DataInputStream data = new DataInputStream(in);
        long of = data.readLong();
        count = data.readLong();
        hash = data.readLong();
        timerMillis = data.readLong();
        data.readAllBytes();
        witness.check(group == 0 || of == group, "group %d is given a snapshot of group %d", group, of);
    }

    /** A ledger with a timer. */
    static final class Timed extends Ledger {
        Timed(HostInvariantChecker witness, int group) {
            super(witness, group, false);
        }

        @Override
        public Long apply(Context at, Long command) {
            if (command >> 32 != 0) {
                timerMillis = at.logTime().toEpochMilli() + (command >> 32);
            }
            return super.apply(at, command);
        }

        @Override
        public @Nullable Instant nextTimer() {
            return timerMillis == 0 ? null : Instant.ofEpochMilli(timerMillis);
        }

        @Override
        public void onTimer(Context at) {
            timerMillis = 0;
            enter(at, HostInvariantChecker.TIMER);
        }
    }

    /** A ledger that records the end of each session. */
    static final class Holding extends Ledger {
        Holding(HostInvariantChecker witness, int group) {
            super(witness, group, false);
        }

        @Override
        public void sessionEnded(Context at, long session) {
            enter(at, HostInvariantChecker.SESSION_ENDED);
        }
    }

    /** The durable contents of a store. */
    record Commit(long slot, long count, long hash, long timerMillis, Map<Bytes, Bytes> entries) {
        static final Commit NONE = new Commit(0, 0, 0, 0, Map.of());
    }

    /** A ledger with its own durable store. The ledger commits its state to the store at every third slot. */
    static final class Stored extends Ledger implements DurableStateMachine<Long, Long> {
        private final Map<Bytes, Bytes> entries = new LinkedHashMap<>();
        private final Consumer<Commit> store;
        private Commit durable;

        Stored(HostInvariantChecker witness, int group, Commit found, Consumer<Commit> store) {
            super(witness, group, false);
            this.durable = found;
            this.store = store;
        }

        @Override
        public long open(Consumer<Entry> found) {
            count = durable.count();
            hash = durable.hash();
            timerMillis = durable.timerMillis();
            entries.putAll(durable.entries());
            entries.forEach((key, value) -> found.accept(new Entry(key, value)));
            return durable.slot();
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
            return durable.slot();
        }

        @Override
        public void install(long slot, List<Entry> all, InputStream in) throws IOException {
            super.restore(in);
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
            durable = new Commit(slot, count, hash, timerMillis, new LinkedHashMap<>(entries));
            store.accept(durable);
        }
    }
}
