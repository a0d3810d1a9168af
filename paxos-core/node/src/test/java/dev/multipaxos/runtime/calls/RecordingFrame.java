package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.wire.CommandReader;
import java.util.ArrayList;
import java.util.List;

/** A frame that records what its sender would be told. */
final class RecordingFrame extends CommandFrame {
    final List<String> told = new ArrayList<>();

    RecordingFrame(RequestBudget.Account sender, int timeoutMillis, boolean sheds, long nowNanos) {
        super(sender, command -> null, timeoutMillis, sheds, false, nowNanos);
    }

    @Override
    void onDeferred(int leader) {
        throw new AssertionError("the frame has already passed the intake");
    }

    @Override
    void onOverBudget(CommandReader commands, int leader) {
        throw new AssertionError("the frame has already passed the intake");
    }

    @Override
    boolean onChecked(BatchSplitter pieces, boolean leading, int leader) {
        return leading;
    }

    @Override
    void onDropped(int count) {
        told.add("dropped " + count);
    }

    @Override
    void onOverloaded(long session, long firstSequence, int count) {
        told.add("refused " + count);
    }
}
