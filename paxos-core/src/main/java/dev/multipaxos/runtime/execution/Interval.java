package dev.multipaxos.runtime.execution;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.loop.Mail;
import dev.multipaxos.wire.Edge;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;

/**
 * What the state machine of this node came to in an interval of the log.
 *
 * @param from the first slot
 * @param upTo the last slot
 * @param commands whose answers are summed up; 0 if this node has not executed all of them
 * @param answers the sum over these answers
 * @param marks the last 2 bytes of the sum behind every so-manieth answer
 * @param marked which commands these were, in the same order
 * @param state the digest of the state behind the interval, if the application has one
 */
public record Interval(
        long from, long upTo, long commands, long answers, Bytes marks, List<Answered> marked, OptionalLong state)
        implements Mail<ExecutionEvents> {

    /** Where a command was answered. */
    record Answered(long slot, long session, long sequence) {
        @Override
        public String toString() {
            return "command " + sequence + " of session " + Long.toHexString(session) + " in slot " + slot;
        }
    }

    @Override
    public void deliverTo(ExecutionEvents loop) {
        loop.onInterval(this);
    }

    /**
     * Says it to other members.
     *
     * @param program what this node runs
     * @return the message
     */
    public Edge.CopyDigest digest(long program) {
        return new Edge.CopyDigest(upTo, program, commands, answers, marks, state);
    }

    /**
     * Finds the first command that was answered otherwise elsewhere, as far as the marks can tell.
     *
     * @param theirs what another member says of this interval, whose answers are others
     * @return which, for people
     */
    public String firstOther(Edge.CopyDigest theirs) {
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
                + (equal == 0 ? "from slot " + from + " on" : "behind " + marked.get(equal - 1))
                + (equal < marked.size() ? ", up to " + marked.get(equal) : "");
    }

    private static ByteBuffer buffer(Bytes bytes) {
        return ByteBuffer.wrap(bytes.array(), bytes.offset(), bytes.length());
    }
}
