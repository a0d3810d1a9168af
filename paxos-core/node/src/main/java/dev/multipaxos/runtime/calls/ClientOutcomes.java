package dev.multipaxos.runtime.calls;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.ResponseEvent;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ResultsWriter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Sends command results to clients. For each connection, all results since the last flush are combined into one frame.
 * Once a session's first command has arrived on a connection, the session's results are routed to that connection. This
 * class does not track which commands the client is waiting for, because sending a result that the client does not
 * expect is harmless.
 *
 * <p>Owned by the apply thread.
 */
public final class ClientOutcomes {

    /** The maximum number of bytes that a result takes up in a frame, not counting the result's payload. */
    static final int RESULT_OVERHEAD_BYTES = 64;

    /** The maximum number of unused {@code ResultsWriter} buffers that are kept for reuse. */
    private static final int SPARES_MAX = 64;

    /**
     * {@link #flush} queues frames in the event loop's mailbox, and wakes the loop when it has finished. During a long
     * flush, the loop is also woken whenever this many more bytes have been queued. The loop can then drain the mailbox
     * before the mailbox overflows.
     */
    private static final int WAKE_BYTES = 64 << 10;

    private final int gatheredBytesMax;
    private final int responseBytesMax;
    private final Mailbox<? extends CallEvents> mailbox;
    private final Map<Long, Connection> bySession = new HashMap<>();
    private final Map<Long, Connection> byId = new HashMap<>();
    private final List<Connection> unflushed = new ArrayList<>();
    private final ArrayDeque<ResultsWriter> spares = new ArrayDeque<>();

    private long slot; // the slot being executed
    private volatile long respondedUpTo;
    private volatile boolean isHurried;

    // Consecutive commands often belong to the same session, so the last lookup is cached.
    private long lastSession;
    private @Nullable Connection lastConnection;

    /**
     * Creates the sender.
     *
     * @param gatheredBytesMax the maximum size of a frame of batched results. A client must be able to read such a
     *     frame even if the client does not know that the cluster has raised its limits
     * @param responseBytesMax the maximum size of one result; a large result gets its own frame if necessary
     * @param mailbox receives the frames
     */
    public ClientOutcomes(int gatheredBytesMax, int responseBytesMax, Mailbox<? extends CallEvents> mailbox) {
        this.gatheredBytesMax = gatheredBytesMax;
        this.responseBytesMax = responseBytesMax;
        this.mailbox = mailbox;
    }

    /**
     * Routes all later results of a session to a connection. An {@code OPEN} command creates a session, and so has no
     * session id yet. For such a command, {@code session} is the random number that the client chose to identify the
     * command.
     */
    void watch(long session, long connection) {
        Connection watcher = byId.computeIfAbsent(connection, Connection::new);
        Connection before = bySession.put(session, watcher);
        if (before != null && before != watcher) {
            before.sessions.remove(session);
        }
        watcher.sessions.put(session, Boolean.TRUE);
        lastConnection = null;
    }

    /** Removes a closed connection. */
    void forget(long connection) {
        Connection gone = byId.remove(connection);
        if (gone != null) {
            gone.sessions.keySet().forEach(bySession::remove);
            unflushed.remove(gone);
            lastConnection = null;
        }
    }

    void executes(long next) {
        slot = next;
    }

    long respondedUpTo() {
        return respondedUpTo;
    }

    void ended(CommandReader command, Status status, Bytes result) {
        if (bySession.isEmpty()) {
            return; // the usual case on a follower
        }
        long session = command.session();
        if (lastConnection == null || lastSession != session) {
            Connection found = bySession.get(session);
            if (found == null) {
                return;
            }
            lastConnection = found;
            lastSession = session;
        }
        Connection connection = lastConnection;
        if (result.length() + RESULT_OVERHEAD_BYTES > responseBytesMax) {
            String text = "the command was executed, but its result of " + result.length()
                    + " bytes does not fit into a frame of " + responseBytesMax;
            add(connection, command, Status.QUERY_FAILED, Bytes.utf8(text));
        } else {
            add(connection, command, status, result);
        }
        if (command.kind() == Command.Kind.OPEN
                || command.kind() == Command.Kind.CLOSE
                || status == Status.SESSION_EXPIRED) {
            bySession.remove(session);
            connection.sessions.remove(session);
            lastConnection = null;
        }
        if (command.kind() == Command.Kind.OPEN) {
            watch(result.toByteBuffer().getLong(), connection.id);
        }
    }

    /** Makes the next call of {@link #flushIfHurried} send the batched results. Any thread may call this. */
    void hurry() {
        isHurried = true;
    }

    void flushIfHurried() {
        if (isHurried) {
            isHurried = false;
            flush();
        }
    }

    private void add(Connection connection, CommandReader command, Status status, Bytes result) {
        int bytes = result.length() + RESULT_OVERHEAD_BYTES;
        if (connection.bytes + bytes > gatheredBytesMax) {
            send(connection);
            mailbox.wake();
        }
        ResultsWriter results = connection.results;
        if (results == null) {
            results = spares.isEmpty() ? new ResultsWriter() : spares.pop();
            connection.results = results;
            unflushed.add(connection);
        }
        results.add(command.session(), command.sequence(), status, result);
        connection.bytes += bytes;
    }

    /** Passes the batched results to the event loop. */
    void flush() {
        int unannouncedBytes = 0;
        for (Connection connection : unflushed) {
            unannouncedBytes += connection.bytes;
            send(connection);
            if (unannouncedBytes >= WAKE_BYTES) {
                unannouncedBytes = 0;
                mailbox.wake();
            }
        }
        if (unannouncedBytes > 0) {
            mailbox.wake();
        }
        unflushed.clear();
    }

    private void send(Connection connection) {
        ResultsWriter results = connection.results;
        if (results == null) {
            return;
        }
        results.slot(slot);
        respondedUpTo = slot;
        mailbox.addResponse(new ClientReply(connection.id, results.head(), results.body()), ClientLost::new);
        connection.results = null;
        connection.bytes = 0;
        if (spares.size() < SPARES_MAX) {
            results.clear();
            spares.push(results);
        }
    }

    /**
     * Queues a message for a client. If the queued responses exceed their limit, one of the clients is disconnected,
     * just as if it were reading too slowly. Any thread may call this.
     */
    public static void reply(Mailbox<? extends CallEvents> mailbox, long connection, ClientMessage message) {
        ClientReply reply = new ClientReply(connection, ClientCodec.head(message), ClientCodec.body(message));
        mailbox.addResponse(reply, ClientLost::new);
        mailbox.wake();
    }

    /** Reports that a client must be disconnected, because the queued responses have exceeded their limit. */
    public record ClientLost(long connection) implements LoopEvent<CallEvents> {
        @Override
        public void deliverTo(CallEvents loop) {
            loop.onClientLost(this);
        }
    }

    /** A frame for a client, made on the apply thread. */
    public record ClientReply(long connection, Bytes head, Bytes body) implements ResponseEvent<CallEvents> {
        @Override
        public int bytes() {
            return head.length() + body.length();
        }

        @Override
        public void deliverTo(CallEvents loop) {
            loop.onClientReply(this);
        }
    }

    /** A response that must be sent even if the member stops before its next turn. */
    public record LastReply(long connection, ClientMessage message) implements LoopEvent<CallEvents> {
        @Override
        public void deliverTo(CallEvents loop) {
            loop.onClientReply(new ClientReply(connection, ClientCodec.head(message), ClientCodec.body(message)));
        }
    }

    private static final class Connection {
        private final long id;
        private final Map<Long, Boolean> sessions = new HashMap<>();
        private @Nullable ResultsWriter results; // results since the last flush, or null
        private int bytes;

        Connection(long id) {
            this.id = id;
        }
    }
}
