package dev.multipaxos.runtime.calls;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.sender.ClientSession;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.client.ClientMessage.Status;

/**
 * Completes the local application's calls when their commands are executed on this node, and notifies the event loop
 * when the node's session is opened or lost. The calls belong to {@link PendingProposals}.
 *
 * <p>Owned by the apply thread.
 */
public final class ProposalOutcomes {

    /** Reports that the session was opened. */
    private record Opened(long nonce, long session) implements LoopEvent<CallEvents> {
        @Override
        public void deliverTo(CallEvents loop) {
            loop.proposals().onOpened(nonce, session);
        }
    }

    /** Reports that a command was not executed yet, and must be resent. */
    private record Deferred(long session, long sequence, long sentFloor) implements LoopEvent<CallEvents> {
        @Override
        public void deliverTo(CallEvents loop) {
            loop.proposals().onDeferred(session, sequence, sentFloor);
        }
    }

    /** Reports that the session has expired. */
    private record Lost(long session) implements LoopEvent<CallEvents> {
        @Override
        public void deliverTo(CallEvents loop) {
            loop.proposals().onLost(session);
        }
    }

    private final ClientSession<ProposeCall<?>> ordinary;
    private final Mailbox<? extends CallEvents> mailbox;
    private long slot; // the slot being executed
    private volatile long respondedUpTo;

    /**
     * Creates the handler.
     *
     * @param session this node's session; the event loop owns it, but this class completes its calls on the apply
     *     thread
     * @param mailbox delivers the session events to the event loop
     */
    public ProposalOutcomes(ClientSession<ProposeCall<?>> session, Mailbox<? extends CallEvents> mailbox) {
        this.ordinary = session;
        this.mailbox = mailbox;
    }

    void executes(long next) {
        slot = next;
    }

    long respondedUpTo() {
        return respondedUpTo;
    }

    /**
     * Tells each pending call that this node has skipped slots by installing a snapshot. The command of such a call may
     * have been executed in a skipped slot, and its result may not have been retained. Later calls are not affected,
     * because the snapshot is older than their commands.
     */
    void skipped() {
        for (ClientSession<ProposeCall<?>> session = ordinary; session != null; session = session.priority()) {
            session.forEachUnordered(ProposeCall::slotsSkipped);
        }
    }

    /**
     * Handles the result of an executed command.
     *
     * @return whether the command belongs to a session of this node
     */
    boolean ended(CommandReader command, Status status, Bytes result) {
        ClientSession<ProposeCall<?>> priority = ordinary.priority();
        return ended(ordinary, command, status, result)
                || (priority != null && ended(priority, command, status, result));
    }

    private boolean ended(ClientSession<ProposeCall<?>> session, CommandReader command, Status status, Bytes result) {
        if (command.kind() == Command.Kind.OPEN) {
            long nonce = session.nonce();
            // The nonce is the random number that identifies an OPEN command. Here 0 means that no OPEN is pending, so
            // it must not match a client's OPEN whose nonce happens to be 0.
            if (nonce == 0 || command.session() != nonce) {
                return false;
            }
            mailbox.add(new Opened(nonce, result.toByteBuffer().getLong()));
            return true;
        }
        long own = session.id();
        if (own == 0 || command.session() != own) {
            return false;
        }
        if (status == Status.UNKNOWN) {
            mailbox.add(new Deferred(own, command.sequence(), command.acknowledgedBelow()));
            return true;
        }
        if (command.kind() == Command.Kind.APPLY) {
            session.onResult(result.length());
            ProposeCall<?> call = session.find(command.sequence());
            if (call != null && call.session() == own && session.take(call)) {
                if (respondedUpTo != slot) {
                    respondedUpTo = slot;
                }
                call.seen(slot);
                end(call, status, result);
            }
        }
        if (status == Status.SESSION_EXPIRED) {
            mailbox.add(new Lost(own));
        }
        return true;
    }

    /** An exception from the result codec fails the call, and does not stop the node. */
    private static void end(ProposeCall<?> call, Status status, Bytes result) {
        if (status == Status.QUERY_FAILED) {
            call.fail(new PaxosException.OutcomeUnknown(result.toUtf8()));
            return;
        }
        try {
            call.end(status, result);
        } catch (Throwable thrown) {
            call.fail(thrown);
        }
    }
}
