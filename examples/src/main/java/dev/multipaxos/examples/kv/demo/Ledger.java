package dev.multipaxos.examples.kv.demo;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/** Records the outcome of each write of a {@link Workload}, as its client observed it. Thread-safe. */
public final class Ledger {

    /** The outcome of a write. */
    public enum WriteOutcome {
        /** The write was not proposed, or is known to have had no effect. */
        NONE,
        /** The write was acknowledged, so it must have been applied exactly once. */
        ACKNOWLEDGED,
        /** The write may have been applied, but at most once. */
        UNKNOWN
    }

    private final AtomicReferenceArray<@Nullable WriteOutcome> fates;
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicInteger unknown = new AtomicInteger();

    /**
     * Creates an empty ledger.
     *
     * @param size the number of writes
     */
    public Ledger(int size) {
        this.fates = new AtomicReferenceArray<>(size);
    }

    /**
     * Records the outcome of a write.
     *
     * @param index the write's index
     * @param writeOutcome its final outcome
     */
    void note(int index, WriteOutcome writeOutcome) {
        fates.set(index, writeOutcome);
        (writeOutcome == WriteOutcome.ACKNOWLEDGED ? acknowledged : unknown).incrementAndGet();
    }

    /**
     * Looks up a write.
     *
     * @param index the write's index
     * @return its outcome
     */
    public WriteOutcome writeOutcome(int index) {
        WriteOutcome writeOutcome = fates.get(index);
        return writeOutcome == null ? WriteOutcome.NONE : writeOutcome;
    }

    /** {@return how many writes were acknowledged} */
    public int acknowledged() {
        return acknowledged.get();
    }

    /** {@return the number of writes with an unknown outcome} */
    public int unknown() {
        return unknown.get();
    }
}
