package dev.multipaxos.sender;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ReadTerms;
import java.util.Arrays;

/** Assembles a client's frames in one reused array, which the write queue copies. Owned by the client's event loop. */
public final class SubmitFrames {

    /** A frame takes no further commands beyond this size, because a larger frame would delay its first command. */
    private static final int COMMANDS_BYTES_MAX = 256 * 1024;
    /** A generous upper bound for the bytes of a frame other than its commands. */
    private static final int HEAD_BYTES_MAX = 1_024;

    private final int commandsBytesMax;
    private byte[] commands = new byte[8 * 1024];
    private int bytes;
    private long timeoutNanos; // the longest time that a command of the current frame has left; 0 if none has any
    private long firstLeftNanos; // the time that the first of those commands has left; valid if timeoutNanos is not 0
    private long lastId;
    private boolean sheds;

    public SubmitFrames(int frameBytesMax) {
        this.commandsBytesMax = Math.min(COMMANDS_BYTES_MAX, frameBytesMax - HEAD_BYTES_MAX);
    }

    /** {@return the largest command that fits into a frame} */
    public static int payloadBytesMax(int frameBytesMax) {
        return frameBytesMax - HEAD_BYTES_MAX - Commands.OVERHEAD_BYTES;
    }

    /** {@return the id of the frame that is being assembled} */
    public long id() {
        return lastId + 1;
    }

    /**
     * {@return whether the current frame must end before a command is added} The leader knows only the longest time
     * that a command of a frame has left. A newer command must not make it serve older ones after their deadlines.
     */
    boolean endsBefore(int payloadBytes, long leftNanos, boolean isShedding) {
        return bytes > 0
                && (bytes + Commands.OVERHEAD_BYTES + payloadBytes > commandsBytesMax
                        || isShedding != sheds
                        || (timeoutNanos > 0 && !SessionQueue.isNoLonger(leftNanos, firstLeftNanos)));
    }

    /**
     * Adds a command of the application, which has the given time left until its deadline.
     *
     * @param isShedding whether the session is overloaded for the command's timeout
     */
    void add(Command command, long leftNanos, boolean isShedding) {
        sheds = isShedding;
        firstLeftNanos = timeoutNanos == 0 ? Math.max(0, leftNanos) : firstLeftNanos;
        timeoutNanos = Math.max(timeoutNanos, Math.max(1, leftNanos));
        add(command);
    }

    void add(Command command) {
        int needed = bytes + Commands.encodedBytes(command);
        if (needed > commands.length) {
            commands = Arrays.copyOf(commands, Math.max(needed, 2 * commands.length));
        }
        bytes = Commands.write(command, commands, bytes);
    }

    /** Queues the added commands, if any. Returns false if the queue is full. */
    boolean send(CommandLink to, boolean isPriority) {
        if (bytes == 0) {
            return true;
        }
        Bytes body = Bytes.wrap(commands, 0, bytes);
        int timeoutMillis = (int) Math.min(Integer.MAX_VALUE, (timeoutNanos + 999_999) / 1_000_000);
        ClientMessage submit = new ClientMessage.Submit(++lastId, body, timeoutMillis, sheds, isPriority);
        bytes = 0;
        timeoutNanos = 0;
        sheds = false;
        return to.offer(submit);
    }

    /** Queues a query under the next id. Returns false if the queue is full. */
    public boolean send(CommandLink to, ReadTerms terms, long known, Bytes query, boolean isFeed) {
        lastId++;
        return to.offer(new ClientMessage.Query(lastId, terms, known, query, isFeed));
    }
}
