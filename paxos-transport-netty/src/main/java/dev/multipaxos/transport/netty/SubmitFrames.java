package dev.multipaxos.transport.netty;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.ClientCodec;
import dev.multipaxos.wire.ClientMessage;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.ReadTerms;
import java.util.Arrays;
import java.util.function.Predicate;

/**
 * Puts a client's frames together, in one array that is used again and again: the writeQueue copies it. Owned by the client's event
 * loop.
 */
final class SubmitFrames {

    /** A frame is closed at this size; more in one frame would delay the first of them. */
    private static final int COMMANDS_BYTES_MAX = 256 * 1024;
    /** What a frame needs beside its commands, generously. */
    private static final int HEAD_BYTES_MAX = 1_024;

    private final int commandsBytesMax;
    private byte[] commands = new byte[8 * 1024];
    private int bytes;
    private long lastId;
    private Predicate<ClientMessage> queue = message -> false;

    SubmitFrames(WriteQueue writeQueue, int frameBytesMax) {
        this(frameBytesMax);
        queue = message ->
                writeQueue.offer(ClientCodec.head(message), ClientCodec.body(message)) == WriteQueue.Offer.QUEUED;
    }

    /** Makes frames for several groups, whose ids never repeat; {@link #sendTo} says where they go. */
    SubmitFrames(int frameBytesMax) {
        this.commandsBytesMax = Math.min(COMMANDS_BYTES_MAX, frameBytesMax - HEAD_BYTES_MAX);
    }

    /** {@return the largest command that fits into a frame} */
    static int payloadBytesMax(int frameBytesMax) {
        return frameBytesMax - HEAD_BYTES_MAX - Commands.OVERHEAD_BYTES;
    }

    /** {@return the id of the frame that is being put together} */
    long id() {
        return lastId + 1;
    }

    /** {@return whether a command should go into the next frame} */
    boolean isFullFor(int payloadBytes) {
        return bytes > 0 && bytes + Commands.OVERHEAD_BYTES + payloadBytes > commandsBytesMax;
    }

    void add(Command command) {
        int needed = bytes + Commands.encodedBytes(command);
        if (needed > commands.length) {
            commands = Arrays.copyOf(commands, Math.max(needed, 2 * commands.length));
        }
        bytes = Commands.write(command, commands, bytes);
    }

    /** Queues the commands that were added, if any. {@return false if there is no room for them} */
    boolean send() {
        if (bytes == 0) {
            return true;
        }
        Bytes body = Bytes.wrap(commands, 0, bytes);
        bytes = 0;
        lastId++;
        return offer(new ClientMessage.Submit(lastId, body));
    }

    /** Queues a query under the next id. {@return false if there is no room for it} */
    boolean send(ReadTerms terms, long known, Bytes query) {
        lastId++;
        return offer(new ClientMessage.Query(lastId, terms, known, query));
    }

    /** Queues a message that has no id of its own here. {@return false if there is no room for it} */
    boolean offer(ClientMessage message) {
        return queue.test(message);
    }

    /** The next frames go to something that copies them, and says whether it had room. */
    void sendTo(Predicate<ClientMessage> other) {
        queue = other;
    }
}
