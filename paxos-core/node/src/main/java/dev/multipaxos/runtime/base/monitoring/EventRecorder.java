package dev.multipaxos.runtime.base.monitoring;

import org.jspecify.annotations.Nullable;

/**
 * Reports rare or slow operations of a node to Java Flight Recorder. Does nothing if the JVM does not include Flight
 * Recorder.
 */
interface EventRecorder {

    EventRecorder NONE = new EventRecorder() {};

    /** An operation in progress, which is recorded when it ends. */
    interface TimedEvent {
        /**
         * Ends the operation.
         *
         * @param slot the slot that the operation refers to, or 0
         * @param size the amount of work, or 0
         */
        void end(long slot, long size);
    }

    /** {@return the recorder for a node's events} A custom runtime image may lack the JFR module. */
    static EventRecorder of(int node) {
        return ModuleLayer.boot().findModule("jdk.jfr").isPresent() ? new JfrEventRecorder(node) : NONE;
    }

    /** Starts an event for a journal fsync. Returns null if the event is disabled. */
    default @Nullable TimedEvent sync() {
        return null;
    }

    /** Starts an event for applying a slot. Returns null if the event is disabled. */
    default @Nullable TimedEvent apply() {
        return null;
    }

    /** Starts an event for taking a snapshot. Returns null if the event is disabled. */
    default @Nullable TimedEvent snapshot() {
        return null;
    }

    /** Records a leader change, including the loss of the leader. */
    default void leaderChanged(int leader, long round) {}

    /** Records that the protocol stalled. */
    default void stalled(long nanos) {}
}
