package dev.multipaxos.runtime.loop;

import dev.multipaxos.NodeMeter;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.loop.Flight.Lasting;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.WireException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells those who measure a node, and Java's flight recorder, what it does. While there is nobody, no clock is read and
 * nothing is made. Thread-safe.
 */
public final class Meters {
    private static final Logger LOG = LoggerFactory.getLogger(Meters.class);

    /**
     * Something that somebody wants to know the duration of.
     *
     * @param nanos when it began
     * @param event of the flight recorder; null if that does not want to know
     */
    public record Begun(long nanos, @Nullable Lasting event) {
        private void end(long slot, long size) {
            if (event != null) {
                event.end(slot, size);
            }
        }
    }

    /** So many forces are kept for a meter that does not come back; it misses the next ones. */
    private static final int FORCES_MAX = 1_000;

    private final TimeSource time;
    private final Flight flight;
    private final List<NodeMeter> all = new CopyOnWriteArrayList<>();
    private final Queue<Long> forces =
            new ArrayBlockingQueue<>(FORCES_MAX); // that nobody was told of yet, in nanoseconds
    private final AtomicBoolean complained = new AtomicBoolean();

    /**
     * Begins with nobody who measures.
     *
     * @param node whose
     * @param time the clock
     */
    public Meters(int node, TimeSource time) {
        this.time = time;
        this.flight = Flight.of(node);
    }

    public void add(NodeMeter meter) {
        all.add(meter);
    }

    public void remove(NodeMeter meter) {
        all.remove(meter);
    }

    private @Nullable Begun begin(@Nullable Lasting event) {
        return event == null && all.isEmpty() ? null : new Begun(time.nanoTime(), event);
    }

    /** {@return a call that begins; null if nobody wants to know} */
    public @Nullable Begun call() {
        return begin(null);
    }

    /** {@return how long something has taken until now} */
    public long since(Begun begun) {
        return time.nanoTime() - begun.nanos();
    }

    /** {@return a force of the journal that begins; null if nobody wants to know} */
    public @Nullable Begun force() {
        return begin(flight.force());
    }

    /** The journal was forced. Told by {@link #tellForces}, as no code of the application may hold up the disk. */
    public void forced(@Nullable Begun begun) {
        if (begun != null) {
            long nanos = since(begun);
            begun.end(0, 0);
            if (!all.isEmpty()) {
                forces.offer(nanos);
            }
        }
    }

    /** Tells of the forces since the last time. By a thread that may be held up. */
    public void tellForces() {
        if (!all.isEmpty()) {
            for (Long next = forces.poll(); next != null; next = forces.poll()) {
                long nanos = next;
                tell(meter -> meter.journalForced(nanos));
            }
        }
    }

    /** {@return the execution of a slot that begins; null if nobody wants to know} */
    public @Nullable Begun apply() {
        return begin(flight.apply());
    }

    /** A slot was executed. */
    public void applied(@Nullable Begun begun, long slot, Value value) {
        if (begun != null && value instanceof Value.Batch batch) {
            long nanos = since(begun);
            int commands = count(batch);
            begun.end(slot, commands);
            tell(meter -> meter.slotExecuted(slot, commands, batch.bytes(), nanos));
        }
    }

    private static int count(Value.Batch batch) {
        try {
            return Commands.count(batch.commands());
        } catch (WireException e) {
            throw new IllegalStateException("it was executed", e);
        }
    }

    /** {@return a snapshot that is begun; null if nobody wants to know} */
    public @Nullable Begun snapshot() {
        return begin(flight.snapshot());
    }

    /** A snapshot was written. */
    public void wrote(@Nullable Begun begun, long slot, long bytes) {
        if (begun != null) {
            long nanos = since(begun);
            begun.end(slot, bytes);
            tell(meter -> meter.snapshotWritten(bytes, nanos));
        }
    }

    /** Another member leads, or none does. */
    public void leaderChanged(int leader, long round) {
        flight.leaderChanged(leader, round);
    }

    /** The loop has taken no turn for long. */
    public void stalled(long nanos) {
        flight.stalled(nanos);
    }

    /** Tells all of them something, whatever they make of it. */
    public void tell(Consumer<? super NodeMeter> news) {
        boolean interrupted = InterruptFlag.clear();
        for (NodeMeter meter : all) {
            try {
                news.accept(meter);
            } catch (Throwable thrown) { // its own business, and no reason to stop or to fail a call
                if (!complained.getAndSet(true)) {
                    LOG.warn("{} threw; the node goes on, and says so only once", meter, thrown);
                }
            }
            InterruptFlag.clear();
        }
        InterruptFlag.restore(interrupted);
    }
}
