package dev.multipaxos.testkit.ranges;

import dev.multipaxos.Codec;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.ManagedStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.machine.DiskRanges;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/**
 * A replica of a range (a group that stores a span of keys). It keeps its state in a store. At random moments it writes
 * to the store, flushes the store, or crashes. Like a host, it keeps a journal of commands, trims that journal, and
 * replays it after a crash. To its caller it must look exactly like a replica that keeps its state in the heap.
 */
final class CrashingReplica implements StateMachine<Request, Response> {

    private static final Bytes SESSION = Bytes.utf8("session");

    private record Logged(long slot, Instant logTime, Request command) implements Context {}

    final MemoryRangeStore store;
    private final String name;
    private final SplittableRandom random;
    private final DiskRanges ranges;
    private final List<Logged> journal = new ArrayList<>();
    private ManagedStateMachine<Request, Response> machine;
    private long slot;

    CrashingReplica(String name, SplittableRandom random) {
        this.name = name;
        this.random = random;
        this.store = new MemoryRangeStore(random);
        this.ranges = new DiskRanges(store, 256L << random.nextInt(16), group -> Optional::empty);
        restart();
    }

    void restart() {
        try {
            ranges.attach(1);
            machine = ranges.make(name, 1);
            List<DurableStateMachine.Entry> entries = new ArrayList<>();
            long stored = Math.max(0, machine.open(entries::add));
            journal.removeIf(logged -> logged.slot() <= stored);
            if (stored + journal.size() != slot || !entries.equals(entries(stored))) {
                throw new AssertionError("the store lacks durable slots: it has slot " + stored + " and " + entries);
            }
            journal.forEach(this::execute);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<DurableStateMachine.Entry> entries(long slot) {
        return slot == 0
                ? List.of()
                : List.of(new DurableStateMachine.Entry(SESSION, Codec.int64().encode(slot)));
    }

    void flush() {
        machine.requestFlush().join();
    }

    @Override
    public Response apply(Context at, Request command) {
        Logged logged = new Logged(++slot, at.logTime(), command);
        journal.add(logged);
        Response answer = execute(logged);
        journal.removeIf(old -> old.slot() <= machine.durableSlot());
        switch (random.nextInt(24)) {
            case 0 -> restart();
            case 1 -> flush();
            case 2, 3 -> ranges.tick();
            default -> {}
        }
        return answer;
    }

    private Response execute(Logged logged) {
        Response answer = machine.apply(logged, logged.command());
        if (random.nextInt(16) == 0) {
            ranges.tick();
        }
        machine.executed(logged.slot(), entries(logged.slot()));
        return answer;
    }

    @Override
    public Response query(Request query) {
        return machine.query(query);
    }

    @Override
    public OptionalLong digest(Context at) {
        return machine.digest(at);
    }

    @Override
    public Snapshot snapshot() {
        return machine.snapshot();
    }

    @Override
    public void restore(InputStream in) throws IOException {
        machine.install(slot + 1, entries(slot + 1), in);
        slot++;
        journal.clear();
    }
}
