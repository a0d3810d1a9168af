package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.core.Value;

/** Executes chosen slots, one after the other. */
@FunctionalInterface
public interface SlotExecution {

    /**
     * Executes a slot.
     *
     * @param slot the slot, which follows the previous one directly, or after the gap of a restore
     * @param value its chosen value
     * @param resultSink receives the result of each command
     * @throws IllegalStateException if the value cannot be read or the state machine throws; the message identifies the
     *     slot and the command
     */
    void execute(long slot, Value value, ResultSink resultSink);
}
