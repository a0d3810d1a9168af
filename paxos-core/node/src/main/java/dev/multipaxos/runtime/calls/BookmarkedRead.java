package dev.multipaxos.runtime.calls;

import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.state.execution.ReadTask;
import dev.multipaxos.wire.client.ReadTerms;
import java.util.function.BooleanSupplier;

/**
 * A local read whose bookmark is ahead of this member. It waits for the bookmark's slot and for a read index, and runs
 * at whichever is executed first. A bookmark from another log may name a slot that this log never reaches.
 */
final class BookmarkedRead implements ReadTask {
    private final ReadTask read;
    private volatile boolean hasRun; // Only the apply thread writes.

    BookmarkedRead(ReadTask read) {
        this.read = read;
    }

    @Override
    public long caller() {
        return read.caller();
    }

    @Override
    public long deadlineNanos() {
        return read.deadlineNanos();
    }

    @Override
    public boolean isDone() {
        return hasRun || read.isDone();
    }

    @Override
    public void expire(String why) {
        read.expire(why);
    }

    @Override
    public void fail(Throwable cause) {
        read.fail(cause);
    }

    @Override
    public ReadTerms terms() {
        return read.terms();
    }

    @Override
    public boolean run(StateMachine.Context at, BooleanSupplier mayRespond) {
        if (!hasRun) {
            hasRun = read.run(at, mayRespond);
        }
        return hasRun;
    }
}
