package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StateMachineWrapper;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Calls the application's state machine, and clears the {@link InterruptFlag} after every call.
 */
final class InterruptClearingMachine<C, R> implements StateMachine<C, R>, StateMachineWrapper {
    private final StateMachine<C, R> machine;

    InterruptClearingMachine(StateMachine<C, R> machine) {
        this.machine = machine;
    }

    @Override
    public StateMachine<C, R> wrapped() {
        return machine;
    }

    @Override
    public R apply(Context at, C command) {
        try {
            return machine.apply(at, command);
        } finally {
            InterruptFlag.clear();
        }
    }

    @Override
    public R query(C query) {
        try {
            return machine.query(query);
        } finally {
            InterruptFlag.clear();
        }
    }

    @Override
    public R query(Context at, C query) {
        try {
            return machine.query(at, query);
        } finally {
            InterruptFlag.clear();
        }
    }

    @Override
    public @Nullable String topic(C commandOrQuery) {
        try {
            return machine.topic(commandOrQuery);
        } finally {
            InterruptFlag.clear();
        }
    }

    @Override
    public @Nullable Instant nextTimer() {
        try {
            return machine.nextTimer();
        } finally {
            InterruptFlag.clear();
        }
    }

    @Override
    public void onTimer(Context at) {
        try {
            machine.onTimer(at);
        } finally {
            InterruptFlag.clear();
        }
    }

    @Override
    public void sessionEnded(Context at, long session) {
        try {
            machine.sessionEnded(at, session);
        } finally {
            InterruptFlag.clear();
        }
    }

    @Override
    public R comparable(R response) {
        try {
            return machine.comparable(response);
        } finally {
            InterruptFlag.clear();
        }
    }

    @Override
    public OptionalLong digest(Context at) {
        try {
            return machine.digest(at);
        } finally {
            InterruptFlag.clear();
        }
    }

    @Override
    public Snapshot snapshot() {
        try {
            return machine.snapshot();
        } finally {
            InterruptFlag.clear();
        }
    }

    @Override
    public void restore(InputStream in) throws IOException {
        try {
            machine.restore(in);
        } finally {
            InterruptFlag.clear();
        }
    }
}
