package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.Meters;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A fake event loop for journal tests. */
public final class JournalHost implements JournalJob.Context {

    final List<Long> durableTickets = new ArrayList<>(); // The reported counts of durable records.
    boolean calm = true;
    int handOvers;
    final AtomicInteger expirations = new AtomicInteger();

    /** {@return a job that does all writes on the journal thread} */
    public static JournalJob onThread(JournalWriter writer, Runnable wake) {
        return new JournalJob(
                writer,
                wake,
                JournalJob.OnLoop.NEVER,
                new JournalHost(),
                new SyncLatency(TimeSource.SYSTEM, 1, nanos -> {}),
                new Meters(1, TimeSource.SYSTEM));
    }

    @Override
    public boolean hasNoOtherWork() {
        return calm;
    }

    @Override
    public void flush() {
        handOvers++;
    }

    @Override
    public void durable(long ticket) {
        durableTickets.add(ticket);
    }

    @Override
    public void expireCalls() {
        expirations.incrementAndGet();
    }
}
