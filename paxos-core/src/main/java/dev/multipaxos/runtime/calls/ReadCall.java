package dev.multipaxos.runtime.calls;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Freshness;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.execution.ReadTask;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.wire.client.ReadTerms;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * A read by the local application.
 *
 * @param <T> the result type
 */
public final class ReadCall<T> extends Call<T> implements ReadTask {

    private final Freshness freshness;
    private final ReadTerms terms;
    private final Function<StateMachine.Context, T> query;

    public ReadCall(
            RequestBudget requestBudget,
            Freshness freshness,
            Function<StateMachine.Context, T> query,
            long deadlineNanos) {
        super(requestBudget, 0, deadlineNanos);
        this.freshness = freshness;
        this.terms = ReadTerms.of(freshness.consistency().name(), freshness.afterSlot(), freshness.ageNanos());
        this.query = query;
    }

    @Override
    public ReadTerms terms() {
        return terms;
    }

    @Override
    public void deliverTo(CallEvents loop) {
        loop.onRead(this);
    }

    @Override
    public boolean run(
            StateMachine.Context at,
            BooleanSupplier mayAnswer) { // an exception from the query fails the call, not the node
        if (isOver()) {
            return true;
        }
        T found;
        try {
            found = query.apply(at);
        } catch (Throwable thrown) {
            if (mayAnswer.getAsBoolean()) {
                fail(thrown);
            }
            return isOver();
        }
        if (mayAnswer.getAsBoolean()) {
            Bookmark bookmark = freshness.bookmark();
            if (bookmark != null) {
                bookmark.raise(at.slot());
            }
            succeed(found);
        }
        return isOver();
    }

    @Override
    void answered(NodeMeter meter, long nanos) {
        meter.readAnswered(freshness.consistency(), nanos);
    }

    @Override
    public void expire() {
        expire("the node was busy with other calls");
    }

    @Override
    public void expire(String why) {
        fail(new PaxosException.Unavailable("the deadline passed before the read could run: " + why));
    }
}
