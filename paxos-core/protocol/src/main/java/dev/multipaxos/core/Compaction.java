package dev.multipaxos.core;

import dev.multipaxos.core.Message.Holds;
import java.util.List;

/**
 * Evicts slots from memory ({@code docs/internals/protocol.md} §6). Normally a slot is evicted when all members hold
 * it. If memory is over budget, or this node is far behind, a slot is evicted as soon as this node holds it. Evicted
 * slots remain on disk.
 */
final class Compaction {

    /**
     * The complete state as an immutable value.
     *
     * @param holds for each member index, the prefix of the log that the node has reported holding
     * @param clearedUpTo the prefix that every member holds and this node has applied
     * @param countdown the ticks until this node next reports the prefix that it holds
     * @param owedFrom the last slot before the range that is missing from this node's disk. The slots in that range are
     *     fetched from other members and applied, but are not stored
     * @param owedUpTo the last slot of the missing range; 0 if there is no such range or a snapshot now covers it
     * @param owesReport whether the leader may not know that this node holds the cleared prefix
     */
    record State(List<Long> holds, long clearedUpTo, int countdown, long owedFrom, long owedUpTo, boolean owesReport)
            implements ReplicaState.Part {}

    private final int self;
    private final Parameters parameters;
    private final Members members;
    private final ReplicatedLog log;
    private final Learner learner;
    private final PerMember holds; // This node's own entry is only updated once the prefix is durable.
    private long clearedUpTo; // This is at most the last applied slot, and never decreases while the node is running.
    private int countdown;
    private long owedFrom; // The disk has lost the slots in (owedFrom, owedUpTo]. They are fetched from other members.
    private long owedUpTo;
    private boolean owesReport; // The current leader has not yet cleared the prefix that an earlier leader cleared.

    Compaction(int self, Parameters parameters, Members members, ReplicatedLog log, Learner learner) {
        this.self = self;
        this.parameters = parameters;
        this.members = members;
        this.log = log;
        this.learner = learner;
        this.holds = new PerMember(members.indexCount(), 0);
        this.countdown = parameters.heartbeatTicks();
        holds.set(members.memberIndexOf(self), learner.executed());
        if (learner.isRebuilding()) {
            owedFrom = learner.executed();
            owedUpTo = log.base();
        }
    }

    long clearedUpTo() {
        return clearedUpTo;
    }

    /**
     * Reports which prefix of the log this node holds. The report is sent to the leader, and also to this node itself,
     * which receives it after an fsync and thereby learns that the prefix is durable. The reports continue until all
     * members are known to hold the prefix. During a membership change the reports never stop, because the leader then
     * depends on them.
     */
    void onTick(int leader, Effects effects) {
        if (--countdown > 0) {
            return;
        }
        countdown = parameters.heartbeatTicks();
        long executed = learner.executed();
        if (executed == clearedUpTo
                && !owesReport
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
     * Resumes the reports for a new leader, which may have missed the message that the previous leader cleared a
     * prefix. Without a report from every member, the new leader would keep that prefix in memory while the group is
     * idle.
     */
    void onNewLeader() {
        owesReport = clearedUpTo > 0;
    }

    /**
     * Called after slots have been applied. This node evicts a slot only after its own report that it holds the slot
     * has been delivered back to it. With only one report per heartbeat, memory would fill up under load, so this
     * method sends additional reports. If the ring buffer of slots is more than half full, the node reports at
     * intervals of an eighth of the buffer's capacity, counted in applied slots. If the node is over its memory limit,
     * it reports after every applied slot.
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
        return holds.of(members.memberIndexOf(node));
    }

    void onHolds(int from, Holds message) {
        holds.raise(members.memberIndexOf(from), message.upTo());
    }

    /** Returns the indexes of the members that have reported holding this prefix. */
    long holding(long prefix) {
        return holds.atLeast(prefix);
    }

    /** Discards the reports of the member at this index. */
    void forget(int memberIndex) {
        holds.forget(memberIndex);
    }

    /**
     * Returns {@code prefix}, the last slot of an applied prefix. If the disk has lost slots in that prefix, returns
     * the last slot before the lost ones instead.
     */
    private long durable(long prefix) {
        return owedUpTo == 0 ? prefix : Math.min(prefix, owedFrom);
    }

    /**
     * Records that a durable snapshot covers the slots up to {@code upTo}. The snapshot does not imply that all members
     * hold those slots.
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
        holds.raise(members.memberIndexOf(self), upTo);
    }

    /** On the leader, marks the prefix that all members hold as cleared, which allows its slots to be evicted. */
    void clearAsLeader() {
        onCleared(durable(holds.min(members.needed())));
    }

    /**
     * Handles the message that all members hold the slots up to {@code upTo}. Those slots that this node has applied
     * are marked as cleared and are evicted.
     */
    void onCleared(long upTo) {
        owesReport &= upTo < clearedUpTo;
        clearedUpTo = Math.max(clearedUpTo, Math.min(upTo, learner.executed()));
        drop();
    }

    /** Evicts slots from memory. A slot is evicted only if this node can read it back from its own disk. */
    void drop() {
        long held = Math.min(holdsOf(self), learner.executed());
        while (log.base() < held && (log.base() < clearedUpTo || isOverBudget())) {
            log.dropUpTo(log.base() + 1);
        }
    }

    /**
     * Returns whether memory use is over its limit and some memory will be freed soon. Memory is freed in two ways.
     * Applied slots are evicted once they are durable. Slots that follow a range lost from the disk are evicted once
     * other members have sent that range.
     */
    private boolean isOverMemoryLimit() {
        return log.bytes() > parameters.memoryBytesMax() && learner.executed() != log.base();
    }

    /**
     * Returns whether this node must wait for free memory before it votes for another slot. The node waits if it is
     * over its memory limit. A lower limit applies while the node still lacks slots that the sender of the
     * {@code Accept} knows to be chosen. The reason is that the slots after this gap cannot be evicted until the gap is
     * filled.
     */
    boolean isTooFullFor(Message.Accept accept) {
        long next = learner.chosenUpTo() + 1;
        boolean lacks = next <= accept.chosenUpTo() && !log.isChosen(next) && !log.isVotedAt(next, accept.ballot());
        return isOverMemoryLimit() || (lacks && log.bytes() > parameters.retainedBytesMax());
    }

    /**
     * Evicts all slots that can be evicted now, and starts making the other applied slots durable so that they can be
     * evicted soon.
     */
    void shed(Effects effects) {
        reportToSelf(learner.executed(), effects);
        dropHeld();
    }

    /** Evicts all slots that this node holds, even if other members still need them. */
    void dropHeld() {
        log.dropUpTo(Math.min(learner.executed(), holdsOf(self)));
    }

    private boolean isOverBudget() {
        return log.top() - log.base() > parameters.ring() - parameters.alpha()
                || log.bytes() > parameters.retainedBytesMax();
    }

    State state() {
        return new State(holds.toList(), clearedUpTo, countdown, owedFrom, owedUpTo, owesReport);
    }

    void restore(State state) {
        holds.restore(state.holds());
        clearedUpTo = state.clearedUpTo();
        countdown = state.countdown();
        owedFrom = state.owedFrom();
        owedUpTo = state.owedUpTo();
        owesReport = state.owesReport();
    }
}
