package dev.multipaxos.runtime.calls;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.loop.Mail;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.session.ClientSession;
import dev.multipaxos.wire.ClientMessage.Status;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;

/**
 * Ends the calls of this node's application when the log has their commands executed here, and tells the event loop what became
 * of the node's session. The calls are those of {@link PendingProposals}.
 *
 * <p>Owned by the apply thread.
 */
public final class ProposalOutcomes {

    /** The session was opened. */
    private record Opened(long nonce, long session) implements Mail<CallEvents> {
        @Override
        public void deliverTo(CallEvents loop) {
            loop.proposals().onOpened(nonce, session);
        }
    }

    /** The session is gone. */
    private record Lost(long session) implements Mail<CallEvents> {
        @Override
        public void deliverTo(CallEvents loop) {
            loop.proposals().onLost(session);
        }
    }

    private final ClientSession<ProposeCall<?>> session;
    private final Mailbox<? extends CallEvents> mailbox;
    private long slot; // that is executed
    private volatile long answeredUpTo;

    /**
     * Begins.
     *
     * @param session of this node; the event loop's, but for the calls that end here
     * @param mailbox where the loop is told about the session
     */
    public ProposalOutcomes(ClientSession<ProposeCall<?>> session, Mailbox<? extends CallEvents> mailbox) {
        this.session = session;
        this.mailbox = mailbox;
    }

    void executes(long next) {
        slot = next;
    }

    long answeredUpTo() {
        return answeredUpTo;
    }

    /**
     * Slots are skipped, as a snapshot stands for them: a call that is open now may have been executed in one of them, and not
     * be remembered. One that is opened later cannot: the snapshot is older than its command.
     */
    void skipped() {
        session.forEachUnordered(ProposeCall::slotsSkipped);
    }

    /**
     * A command was executed.
     *
     * @return whether it is of this node's session
     */
    boolean ended(CommandReader command, Status status, Bytes answer) {
        if (command.kind() == Command.Kind.OPEN) {
            long asked = session.nonce();
            if (asked == 0 || command.session() != asked) { // a client may have called its own nonce 0
                return false;
            }
            mailbox.add(new Opened(asked, answer.toByteBuffer().getLong()));
            return true;
        }
        long own = session.id();
        if (own == 0 || command.session() != own) {
            return false;
        }
        if (command.kind() == Command.Kind.APPLY) {
            ProposeCall<?> call = session.find(command.sequence());
            if (call != null && call.session() == own && session.take(call)) {
                if (answeredUpTo != slot) {
                    answeredUpTo = slot;
                }
                call.seen(slot);
                end(call, status, answer);
            }
        }
        if (status == Status.SESSION_EXPIRED) {
            mailbox.add(new Lost(own));
        }
        return true;
    }

    /** Whatever a codec throws over an answer is the call's affair, and does not stop the node. */
    private static void end(ProposeCall<?> call, Status status, Bytes answer) {
        if (status == Status.QUERY_FAILED) {
            call.fail(new PaxosException.OutcomeUnknown(answer.toUtf8()));
            return;
        }
        try {
            call.end(status, answer);
        } catch (Throwable thrown) {
            call.fail(thrown);
        }
    }
}
