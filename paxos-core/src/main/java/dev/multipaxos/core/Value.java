package dev.multipaxos.core;

import dev.multipaxos.bytes.Bytes;

/** The content of a slot. Values are compared by content, so the same value is equal on all nodes. */
public sealed interface Value {

    /** Fills a slot in which no proposal can have been chosen. */
    NoOp NO_OP = new NoOp();

    /** {@return the number of payload bytes, for budgets} */
    int bytes();

    /** A value without commands. */
    record NoOp() implements Value {
        @Override
        public int bytes() {
            return 0;
        }
    }

    /**
     * The commands of one slot.
     *
     * @param stampMillis the leader's wall clock when it closed the batch, in milliseconds since 1970; log time is
     *     computed from it at execution ({@code docs/internals/protocol.md} §7)
     * @param commands the encoded commands, which are opaque to the protocol and identical in every frame and on every
     *     disk
     */
    record Batch(long stampMillis, Bytes commands) implements Value {
        @Override
        public int bytes() {
            return commands.length();
        }
    }

    /**
     * A membership change. The new configuration votes from α slots after this one, unless {@link Register} rejects the
     * change.
     *
     * @param change the id of the change, which identifies repeated requests
     * @param base the membership version that the change is based on
     * @param members the new configuration
     */
    record Reconfigure(long change, long base, Configuration members) implements Value {
        @Override
        public int bytes() {
            return members.size() * Long.BYTES * 2;
        }
    }

    /**
     * Completes a membership change. The new members hold every value that was chosen before they began to vote, so the
     * removed members are no longer needed.
     *
     * @param version the slot of the {@link Reconfigure} that made them members
     */
    record Settled(long version) implements Value {
        @Override
        public int bytes() {
            return 0;
        }
    }
}
