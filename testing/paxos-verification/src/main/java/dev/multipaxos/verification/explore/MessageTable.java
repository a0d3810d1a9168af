package dev.multipaxos.verification.explore;

import dev.multipaxos.core.Message;
import dev.multipaxos.core.Message.Accept;
import dev.multipaxos.core.Message.Accepted;
import dev.multipaxos.core.Message.Heartbeat;
import dev.multipaxos.core.Message.Prepare;
import dev.multipaxos.core.Message.Promise;
import dev.multipaxos.core.Message.Rejected;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Assigns an id to every message that was ever sent. The network is a set of these messages, each of which may arrive
 * at any time, repeatedly, or never. This models loss, delay, reordering and duplication without any counters.
 */
final class MessageTable {

    /** A message in flight, with frequently used fields precomputed. */
    static final class NumberedMessage {
        final int id;
        final int from;
        final int to;
        final Message message;
        final long ballot; // 0 if it has none
        final int slot; // the slot of an Accept; otherwise 0
        final long chosenUpTo; // the sender's chosen prefix; 0 if the message has none
        final boolean isPrepare;
        final boolean isResponse; // a promise or vote, which has an effect only once
        // For an Accept: the id of the heartbeat that reports the same chosen prefix (commit index).
        int watermark;

        private NumberedMessage(int id, int from, int to, Message message) {
            this.id = id;
            this.from = from;
            this.to = to;
            this.message = message;
            this.isPrepare = message instanceof Prepare;
            this.isResponse = message instanceof Promise || message instanceof Accepted;
            if (message instanceof Prepare prepare) {
                ballot = Local.number(prepare.ballot());
                slot = 0;
                chosenUpTo = 0;
            } else if (message instanceof Promise promise) {
                ballot = Local.number(promise.ballot());
                slot = 0;
                chosenUpTo = promise.chosenUpTo();
            } else if (message instanceof Accept accept) {
                ballot = Local.number(accept.ballot());
                slot = (int) accept.slot();
                chosenUpTo = accept.chosenUpTo();
            } else if (message instanceof Accepted accepted) {
                ballot = Local.number(accepted.ballot());
                slot = 0;
                chosenUpTo = accepted.chosenUpTo();
            } else if (message instanceof Heartbeat heartbeat) {
                ballot = Local.number(heartbeat.ballot());
                slot = 0;
                chosenUpTo = heartbeat.chosenUpTo();
            } else {
                ballot = 0;
                slot = 0;
                chosenUpTo = 0;
            }
        }

        @Override
        public String toString() {
            return from + " to " + to + ": " + message;
        }
    }

    private record Address(int from, int to, Message message) {}

    private final Bounds bounds;
    private final Map<Address, NumberedMessage> byAddress = new HashMap<>();
    private final List<NumberedMessage> byId = new ArrayList<>();

    MessageTable(Bounds bounds) {
        this.bounds = bounds;
    }

    NumberedMessage numberedMessage(int id) {
        return byId.get(id);
    }

    /** Returns the interned instance for a message. */
    NumberedMessage numberedMessage(int from, int to, Message message) {
        Address address = new Address(from, to, message);
        NumberedMessage known = byAddress.get(address);
        if (known != null) {
            return known;
        }
        NumberedMessage numberedMessage = new NumberedMessage(byId.size(), from, to, message);
        byAddress.put(address, numberedMessage);
        byId.add(numberedMessage);
        if (message instanceof Accept accept) {
            numberedMessage.watermark =
                    numberedMessage(from, to, new Heartbeat(accept.ballot(), accept.chosenUpTo(), 0, 0)).id;
        }
        return numberedMessage;
    }

    /**
     * Returns whether the modelled network carries a message. These messages are left out:
     *
     * <ul>
     *   <li>Pre-votes, heartbeat responses and progress reports ({@code Holds}). They affect only timing, which is
     *       arbitrary in this model.
     *   <li>Catch-up messages. The explorer models a catch-up as a single step instead.
     *   <li>Proposals for slots beyond the last explored slot. A membership change causes such proposals.
     *   <li>Rejections, and heartbeats that report no chosen slot, if state reduction is enabled ({@link
     *       Bounds#reduced}). Their only effect is that a node steps down or campaigns in a higher round, and the model
     *       already lets a node do so at any time.
     * </ul>
     */
    boolean isCarried(Message message) {
        if (message instanceof Heartbeat heartbeat) {
            return !bounds.reduced() || heartbeat.chosenUpTo() > 0;
        }
        return message instanceof Prepare
                || message instanceof Promise
                || (message instanceof Accept accept && accept.slot() <= bounds.slots())
                || message instanceof Accepted
                || (!bounds.reduced() && message instanceof Rejected);
    }

    /**
     * Returns a message without the details that cannot affect safety, if state reduction is enabled. A vote reports
     * how many slots its sender knows to be chosen, and this method sets that number to 0. The number only tells the
     * receiver from which node it could fetch missing values.
     */
    Message canonical(Message message) {
        return bounds.reduced() && message instanceof Accepted accepted
                ? new Accepted(accepted.ballot(), accepted.slots(), 0)
                : message;
    }

    /**
     * Returns whether a message can never again have a relevant effect, regardless of the order of the other messages.
     *
     * @param sender the current state of the sender
     * @param receiver the current state of the receiver
     * @param fragile whether the receiver may still crash, so that only its durable state counts
     */
    boolean isDead(NumberedMessage numberedMessage, Local sender, Local receiver, boolean fragile) {
        if (numberedMessage.isResponse) { // an abandoned ballot is never resumed
            return receiver.ballot != numberedMessage.ballot;
        }
        long promised = fragile ? receiver.promisedOnDisk : receiver.promised;
        if (numberedMessage.ballot < promised) {
            return true;
        }
        if (numberedMessage.isPrepare) { // an acceptor that has promised can only repeat its response
            return numberedMessage.ballot == promised
                    && (sender.ballot != numberedMessage.ballot || sender.hasProposedAll);
        }
        boolean knowsPrefix = numberedMessage.chosenUpTo <= (fragile ? receiver.chosenUpToOnDisk : receiver.chosenUpTo);
        return knowsPrefix && (numberedMessage.slot == 0 || hasVoted(numberedMessage, receiver, fragile));
    }

    /**
     * Returns the part of a message that still matters. Once the receiver has voted for an {@code Accept}, only the
     * commit index in that message matters. This method then returns the id of the heartbeat that reports the same
     * commit index.
     */
    int rest(NumberedMessage numberedMessage, Local receiver, boolean fragile) {
        return numberedMessage.slot > 0
                        && numberedMessage.chosenUpTo > 0
                        && hasVoted(numberedMessage, receiver, fragile)
                ? numberedMessage.watermark
                : numberedMessage.id;
    }

    /**
     * Returns whether the receiver has already voted for an {@code Accept}, so that a duplicate would only make it
     * repeat its response. If the receiver can still crash ({@code fragile}), a duplicate can have two further effects.
     * First, the receiver might write its commit index to disk, because the commit index is written along with votes.
     * Second, the receiver might send a vote that reached its disk but was not sent before a crash. For such a
     * receiver, this method therefore also requires that all explored slots are recorded as chosen on the receiver's
     * disk.
     */
    private boolean hasVoted(NumberedMessage accept, Local receiver, boolean fragile) {
        return (accept.slot <= receiver.base || receiver.votes[accept.slot] == accept.ballot)
                && (!fragile || receiver.recordedUpTo >= bounds.slots());
    }
}
