package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.StateMachine;

/** Evaluates watches without an applier. */
final class Turns implements ApplyTurns.Runner<Runnable> {
    private Turns() {}

    /** Evaluates the watches that are due, in a turn that never ends. */
    static void reevaluate(Watches watches, StateMachine.Context at) {
        watches.reevaluate(() -> at, new ApplyTurns<>(new Turns()));
    }

    @Override
    public void run(Runnable task) {
        task.run();
    }

    @Override
    public boolean setAside(Runnable task) {
        return false;
    }

    @Override
    public long onReturned() {
        return 0;
    }

    @Override
    public boolean isStopping() {
        return false;
    }
}
