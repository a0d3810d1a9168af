package dev.multipaxos.wire;

import dev.multipaxos.bytes.Bytes;

/**
 * One command in a batch. A session assigns sequence numbers to the application's commands ({@code
 * docs/internals/protocol.md} §10).
 *
 * @param kind the kind of command
 * @param session the session id; for {@link Kind#OPEN}, a random number by which the client recognizes the response
 * @param sequence the number in the session, from 1; 0 for all kinds except {@link Kind#APPLY} and {@link Kind#SKIP}
 * @param acknowledgedBelow the lowest sequence whose result the client still awaits; results below it may be discarded
 * @param payload the application's bytes; empty for all kinds except {@link Kind#APPLY} and {@link Kind#RAISE}
 */
public record Command(Kind kind, long session, long sequence, long acknowledgedBelow, Bytes payload) {

    /** The kinds of commands. */
    public enum Kind {
        /** Runs once in the state machine. */
        APPLY,
        /** Opens a session. The result is the session id. */
        OPEN,
        /** Keeps a session from expiring. */
        KEEP_ALIVE,
        /** Ends a session. */
        CLOSE,
        /**
         * Raises the feature levels that all members must support, starting at this slot. The payload is the encoded
         * {@link FeatureLevels}. Only a leader creates this command, and only when all members understand it. It is
         * always the only command in its batch.
         */
        RAISE,
        /**
         * Takes the sequence number of a refused command, so that the later commands of an ordered session need not
         * wait for it. Only a leader creates this command, and only from {@link FeatureLevels#SESSIONS} on.
         */
        SKIP
    }

    /** {@return this command with another payload} */
    public Command withPayload(Bytes replacement) {
        return new Command(kind, session, sequence, acknowledgedBelow, replacement);
    }
}
