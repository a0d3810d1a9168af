package dev.multipaxos.core;

import dev.multipaxos.core.Message.CatchUpReply;
import dev.multipaxos.core.Message.CatchUpRequest;
import java.util.ArrayList;
import java.util.List;

/**
 * Fetches missing chosen values, in chunks of limited size, from any member that has them. This class also serves such
 * requests from other nodes ({@code docs/internals/protocol.md} §6). Two ranges of slots may be missing, and they are
 * fetched independently. The first range follows the chosen prefix. The second range exists only while the state
 * machine is being rebuilt. It consists of slots that the disk has lost. These slots are at or below the log's base, so
 * they are not in memory either.
 */
final class CatchUp {

    /**
     * The complete state as an immutable value.
     *
     * @param chosenUpTo for each member index, the longest chosen prefix that the node has reported
     * @param above the fetch of the slots after the chosen prefix
     * @param lost the fetch of the lost slots that must be applied again
     */
    record State(List<Long> chosenUpTo, Fetch.State above, Fetch.State lost) implements ReplicaState.Part {}

    private final int self;
    private final Parameters parameters;
    private final Members members;
    private final ReplicatedLog log;
    private final Learner learner;
    private final PerMember chosenUpTo;
    private final Fetch above;
    private final Fetch lost;

    CatchUp(int self, Parameters parameters, Members members, ReplicatedLog log, Learner learner) {
        this.self = self;
        this.parameters = parameters;
        this.members = members;
        this.log = log;
        this.learner = learner;
        this.chosenUpTo = new PerMember(members.indexCount(), 0);
        this.above = new Fetch(parameters.heartbeatTicks(), parameters.electionTicks(), members::responseTicks);
        this.lost = new Fetch(parameters.heartbeatTicks(), parameters.electionTicks(), members::responseTicks);
    }

    /** Records the chosen prefix that a member reported. */
    void note(int node, long prefix) {
        // This node's own report is ignored, because the node may have lost the values of chosen slots.
        if (node != self) {
            chosenUpTo.raise(members.memberIndexOf(node), prefix);
        }
    }

    /** Returns the longest chosen prefix that another node has reported. */
    long known() {
        return chosenUpTo.max();
    }

    /** Returns whether this node lacks more chosen slots than a leader can have in flight. */
    boolean isFarBehind() {
        return known() - learner.chosenUpTo() > parameters.alpha();
    }

    /** Discards the reports of the member at this index. */
    void forget(int memberIndex) {
        chosenUpTo.forget(memberIndex);
        above.forget(memberIndex);
        lost.forget(memberIndex);
    }

    /** Returns the chosen prefix that the member at this index has reported. */
    long knownOf(int memberIndex) {
        return chosenUpTo.of(memberIndex);
    }

    /** Returns the last slot before the missing range that this fetch requests. */
    private long prefix(Fetch fetch) {
        return fetch == lost ? learner.handedOut() : learner.chosenUpTo();
    }

    /** Returns the highest slot that this fetch may request. */
    private long end(Fetch fetch) {
        return fetch == lost ? log.base() : log.end();
    }

    private boolean isBehind(Fetch fetch) {
        return prefix(fetch) < (fetch == lost ? log.base() : known());
    }

    /**
     * Returns whether more slots may be fetched. Slots that follow a lost range must stay in memory until the lost
     * range has been fetched. Such slots are therefore fetched only while they fit into the memory budget.
     */
    private boolean hasCapacity(Fetch fetch) {
        boolean piles = fetch == above && learner.isRebuilding();
        return prefix(fetch) < end(fetch) && !(piles && log.bytes() > parameters.retainedBytesMax());
    }

    /**
     * Requests missing slots from one member after another. The first request is delayed by one heartbeat interval,
     * because missing slots are usually already on their way.
     */
    void onTick(Effects effects) {
        onTick(above, effects);
        onTick(lost, effects);
    }

    private void onTick(Fetch fetch, Effects effects) {
        if (!isBehind(fetch)) {
            fetch.reset();
        } else if (hasCapacity(fetch) && fetch.isDue(prefix(fetch) + 1)) {
            sendRequest(fetch, nextProvider(fetch), effects);
        }
    }

    /**
     * Called when space may have been freed in the ring buffer that holds the slots in memory. If the last response
     * filled the buffer, this method immediately requests more slots from the same member. It does not send a request
     * if only a few of the missing slots would fit.
     */
    void onCapacityFreed(Effects effects) {
        long missing = known() - prefix(above);
        boolean worthwhile =
                hasCapacity(above) && log.end() - prefix(above) >= Math.min(parameters.alpha() / 2 + 1, missing);
        if (missing > 0
                && worthwhile
                && above.isServed(prefix(above))
                && chosenUpTo.of(above.target()) > prefix(above)) {
            sendRequest(above, above.target(), effects);
        }
    }

    /** Handles a node's report that its response is in transit, and returns whether this node awaits that response. */
    boolean onPending(int node) {
        int index = members.memberIndexOf(node);
        boolean awaitsLost = lost.onPending(index);
        return above.onPending(index) || awaitsLost;
    }

    private int nextProvider(Fetch fetch) {
        if (fetch.isPending() && fetch.target() >= 0) {
            return fetch.target();
        }
        for (int i = 1; i <= members.indexCount(); i++) {
            int index = Math.floorMod(fetch.target() + i, members.indexCount());
            if (reach(fetch, index) > prefix(fetch)) {
                return index;
            }
        }
        throw new IllegalStateException("no member is ahead of slot " + prefix(fetch));
    }

    /**
     * Returns the last slot that a member may have, as far as this node knows. This node itself is a source only for
     * lost slots, because its disk usually still has the slots after a lost range.
     *
     * <p>For another member, the result is the end of the chosen prefix that the member has reported. Once a request
     * goes unanswered, every member is assumed to have the longest prefix that any member has reported. Reports are not
     * conclusive: a member may since have lost a slot that it reported, and followers do not report to each other at
     * all.
     */
    private long reach(Fetch fetch, int memberIndex) {
        if (members.node(memberIndex) == self) {
            return fetch == lost ? log.base() : 0;
        }
        return fetch.isUnavailable() ? known() : chosenUpTo.of(memberIndex);
    }

    /** Requests the missing slots up to the next slot that this node knows to be chosen. */
    private void sendRequest(Fetch fetch, int memberIndex, Effects effects) {
        long first = prefix(fetch) + 1;
        fetch.onRequestSent(memberIndex, first);
        long most = Math.min(reach(fetch, memberIndex), end(fetch));
        long last = fetch == lost ? Math.max(first, most) : first;
        while (last < most && !log.isChosen(last + 1)) {
            last++;
        }
        effects.send(members.node(memberIndex), new CatchUpRequest(first, last, true));
    }

    /**
     * Immediately sends the requested slots that are in memory, and reads the other requested slots from the journal.
     * If the slots in memory were left for a second request, a busy node would evict them while it reads the journal,
     * and the requester would never catch up.
     */
    void onRequest(int from, CatchUpRequest message, Effects effects) {
        long first = message.fromSlot();
        long last = Math.min(message.toSlot(), learner.chosenUpTo());
        int bytesMax = message.inParts() ? parameters.responseBytes() : parameters.chunkBytes();
        if (first <= log.base() && first <= last) {
            effects.readLog(from, first, Math.min(last, log.base()), bytesMax);
            first = log.base() + 1;
            if (first > last) {
                return;
            }
        }
        List<Value> values = new ArrayList<>();
        long bytes = 0;
        for (long slot = first; slot <= last; slot++) {
            Value value = log.value(slot);
            bytes += value.bytes() + Parameters.ENTRY_OVERHEAD_BYTES;
            if (!values.isEmpty() && bytes > bytesMax) {
                break;
            }
            values.add(value);
        }
        reply(from, first, values, effects);
    }

    /** Sends values from memory or from the journal, in chunks. */
    void reply(int to, long fromSlot, List<Value> values, Effects effects) {
        int sent = 0;
        long bytes = 0;
        for (int i = 0; i < values.size(); i++) {
            int size = values.get(i).bytes() + Parameters.ENTRY_OVERHEAD_BYTES;
            if (i > sent && bytes + size > parameters.chunkBytes()) {
                reply(to, fromSlot + sent, values.subList(sent, i), true, effects);
                sent = i;
                bytes = 0;
            }
            bytes += size;
        }
        reply(to, fromSlot + sent, values.subList(sent, values.size()), false, effects);
    }

    private void reply(int to, long fromSlot, List<Value> values, boolean more, Effects effects) {
        effects.send(to, new CatchUpReply(fromSlot, values, learner.chosenUpTo(), more));
    }

    /**
     * Called after this node has learned the values in a reply. If the values advanced the fetch, this method
     * immediately requests more slots from the same member.
     */
    void onLearned(int from, CatchUpReply reply, Effects effects) {
        Fetch fetch = learner.isRebuilding() && reply.fromSlot() <= log.base() ? lost : above;
        long last = reply.fromSlot() + reply.values().size() - 1;
        boolean helped =
                fetch.requestedFrom() >= reply.fromSlot() && fetch.requestedFrom() <= last && prefix(fetch) >= last;
        int index = members.memberIndexOf(from);
        // A response may consist of several parts. Wait for the next part, unless the fetch is already past the end of
        // this reply, which means that a later part has arrived.
        if (helped && reply.more() && prefix(fetch) == last) {
            fetch.expectNextPart(last + 1);
        } else if (helped && isBehind(fetch) && hasCapacity(fetch) && reach(fetch, index) > prefix(fetch)) {
            sendRequest(fetch, index, effects);
        } else if (last < fetch.requestedFrom() && !reply.values().isEmpty() && !reply.more()) {
            fetch.onRepeated();
        }
    }

    State state() {
        return new State(chosenUpTo.toList(), above.state(), lost.state());
    }

    void restore(State state) {
        chosenUpTo.restore(state.chosenUpTo());
        above.restore(state.above());
        lost.restore(state.lost());
    }
}
