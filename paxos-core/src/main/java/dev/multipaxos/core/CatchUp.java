package dev.multipaxos.core;

import dev.multipaxos.core.Message.CatchUpReply;
import dev.multipaxos.core.Message.CatchUpRequest;
import java.util.ArrayList;
import java.util.List;

/**
 * Fetches chosen values in bounded chunks from any member that has them, and serves such requests ({@code
 * docs/internals/protocol.md} §6). Two ranges of slots may be missing: the slots after the chosen prefix and, while the
 * state machine is being rebuilt, the slots below the base that the disk has lost. The two are fetched independently.
 */
final class CatchUp {

    /**
     * The complete state as an immutable value.
     *
     * @param chosenUpTo for each seat, the longest chosen prefix that it has reported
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
        this.chosenUpTo = new PerMember(members.seats(), 0);
        this.above = new Fetch(parameters.heartbeatTicks(), parameters.electionTicks());
        this.lost = new Fetch(parameters.heartbeatTicks(), parameters.electionTicks());
    }

    /** Records the chosen prefix that a member reported. */
    void note(int node, long prefix) {
        if (node != self) { // This node is skipped, because it may have lost the values of chosen slots.
            chosenUpTo.raise(members.seatOf(node), prefix);
        }
    }

    /** Returns the longest chosen prefix that another node has reported. */
    long known() {
        return chosenUpTo.max();
    }

    /** Discards the reports of the member in this seat. */
    void forget(int seat) {
        chosenUpTo.forget(seat);
    }

    /** Returns the chosen prefix that the seat has reported. */
    long knownOf(int seat) {
        return chosenUpTo.of(seat);
    }

    /** Returns the last slot before the range that is missing. */
    private long prefix(Fetch fetch) {
        return fetch == lost ? learner.handedOut() : learner.chosenUpTo();
    }

    /** Returns the last slot that this fetch can accept. */
    private long end(Fetch fetch) {
        return fetch == lost ? log.base() : log.end();
    }

    private boolean isBehind(Fetch fetch) {
        return prefix(fetch) < (fetch == lost ? log.base() : known());
    }

    /**
     * Returns whether more slots may be fetched. Slots after a lost range stay in memory until the range is repaired,
     * so they are only fetched up to the memory budget.
     */
    private boolean hasCapacity(Fetch fetch) {
        boolean piles = fetch == above && learner.isRebuilding();
        return prefix(fetch) < end(fetch) && !(piles && log.bytes() > parameters.retainedBytesMax());
    }

    /**
     * Waits one heartbeat interval, since missing slots are usually in flight, then requests them from each member in
     * turn.
     */
    void onTick(Effects effects) {
        onTick(above, effects);
        onTick(lost, effects);
    }

    private void onTick(Fetch fetch, Effects effects) {
        if (!isBehind(fetch)) {
            fetch.reset();
        } else if (hasCapacity(fetch) && fetch.isDue(prefix(fetch) + 1)) {
            ask(fetch, nextProvider(fetch), effects);
        }
    }

    /**
     * Called when the ring may have more free capacity. If the last response filled the ring, this immediately requests
     * more from the same member, but avoids requests for only a few slots.
     */
    void onCapacityFreed(Effects effects) {
        long missing = known() - prefix(above);
        boolean worthwhile =
                hasCapacity(above) && log.end() - prefix(above) >= Math.min(parameters.alpha() / 2 + 1, missing);
        if (missing > 0
                && worthwhile
                && above.isAnswered(prefix(above))
                && chosenUpTo.of(above.asked()) > prefix(above)) {
            ask(above, above.asked(), effects);
        }
    }

    private int nextProvider(Fetch fetch) {
        for (int i = 1; i <= members.seats(); i++) {
            int seat = Math.floorMod(fetch.asked() + i, members.seats());
            if (reach(fetch, seat) > prefix(fetch)) {
                return seat;
            }
        }
        throw new IllegalStateException("no member is ahead of slot " + prefix(fetch));
    }

    /**
     * Returns the last slot that a member may have, as far as this node knows. The slots after a lost range are usually
     * on this node's own disk. Members that reported a slot as chosen may have lost it, while a member that has it may
     * never have reported it, because followers do not report to each other.
     */
    private long reach(Fetch fetch, int seat) {
        if (members.node(seat) == self) {
            return fetch == lost ? log.base() : 0;
        }
        return fetch.isUnanswered() ? known() : chosenUpTo.of(seat);
    }

    /** Requests the missing slots up to the next slot that this node knows to be chosen. */
    private void ask(Fetch fetch, int seat, Effects effects) {
        long first = prefix(fetch) + 1;
        fetch.ask(seat, first);
        long most = Math.min(reach(fetch, seat), end(fetch));
        long last = first;
        while (last < most && (fetch == lost || !log.isChosen(last + 1))) {
            last++;
        }
        effects.send(members.node(seat), new CatchUpRequest(first, last, true));
    }

    /**
     * Serves the slots in memory immediately, and the rest from the journal. Under load, slots leave memory while the
     * journal is being read, so a requester that was served from only one of the two would never catch up.
     */
    void onRequest(int from, CatchUpRequest message, Effects effects) {
        long first = message.fromSlot();
        long last = Math.min(message.toSlot(), learner.chosenUpTo());
        int bytesMax = message.inParts() ? parameters.answerBytes() : parameters.chunkBytes();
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
        int said = 0;
        long bytes = 0;
        for (int i = 0; i < values.size(); i++) {
            int size = values.get(i).bytes() + Parameters.ENTRY_OVERHEAD_BYTES;
            if (i > said && bytes + size > parameters.chunkBytes()) {
                reply(to, fromSlot + said, values.subList(said, i), true, effects);
                said = i;
                bytes = 0;
            }
            bytes += size;
        }
        reply(to, fromSlot + said, values.subList(said, values.size()), false, effects);
    }

    private void reply(int to, long fromSlot, List<Value> values, boolean more, Effects effects) {
        effects.send(to, new CatchUpReply(fromSlot, values, learner.chosenUpTo(), more));
    }

    /**
     * Called after the values of a reply were learned. If they made progress, immediately requests more from the same
     * member.
     */
    void onLearned(int from, CatchUpReply reply, Effects effects) {
        Fetch fetch = learner.isRebuilding() && reply.fromSlot() <= log.base() ? lost : above;
        long last = reply.fromSlot() + reply.values().size() - 1;
        boolean helped = fetch.askedFrom() >= reply.fromSlot() && fetch.askedFrom() <= last && prefix(fetch) >= last;
        int seat = members.seatOf(from);
        if (helped && reply.more() && prefix(fetch) == last) { // If the prefix is longer, a later part arrived first.
            fetch.expectNextPart(last + 1);
        } else if (helped && isBehind(fetch) && hasCapacity(fetch) && reach(fetch, seat) > prefix(fetch)) {
            ask(fetch, seat, effects);
        } else if (last < fetch.askedFrom() && !reply.values().isEmpty() && !reply.more()) {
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
