package dev.multipaxos.runtime.base.monitoring;

import dev.multipaxos.NodeMeter;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.EventRecorder.TimedEvent;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.WireException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports a node's operations to the registered meters and to Java Flight Recorder. While no meter is registered and
 * Flight Recorder is not recording, this class reads no clock and allocates no object. Thread-safe.
 */
public final class Meters {
    private static final OneLineLog LOG = OneLineLog.of(Meters.class);

    /**
     * The start of an operation whose duration is measured.
     *
     * @param nanos the start time
     * @param event the flight recorder event; null if that event is disabled
     */
    public record TimerSample(long nanos, @Nullable TimedEvent event) {
        private void end(long slot, long size) {
            if (event != null) {
                event.end(slot, size);
            }
        }
    }

    /** The maximum number of fsync durations that are queued while a meter blocks. Further durations are dropped. */
    private static final int SYNCS_MAX = 1_000;

    private final TimeSource time;
    private final EventRecorder recorder;
    private final List<NodeMeter> all = new CopyOnWriteArrayList<>();
    private final Queue<Long> syncDurations =
            new ArrayBlockingQueue<>(SYNCS_MAX); // unreported fsync durations, in nanoseconds
    private final AtomicBoolean warned = new AtomicBoolean();

    /** Creates an instance without meters. */
    public Meters(int node, TimeSource time) {
        this.time = time;
        this.recorder = EventRecorder.of(node);
    }

    public void add(NodeMeter meter) {
        all.add(meter);
    }

    public void remove(NodeMeter meter) {
        all.remove(meter);
    }

    private @Nullable TimerSample begin(@Nullable TimedEvent event) {
        return event == null && all.isEmpty() ? null : new TimerSample(time.nanoTime(), event);
    }

    /** Starts measuring a call. Returns null if no meter is registered. */
    public @Nullable TimerSample call() {
        return begin(null);
    }

    /** {@return the nanoseconds since an operation began} */
    public long since(TimerSample sample) {
        return time.nanoTime() - sample.nanos();
    }

    /** Starts measuring a journal fsync. Returns null if it is not measured. */
    public @Nullable TimerSample sync() {
        return begin(recorder.sync());
    }

    /**
     * Records a completed fsync. {@link #reportFsyncs} reports it later, because application code must not delay the
     * disk.
     */
    public void synced(@Nullable TimerSample sample) {
        if (sample != null) {
            long nanos = since(sample);
            sample.end(0, 0);
            if (!all.isEmpty()) {
                syncDurations.offer(nanos);
            }
        }
    }

    /**
     * Notifies the meters of the fsyncs that have completed since the last call of this method. Called on a thread
     * where delays caused by application code are acceptable.
     */
    public void reportFsyncs() {
        if (!all.isEmpty()) {
            for (Long next = syncDurations.poll(); next != null; next = syncDurations.poll()) {
                long nanos = next;
                report(meter -> meter.journalForced(nanos));
            }
        }
    }

    /** {@return whether {@link #reportFsyncs} has anything to report} */
    public boolean hasFsyncs() {
        return !all.isEmpty() && !syncDurations.isEmpty();
    }

    /** Starts measuring the execution of a slot. Returns null if it is not measured. */
    public @Nullable TimerSample apply() {
        return begin(recorder.apply());
    }

    /** Reports that a slot was executed. */
    public void applied(@Nullable TimerSample sample, long slot, Value value) {
        if (sample != null && value instanceof Value.Batch batch) {
            long nanos = since(sample);
            int commands = count(batch);
            sample.end(slot, commands);
            report(meter -> meter.slotExecuted(slot, commands, batch.bytes(), nanos));
        }
    }

    private static int count(Value.Batch batch) {
        try {
            return Commands.count(batch.commands());
        } catch (WireException e) {
            throw new IllegalStateException("the commands of an executed batch cannot be counted", e);
        }
    }

    /** Starts measuring a snapshot. Returns null if it is not measured. */
    public @Nullable TimerSample snapshot() {
        return begin(recorder.snapshot());
    }

    /** Reports that a snapshot was written. */
    public void wrote(@Nullable TimerSample sample, long slot, long bytes) {
        if (sample != null) {
            long nanos = since(sample);
            sample.end(slot, bytes);
            report(meter -> meter.snapshotWritten(bytes, nanos));
        }
    }

    /** Reports a leader change, including the loss of the leader. */
    public void leaderChanged(int leader, long round) {
        recorder.leaderChanged(leader, round);
    }

    /** Reports that the loop has not run a turn for a long time. */
    public void stalled(long nanos) {
        recorder.stalled(nanos);
    }

    /** Passes an event to all meters, and catches their exceptions. */
    public void report(Consumer<? super NodeMeter> notification) {
        boolean interrupted = InterruptFlag.clear();
        for (NodeMeter meter : all) {
            try {
                notification.accept(meter);
            } catch (Throwable thrown) { // a faulty meter must not stop the node or fail a call
                if (!warned.getAndSet(true)) {
                    LOG.warn("{} threw; the node continues, and this is logged only once", meter, thrown);
                }
            }
            InterruptFlag.clear();
        }
        InterruptFlag.restore(interrupted);
    }
}
