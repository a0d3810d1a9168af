package dev.multipaxos.core;

import dev.multipaxos.bytes.Bytes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The content of a slot. Values are compared by content, so copies of a value on different nodes are equal. */
public sealed interface Value {

    /** The no-op. A leader uses it to fill a slot in which no earlier proposal can have been chosen. */
    NoOp NO_OP = new NoOp();

    /** {@return the number of payload bytes, which is counted against size limits} */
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
     * @param stampMillis the wall-clock time at which the leader closed the batch, in milliseconds since 1970. Log time
     *     is computed from this timestamp when the batch is executed ({@code docs/internals/protocol.md} §7)
     * @param commands the encoded commands, which are opaque to the protocol. The same bytes are used in every network
     *     frame and on every disk
     */
    record Batch(long stampMillis, Bytes commands) implements Value {
        @Override
        public int bytes() {
            return commands.length();
        }

        // A start calls this, and the generated method would keep the class loader (docs/decisions/0037).
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Batch that && stampMillis == that.stampMillis && commands.equals(that.commands);
        }

        @Override
        public int hashCode() {
            return Objects.hash(stampMillis, commands);
        }
    }

    /**
     * A membership change. Unless {@link Register} rejects the change, the new configuration starts to vote α slots
     * after the slot of this value, where α is the pipeline window.
     *
     * @param change the id of the change, by which a repeated request is recognized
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
     * @param version the slot of the {@link Reconfigure} that this value completes
     */
    record Settled(long version) implements Value {
        @Override
        public int bytes() {
            return 0;
        }
    }
}
