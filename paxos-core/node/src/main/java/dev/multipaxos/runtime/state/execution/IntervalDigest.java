package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.wire.HistoryDigest;
import dev.multipaxos.wire.peer.ControlMessage;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;

/**
 * The digests of this node's results and state for one interval of the log.
 *
 * @param from the first slot
 * @param upTo the last slot
 * @param commands the number of hashed results; 0 if this node has not executed all commands of the interval
 * @param resultsDigest the hash of these results
 * @param hasUnknown whether a result could not be encoded. Another build may have repaired that
 * @param marks samples of the running hash (its low 2 bytes), taken after every n-th command for a fixed n
 * @param marked the commands at which the samples were taken, in the same order as the samples
 * @param state the digest of the state after the interval, if the application provides one
 * @param history the digest of all values that this node has executed up to the end of the interval
 */
public record IntervalDigest(
        long from,
        long upTo,
        long commands,
        long resultsDigest,
        boolean hasUnknown,
        Bytes marks,
        List<ExecutedCommand> marked,
        OptionalLong state,
        HistoryDigest history)
        implements LoopEvent<ExecutionEvents> {

    /** Identifies an executed command. */
    record ExecutedCommand(long slot, long session, long sequence) {
        @Override
        public String toString() {
            return "command " + sequence + " of session " + session + " in slot " + slot;
        }
    }

    @Override
    public void deliverTo(ExecutionEvents loop) {
        loop.onInterval(this);
    }

    /**
     * Builds the message that reports these digests to other members.
     *
     * @param program the fingerprint of the code that this node runs
     * @param format the {@linkplain ResponseHasher#format format} of this node's hashes
     */
    public ControlMessage.ReplicaDigest digest(long program, int format) {
        return new ControlMessage.ReplicaDigest(
                upTo, program, commands, resultsDigest, hasUnknown ? 0 : format, marks, state, history, false);
    }

    /**
     * Finds the first command whose result differs on another member, as precisely as the samples in {@code marks}
     * allow.
     *
     * @param theirs the other member's digest of this interval, which differs from this node's digest
     * @return a human-readable description of the command or the range of commands
     */
    public String firstDifference(ControlMessage.ReplicaDigest theirs) {
        if (theirs.commands() != commands || theirs.marks().length() != marks.length()) {
            return "one of the commands in slots " + from + " to " + upTo;
        }
        ByteBuffer own = buffer(marks);
        ByteBuffer other = buffer(theirs.marks());
        int equal = 0;
        while (equal < marked.size() && own.getShort() == other.getShort()) {
            equal++;
        }
        long between = marked.isEmpty() ? 1 : Long.highestOneBit(commands / marked.size());
        if (equal < marked.size() && between == 1) {
            return marked.get(equal).toString();
        }
        return "one of the " + (equal < marked.size() ? between : commands % between) + " commands "
                + (equal == 0 ? "from slot " + from + " on" : "after " + marked.get(equal - 1))
                + (equal < marked.size() ? ", up to " + marked.get(equal) : "");
    }

    private static ByteBuffer buffer(Bytes bytes) {
        return ByteBuffer.wrap(bytes.array(), bytes.offset(), bytes.length());
    }
}
