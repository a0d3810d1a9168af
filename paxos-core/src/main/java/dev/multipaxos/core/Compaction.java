package dev.multipaxos.core;

import dev.multipaxos.core.Message.Holds;
import java.util.List;

/**
 * Evicts slots from memory ({@code docs/internals/protocol.md} §6). It evicts the slots that all members hold and, when
 * memory is over budget, those that this node has stored durably and applied. Evicted slots remain on disk.
 */
final class Compaction {

    /**
     * The complete state as an immutable value.
     *
     * @param holds for each seat, the prefix that it has reported holding
     * @param clearedUpTo the prefix that every member holds and this node has applied
     * @param countdown the ticks until this node next reports the prefix that it holds
     * @param owedFrom the last slot before the range that is, or will be, applied but is not on this node's disk
     * @param owedUpTo the last slot of that range, until a snapshot covers it; 0 if there is no such range
     */
    record State(List<Long> holds, long clearedUpTo, int countdown, long owedFrom, long owedUpTo)
            implements ReplicaState.Part {}

    private final int self;
    private final Parameters parameters;
    private final Members members;
    private final ReplicatedLog log;
    private final Learner learner;
    private final PerMember holds; // This node's own entry is only updated once the prefix is durable.
    private long clearedUpTo; // This is at most the last applied slot, and never decreases between restarts.
    private int countdown;
    private long owedFrom; // The disk has lost (owedFrom, owedUpTo], which is fetched from other members.
    private long owedUpTo;

    Compaction(int self, Parameters parameters, Members members, ReplicatedLog log, Learner learner) {
        this.self = self;
        this.parameters = parameters;
        this.members = members;
        this.log = log;
        this.learner = learner;
        this.holds = new PerMember(members.seats(), 0);
        this.countdown = parameters.heartbeatTicks();
        holds.set(members.seatOf(self), learner.executed());
        if (learner.isRebuilding()) {
            owedFrom = learner.executed();
            owedUpTo = log.base();
        }
    }

    long clearedUpTo() {
        return clearedUpTo;
    }

    /**
     * Reports the prefix that this node holds to the leader and, after an fsync, to itself. The reports continue until
     * all members are known to hold the prefix. They are always sent during a membership change, because the leader
     * then depends on them.
     */
    void onTick(int leader, Effects effects) {
        if (--countdown > 0) {
            return;
        }
        countdown = parameters.heartbeatTicks();
        long executed = learner.executed();
        if (executed == clearedUpTo
                && executed <= holdsOf(self)
                && members.register().isSettled()) {
            return;
        }
        reportToSelf(executed, effects);
        if (leader != 0 && leader != self) {
            effects.send(leader, new Holds(durable(executed)));
        }
    }

    /**
     * Under load, memory would fill up between two heartbeats. So a node whose ring is more than half full reports its
     * prefix to itself each time it has applied an eighth of a ring. A node that is over its memory limit does so
     * whenever it has applied a slot.
     *
     * @param before the last applied slot before this call
     */
    void onExecuted(long before, Effects effects) {
        long now = learner.executed();
        int eighth = Math.max(1, parameters.ring() / 8);
        boolean full = now / eighth > before / eighth && log.top() - log.base() > parameters.ring() / 2;
        if (full || isOverMemoryLimit()) {
            reportToSelf(now, effects);
        }
    }

    /**
     * Reports the applied prefix to this node itself. The message is delivered once the prefix is durable, and the
     * slots may then be evicted.
     */
    private void reportToSelf(long executed, Effects effects) {
        if (learner.recordedUpTo() < executed) {
            learner.recordChosenUpTo(effects);
        }
        if (holdsOf(self) < executed) {
            effects.send(self, new Holds(executed));
        }
    }

    private long holdsOf(int node) {
        return holds.of(members.seatOf(node));
    }

    void onHolds(int from, Holds message) {
        holds.raise(members.seatOf(from), message.upTo());
    }

    /** Returns the seats that have reported holding this prefix. */
    long holding(long prefix) {
        return holds.atLeast(prefix);
    }

    /** Discards the reports of the member in this seat. */
    void forget(int seat) {
        holds.forget(seat);
    }

    /** Returns how much of a prefix that this node has applied is also on its disk. */
    private long durable(long prefix) {
        return owedUpTo == 0 ? prefix : Math.min(prefix, owedFrom);
    }

    /**
     * Records that a durable snapshot covers the slots up to this one. That does not imply that all members hold them.
     */
    void onSnapshot(long upTo) {
        if (upTo >= owedUpTo) {
            owedFrom = 0;
            owedUpTo = 0;
        } else {
            owedFrom = Math.max(owedFrom, upTo);
        }
    }

    /** Records that a durable snapshot from another member has replaced the log up to this slot. */
    void install(long upTo) {
        onSnapshot(upTo);
        holds.raise(members.seatOf(self), upTo);
    }

    /** On the leader, clears the prefix that all members hold. */
    void clearAsLeader() {
        onCleared(durable(holds.min(members.needed())));
    }

    /** Given a prefix that all members hold, clears the part that this node has applied. */
    void onCleared(long upTo) {
        clearedUpTo = Math.max(clearedUpTo, Math.min(upTo, learner.executed()));
        drop();
    }

    /** Evicts slots from memory, but never one that this node could not read back from its own disk. */
    void drop() {
        long held = Math.min(holdsOf(self), learner.executed());
        while (log.base() < held && (log.base() < clearedUpTo || isOverBudget())) {
            log.dropUpTo(log.base() + 1);
        }
    }

    /**
     * Returns whether memory is over its limit and some of it will be freed soon: applied slots once they are durable,
     * or the slots after a lost range once other members have sent that range.
     */
    private boolean isOverMemoryLimit() {
        return log.bytes() > parameters.memoryBytesMax() && learner.executed() != log.base();
    }

    /**
     * Returns whether a vote for another slot must wait for memory. That is also the case if this node still has to
     * fetch slots that the sender knows to be chosen, because no later slot can be evicted before they arrive.
     */
    boolean isTooFullFor(Message.Accept accept) {
        long next = learner.chosenUpTo() + 1;
        boolean lacks = next <= accept.chosenUpTo() && !log.isChosen(next) && !log.isVotedAt(next, accept.ballot());
        return isOverMemoryLimit() || (lacks && log.bytes() > parameters.retainedBytesMax());
    }

    /** Evicts all slots that can be evicted now, and makes the other applied slots evictable soon. */
    void shed(Effects effects) {
        long done = learner.executed();
        reportToSelf(done, effects);
        log.dropUpTo(Math.min(done, holdsOf(self)));
    }

    private boolean isOverBudget() {
        return log.top() - log.base() > parameters.ring() - parameters.alpha()
                || log.bytes() > parameters.retainedBytesMax();
    }

    State state() {
        return new State(holds.toList(), clearedUpTo, countdown, owedFrom, owedUpTo);
    }

    void restore(State state) {
        holds.restore(state.holds());
        clearedUpTo = state.clearedUpTo();
        countdown = state.countdown();
        owedFrom = state.owedFrom();
        owedUpTo = state.owedUpTo();
    }
}
