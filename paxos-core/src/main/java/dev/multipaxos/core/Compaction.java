package dev.multipaxos.core;

import dev.multipaxos.core.Message.Holds;
import java.util.List;

/**
 * Drops from memory what is not needed there ({@code docs/internals/protocol.md} §6): what all members hold, and, over the budget, what
 * this node holds durably and has executed. The disk keeps it.
 */
final class Compaction {

    /**
     * Everything, as a value.
     *
     * @param holds for each seat, the prefix that was said to be held there
     * @param clearedUpTo the prefix that every member holds and this node has executed
     * @param countdown ticks until this node says again what it holds
     * @param owedFrom the last slot before those that are executed, or will be, and on no disk of this node
     * @param owedUpTo the last of those, until a snapshot holds them; 0 if there are none
     */
    record State(List<Long> holds, long clearedUpTo, int countdown, long owedFrom, long owedUpTo)
            implements ReplicaState.Part {}

    private final int self;
    private final Parameters parameters;
    private final Members members;
    private final ReplicatedLog log;
    private final Learner learner;
    private final BySeat holds; // this node's own entry came back through its disk
    private long clearedUpTo; // at most what this node has executed; never falls within a life
    private int countdown;
    private long owedFrom; // above it, and up to owedUpTo, the disk has lost what the state machine gets from others
    private long owedUpTo;

    Compaction(int self, Parameters parameters, Members members, ReplicatedLog log, Learner learner) {
        this.self = self;
        this.parameters = parameters;
        this.members = members;
        this.log = log;
        this.learner = learner;
        this.holds = new BySeat(members.seats(), 0);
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
     * Says what this node holds, to the leader and through its own disk to itself, until everybody is known to hold it; and in any case while
     * the leader has to know it, since other members have come to decide.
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
        sayToItself(executed, effects);
        if (leader != 0 && leader != self) {
            effects.send(leader, new Holds(durable(executed)));
        }
    }

    /**
     * Where much is chosen between two heartbeats, memory would be full before the next one. So a node whose ring is
     * more than half full says what it holds at once, after each eighth of a ring that it has executed; and one that is
     * crowded, whenever it has executed something.
     *
     * @param before what it had executed
     */
    void onExecuted(long before, Effects effects) {
        long now = learner.executed();
        int eighth = Math.max(1, parameters.ring() / 8);
        boolean full = now / eighth > before / eighth && log.top() - log.base() > parameters.ring() / 2;
        if (full || isCrowded()) {
            sayToItself(now, effects);
        }
    }

    /** It comes back when it is durable, and then slots may leave memory. */
    private void sayToItself(long executed, Effects effects) {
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

    /** The seats from which it was said that this prefix is held. */
    long holding(long prefix) {
        return holds.atLeast(prefix);
    }

    /** What was said from a seat counts no more. */
    void forget(int seat) {
        holds.forget(seat);
    }

    /** How much of a prefix that this node has executed is on its disk, too. */
    private long durable(long prefix) {
        return owedUpTo == 0 ? prefix : Math.min(prefix, owedFrom);
    }

    /** A durable snapshot stands for the slots up to this one. That everybody holds them is not said by that. */
    void onSnapshot(long upTo) {
        if (upTo >= owedUpTo) {
            owedFrom = 0;
            owedUpTo = 0;
        } else {
            owedFrom = Math.max(owedFrom, upTo);
        }
    }

    /** A durable snapshot that came from another member took the place of the log up to this slot. */
    void install(long upTo) {
        onSnapshot(upTo);
        holds.raise(members.seatOf(self), upTo);
    }

    /** A leader finds out what everybody holds. */
    void clearAsLeader() {
        onCleared(durable(holds.min(members.needed())));
    }

    /** Everybody holds this prefix; this node clears what it has itself executed of it. */
    void onCleared(long upTo) {
        clearedUpTo = Math.max(clearedUpTo, Math.min(upTo, learner.executed()));
        drop();
    }

    /** Lets slots leave memory, never one that this node could not read back from its own disk. */
    void drop() {
        long held = Math.min(holdsOf(self), learner.executed());
        while (log.base() < held && (log.base() < clearedUpTo || isOverBudget())) {
            log.dropUpTo(log.base() + 1);
        }
    }

    /**
     * Whether memory holds more than it should, and some of that leaves soon: what is executed, once it is durable, or
     * what follows choices that the disk has lost, once others have sent these.
     */
    private boolean isCrowded() {
        return log.bytes() > parameters.memoryBytesMax() && learner.executed() != log.base();
    }

    /**
     * Whether a vote for another slot has to wait for memory. That is so, too, where the sender knows choices that this
     * node has to fetch: nothing that follows them can leave before they are here.
     */
    boolean isTooFullFor(Message.Accept accept) {
        long next = learner.chosenUpTo() + 1;
        boolean lacks = next <= accept.chosenUpTo() && !log.isChosen(next) && !log.isVotedAt(next, accept.ballot());
        return isCrowded() || (lacks && log.bytes() > parameters.retainedBytesMax());
    }

    /** Lets all slots leave memory that may, and sees to it that the other executed ones may soon. */
    void shed(Effects effects) {
        long done = learner.executed();
        sayToItself(done, effects);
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
