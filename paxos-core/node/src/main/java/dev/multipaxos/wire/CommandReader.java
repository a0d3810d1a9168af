package dev.multipaxos.wire;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Command.Kind;

/**
 * Iterates over the commands of a batch in place. It is meant for hot paths, where allocating a {@link Command} would
 * cost 48 bytes of garbage per command on every member. The accessors refer to the current command; use {@link
 * #command} to get a copy that can be retained.
 * <p>Not thread-safe.
 */
public final class CommandReader {
    private final Bytes commands;
    private final int count;
    private int at; // The offset of the current command in the batch.
    private int next; // The offset of the next command.

    /**
     * Creates a reader positioned before the first command.
     *
     * @param commands an untrusted batch in the layout of {@link Commands}
     * @throws WireException if the batch is invalid
     */
    public CommandReader(Bytes commands) throws WireException {
        this.count = Commands.count(commands);
        this.commands = commands;
    }

    /** {@return the batch} */
    public Bytes commands() {
        return commands;
    }

    /** {@return how many commands the batch has} */
    public int count() {
        return count;
    }

    /**
     * Advances to the next command. Must be called once before the accessors are used.
     *
     * @return false if there are no more commands
     */
    public boolean next() {
        if (next == commands.length()) {
            return false;
        }
        at = next;
        next += bytes();
        return true;
    }

    /** Repositions the reader before the first command. */
    public void rewind() {
        next = 0;
    }

    /** {@return the kind of the current command} */
    public Kind kind() {
        return Commands.kindAt(commands, at);
    }

    /** {@return the session of the current command} */
    public long session() {
        return Commands.sessionAt(commands, at);
    }

    /** {@return the sequence number of the current command} */
    public long sequence() {
        return Commands.sequenceAt(commands, at);
    }

    /** {@return the lowest sequence whose result the client still awaits} */
    public long acknowledgedBelow() {
        return Commands.acknowledgedBelowAt(commands, at);
    }

    /** {@return the payload size in bytes} */
    public int payloadBytes() {
        return Commands.payloadBytesAt(commands, at);
    }

    /** {@return the application's bytes, as a slice of the batch} */
    public Bytes payload() {
        return commands.slice(at + Commands.OVERHEAD_BYTES, payloadBytes());
    }

    /** {@return the encoded size of the command in bytes} */
    public int bytes() {
        return Commands.OVERHEAD_BYTES + payloadBytes();
    }

    /** {@return the command as a value} */
    public Command command() {
        return new Command(kind(), session(), sequence(), acknowledgedBelow(), payload());
    }
}
