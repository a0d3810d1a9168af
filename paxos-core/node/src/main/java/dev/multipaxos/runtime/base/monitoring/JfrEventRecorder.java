package dev.multipaxos.runtime.base.monitoring;

import jdk.jfr.Category;
import jdk.jfr.Event;
import jdk.jfr.FlightRecorder;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;
import jdk.jfr.Threshold;
import jdk.jfr.Timespan;
import org.jspecify.annotations.Nullable;

/**
 * The JFR events listed in {@code docs/guide/metrics.md}. Each timed event type has a static instance, which serves
 * only to check whether the type is enabled. As a result, no event is allocated while the type is disabled.
 *
 * <p>No event class is used until the process has started Flight Recorder. The first use of such a class initializes
 * the recorder's metadata, which would delay the node's first write.
 */
@SuppressWarnings("UnusedVariable") // the recorder reads the fields
final class JfrEventRecorder implements EventRecorder {

    /** The fields common to all events. */
    @Category("Multipaxos")
    @StackTrace(false)
    private abstract static class NodeEvent extends Event {
        @Label("Node")
        int node;
    }

    @Name("multipaxos.Force")
    @Label("Slow Force")
    @Category("Multipaxos")
    @StackTrace(false)
    @Threshold("20 ms")
    private static final class Force extends NodeEvent implements TimedEvent {
        private static final Force ANY = new Force();

        @Override
        public void end(long slot, long size) {
            commit();
        }
    }

    @Name("multipaxos.Apply")
    @Label("Slow Apply")
    @Category("Multipaxos")
    @StackTrace(false)
    @Threshold("20 ms")
    private static final class Apply extends NodeEvent implements TimedEvent {
        private static final Apply ANY = new Apply();

        @Label("Slot")
        long slot;

        @Label("Commands")
        long commands;

        @Override
        public void end(long ofSlot, long size) {
            slot = ofSlot;
            commands = size;
            commit();
        }
    }

    @Name("multipaxos.Snapshot")
    @Label("Snapshot")
    @Category("Multipaxos")
    @StackTrace(false)
    private static final class Taken extends NodeEvent implements TimedEvent {
        private static final Taken ANY = new Taken();

        @Label("Slot")
        long slot;

        @Label("Bytes")
        long bytes;

        @Override
        public void end(long ofSlot, long size) {
            slot = ofSlot;
            bytes = size;
            commit();
        }
    }

    @Name("multipaxos.LeaderChange")
    @Label("Leader Change")
    @Category("Multipaxos")
    @StackTrace(false)
    private static final class LeaderChange extends NodeEvent {
        @Label("Leader")
        int leader;

        @Label("Round")
        long round;
    }

    @Name("multipaxos.Stall")
    @Label("Stall")
    @Category("Multipaxos")
    @StackTrace(false)
    private static final class Stall extends NodeEvent {
        @Label("Stall Duration")
        @Timespan
        long stoodStill;
    }

    private final int node;

    JfrEventRecorder(int node) {
        this.node = node;
    }

    private <E extends NodeEvent> E start(E event) {
        event.node = node;
        event.begin();
        return event;
    }

    @Override
    public @Nullable TimedEvent sync() {
        return FlightRecorder.isInitialized() && Force.ANY.isEnabled() ? start(new Force()) : null;
    }

    @Override
    public @Nullable TimedEvent apply() {
        return FlightRecorder.isInitialized() && Apply.ANY.isEnabled() ? start(new Apply()) : null;
    }

    @Override
    public @Nullable TimedEvent snapshot() {
        return FlightRecorder.isInitialized() && Taken.ANY.isEnabled() ? start(new Taken()) : null;
    }

    @Override
    public void leaderChanged(int leader, long round) {
        if (!FlightRecorder.isInitialized()) {
            return;
        }
        LeaderChange event = new LeaderChange();
        event.node = node;
        event.leader = leader;
        event.round = round;
        event.commit();
    }

    @Override
    public void stalled(long nanos) {
        if (!FlightRecorder.isInitialized()) {
            return;
        }
        Stall event = new Stall();
        event.node = node;
        event.stoodStill = nanos;
        event.commit();
    }
}
