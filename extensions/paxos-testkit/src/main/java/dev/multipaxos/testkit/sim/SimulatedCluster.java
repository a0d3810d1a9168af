package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The processes of a simulation, and the queue of events that drives them in one thread. The processes are either
 * standalone nodes ({@link NodeSimulation}) or hosts ({@link SimulatedHosts}). Times are in microseconds.
 *
 * @param <P> the kind of process
 */
abstract class SimulatedCluster<P extends SimulatedProcess> {

    private static final long HASH_MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final PriorityQueue<Event> queue = new PriorityQueue<>();
    private long sequence;
    private long now;
    private boolean faultsStopped;
    private boolean isFrozen;
    private final List<Runnable> afterThaw = new ArrayList<>();
    private long events;
    private long traceHash;
    private long elections;
    private long crashes;
    // A violation that was found in code whose caller would swallow an exception.
    private @Nullable AssertionError found;

    /** {@return the processes, ordered by their ids, which start at 1} */
    abstract List<P> nodes();

    final P node(int id) {
        return nodes().get(id - 1);
    }

    abstract SimulatedNetwork network();

    abstract Observer observer();

    /** Restarts a process after a random delay. */
    abstract void restartLater(P node);

    final void crash(SimulatedProcess node, boolean powerLost) {
        crashes++;
        node.note(Step.Kind.CRASH, () -> powerLost ? "loses power" : "is killed");
        node.crash(powerLost);
    }

    // ---- frames

    /** Observes a frame that enters the network, and returns the number that identifies the frame in the trace. */
    abstract long sent(int from, int to, SimulatedNetwork.Parcel parcel);

    /** Observes a frame that reaches a running process, and returns the bytes to deliver. */
    abstract Bytes arrives(SimulatedNetwork.Flight flight);

    /**
     * {@return whether the simulation stopped one of the two processes after their successful handshake} The simulation
     * usually does this when a peer has admitted an {@link Impostor}.
     */
    boolean endsAtHandshake(SimulatedProcess connector, SimulatedProcess target) {
        return false;
    }

    // ---- events

    final long now() {
        return now;
    }

    /** {@return the simulated microseconds in which the slowest clock advances by the given time} */
    final long onSlowestClock(Duration time) {
        return onSlowestClock(time, nodes());
    }

    static long onSlowestClock(Duration time, List<? extends SimulatedProcess> processes) {
        return processes.stream()
                .mapToLong(process -> process.clock().micros(time.toNanos()))
                .max()
                .orElse(0);
    }

    final void at(
            long time,
            Event.Kind kind,
            @Nullable SimulatedProcess node,
            int incarnation,
            long detail,
            Runnable action) {
        queue.add(new Event(time, sequence++, kind, node, incarnation, detail, action));
    }

    /** Schedules an event in the environment after a delay. */
    final void after(long micros, Runnable action) {
        at(now + micros, Event.Kind.FAULT, null, 0, 0, action);
    }

    /** Runs the next event, and throws the first violation that has been found. */
    final void step() {
        Event event = queue.remove();
        advanceTo(event.time());
        SimulatedProcess node = event.node();
        if (node != null) {
            if (event.incarnation() != 0 && event.incarnation() != node.incarnationNumber()) {
                return;
            }
            if (node.pausedUntil() > now) {
                at(node.pausedUntil(), event.kind(), node, event.incarnation(), event.detail(), event.action());
                return;
            }
        }
        events++;
        traceHash = mix(
                traceHash,
                now ^ (long) event.kind().name().hashCode() << 40,
                event.detail() ^ (node == null ? 0 : node.id()));
        observer().event(progress(), now);
        event.action().run();
        afterEvent();
        throwIfViolated();
    }

    abstract void afterEvent();

    /** Runs all events up to the given time. */
    final void runUntil(long time) {
        while (!queue.isEmpty() && queue.element().time() <= time) {
            step();
        }
        advanceTo(time);
    }

    /**
     * Runs on after a condition has missed its bound, for three times as long again.
     *
     * @return the words that tell whether the condition was only late
     */
    final String lateOrNever(long startMicros, BooleanSupplier condition) {
        long endMicros = now + 3 * (now - startMicros);
        boolean holds = false;
        while (!holds && now < endMicros) {
            runUntil(now + Swarm.TICK_MICROS);
            holds = condition.getAsBoolean();
        }
        return (holds ? " (late, after " : " (not even after ") + (now - startMicros) / 1_000 + " ms)";
    }

    /** Advances the clock without running events. */
    final void advanceTo(long time) {
        now = Math.max(now, time);
    }

    /**
     * Reports a violation from a context in which throwing an exception would not end the run. For example, a node
     * catches the exceptions of queries, and a future catches the exceptions of its callbacks. The run ends after the
     * current event.
     */
    final void found(Throwable wrong) {
        if (found == null) {
            found = wrong instanceof AssertionError error ? error : new AssertionError(wrong.toString(), wrong);
        }
    }

    /** {@return the first violation that was reported to {@link #found}, or else the given exception} */
    final Throwable firstViolation(Throwable caught) {
        return found == null ? caught : found;
    }

    final void throwIfViolated() {
        if (found != null) {
            throw found;
        }
    }

    /** Ends the injection of faults. */
    final void stopFaults() {
        faultsStopped = true;
        network().liftLimits();
    }

    /** Begins the frozen phase: ends the injection of faults, and keeps those that last. */
    final void freeze() {
        stopFaults();
        isFrozen = true;
        observer().world(() -> "the faults are frozen");
        nodes().forEach(node -> node.disk().freeze());
    }

    final void thaw() {
        isFrozen = false;
        afterThaw.forEach(Runnable::run);
    }

    final void whenThawed(Runnable action) {
        afterThaw.add(action);
    }

    final boolean isHealing() {
        return faultsStopped && !isFrozen;
    }

    final boolean isFrozen() {
        return isFrozen;
    }

    final boolean faultsStopped() {
        return faultsStopped;
    }

    // ---- counters

    static long mix(long hash, long one, long other) {
        long mixed = (hash ^ one) * HASH_MULTIPLIER;
        mixed = (mixed ^ mixed >>> 32 ^ other) * HASH_MULTIPLIER;
        return mixed ^ mixed >>> 29;
    }

    /** {@return how far the run has advanced: in events for standalone nodes, and in milliseconds for hosts} */
    long progress() {
        return events;
    }

    final long events() {
        return events;
    }

    final void elected() {
        elections++;
    }

    /** {@return the outcome of a run in which the given number of slots was executed} */
    final Result result(long seed, long choices) {
        return new Result(
                seed,
                events,
                traceHash,
                choices,
                elections,
                crashes,
                now / 1_000,
                observer().coverage());
    }
}
