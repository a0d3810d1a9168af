package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.client.ClientMessage.Status;

/** Receives the result of each executed command, in log order, on the thread that executes it. */
@FunctionalInterface
public interface ResultSink {

    /** Discards all results. Used while the journal is replayed. */
    ResultSink NONE = (command, status, result) -> {};

    /**
     * Handles the result of a command.
     *
     * @param command a reader positioned at the command; the reader moves to the next command after this method returns
     * @param result the state machine's result, or the 8-byte id of a session that was opened
     */
    void ended(CommandReader command, Status status, Bytes result);
}
