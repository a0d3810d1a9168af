package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.state.clock.SessionGrace;
import java.util.List;
import java.util.function.Consumer;

/** Gives the event loop access to the session table, which belongs to the apply thread. */
public final class ExecutedSessions implements SessionGrace.Table {
    private final Execution<?, ?> execution;
    private final Applier apply;
    private final Mailbox<?> mailbox;

    public ExecutedSessions(Execution<?, ?> execution, Applier apply, Mailbox<?> mailbox) {
        this.execution = execution;
        this.apply = apply;
        this.mailbox = mailbox;
    }

    @Override
    public long logTimeMillis() {
        return execution.logTimeMillis();
    }

    @Override
    public long oldestUseMillis() {
        return execution.oldestSessionUseMillis();
    }

    @Override
    public void requestRenewable(Consumer<List<Long>> receiver) {
        apply.run(() -> {
            List<Long> ids = execution.renewableSessions();
            mailbox.add(loop -> receiver.accept(ids));
        });
    }
}
