package dev.multipaxos.runtime.calls;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.calls.Permission.Denial;
import dev.multipaxos.runtime.replication.peer.Outbox;
import dev.multipaxos.runtime.state.execution.ReadTask;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ReadTerms;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A client's request that waits like a read, and gets exactly one response. It counts against a budget until then. Any
 * thread may end the request.
 */
public abstract class ClientRequest implements ReadTask {

    /** The interval between reports that a request is still running. */
    static final long RUNNING_NANOS = 100_000_000;

    private static final int TEXT_CHARS_MAX = 500;

    /** The way back to the clients. */
    record Replies(Mailbox<? extends CallEvents> mailbox, Outbox outbox, int responseBytesMax) {}

    final ClientQueries.Source from;
    final long id;
    private final Replies replies;
    private final RequestBudget taken;
    private final int bytes;
    private final ReadTerms terms;
    private final AtomicBoolean done = new AtomicBoolean();
    private long reportedNanos; // when the request arrived or was last reported as running; owned by the event loop

    ClientRequest(
            Replies replies, ClientQueries.Source from, ClientMessage.Query query, RequestBudget taken, long nowNanos) {
        this.replies = replies;
        this.from = from;
        this.id = query.id();
        this.taken = taken;
        this.bytes = query.query().length();
        this.terms = query.terms();
        this.reportedNanos = nowNanos;
    }

    /** Truncates an error text, so that text from the application cannot overflow a frame. */
    public static Bytes clipped(String text) {
        return Bytes.utf8(text.length() <= TEXT_CHARS_MAX ? text : text.substring(0, TEXT_CHARS_MAX));
    }

    @Override
    public final long caller() {
        return from.connection();
    }

    @Override
    public final boolean isDone() {
        return done.get();
    }

    @Override
    public final ReadTerms terms() {
        return terms;
    }

    @Override
    public final void fail(Throwable cause) {
        end(Status.STOPPED);
    }

    final long reportedNanos() {
        return reportedNanos;
    }

    /** Tells the client that the request is still running, so that it is not repeated elsewhere. Event loop only. */
    final void reportRunning(long nowNanos) {
        if (nowNanos - reportedNanos >= RUNNING_NANOS) {
            reportedNanos = nowNanos;
            replies.outbox().sendToClient(from.connection(), ClientMessage.QueryResult.stillRunning(id));
        }
    }

    /** {@return why the client lacks a permission; null if it has it} This calls the application's authorizer. */
    final @Nullable Denial denial(Action action) {
        return Permission.ordinaryRefusal(from.caller(), action);
    }

    /** Returns whether the client has a permission, and otherwise ends the request. */
    final boolean authorize(Action action) {
        Denial denial = denial(action);
        if (denial != null) {
            end(Status.QUERY_FAILED, clipped(denial.text()), 0, denial.code());
        }
        return denial == null;
    }

    final void respond(Bytes result, long slot) {
        if (result.length() > replies.responseBytesMax()) {
            reject("the result of " + result.length() + " bytes does not fit into a frame of "
                    + replies.responseBytesMax());
        } else {
            end(Status.OK, result, slot, ErrorCode.NONE);
        }
    }

    /** Fails the request with a reason. */
    public final void reject(String why) {
        end(Status.QUERY_FAILED, clipped(why), 0, RefusalTexts.codeOfResponse(ErrorCode.NONE, why));
    }

    final void end(Status status) {
        end(status, Bytes.EMPTY, 0, ErrorCode.NONE);
    }

    private void end(Status status, Bytes payload, long slot, ErrorCode code) {
        if (finish()) {
            ClientOutcomes.reply(
                    replies.mailbox(),
                    from.connection(),
                    new ClientMessage.QueryResult(id, status, payload, slot, code));
        }
    }

    /** Ends the request, and returns whether it was still open, in which case the caller must send the response. */
    boolean finish() {
        boolean wasOpen = done.compareAndSet(false, true);
        if (wasOpen) {
            taken.leave(1, bytes);
        }
        return wasOpen;
    }
}
