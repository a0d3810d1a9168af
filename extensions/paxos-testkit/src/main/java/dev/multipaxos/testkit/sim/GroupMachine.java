package dev.multipaxos.testkit.sim;

import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.host.HostedGroup;
import org.jspecify.annotations.Nullable;

/** The part of a simulated group's state machine that reports each command and event to the group's history. */
abstract class GroupMachine {

    /** The exception that {@code apply} throws when {@code throwsNext} is set. */
    static final class Thrown extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    final int group;
    long count; // the number of history entries that the state includes
    long hash;
    boolean throwsNext;

    private final HostInvariantChecker checker;

    GroupMachine(HostInvariantChecker checker, int group) {
        this.checker = checker;
        this.group = group;
    }

    /** {@return the {@code GroupMachine} of a running replica, or null if it has none} */
    static @Nullable GroupMachine of(HostedGroup.@Nullable Open<?, ?, ?> open) {
        Object machine = open == null ? null : open.machine();
        Object inner = machine instanceof ForwardingMachine outermost ? outermost.wrapped() : machine;
        return inner instanceof GroupMachine reporting ? reporting : null;
    }

    final GroupChecker checker() {
        return checker.group(group);
    }

    static long hash(long before, StateMachine.Context at, int what) {
        return ((before * 31 + at.slot()) * 31 + at.logTime().toEpochMilli()) * 31 + what;
    }

    final void enter(StateMachine.Context at, int what) {
        hash = hash(hash, at, what);
        checker().executed(++count, new GroupChecker.Line(at.slot(), what, hash), at.logTime());
    }
}
