package dev.multipaxos.runtime.calls;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.execution.ReplacedJar;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.RefusalTexts;
import java.util.Objects;

/**
 * A pending {@link dev.multipaxos.service.ServiceLink#callLeader}. The thread that receives the response completes the
 * future, which avoids a thread handoff.
 *
 * @param <R> the response type
 */
public final class LeaderCall<R> extends Call<R> {

    private final Bytes request;
    private final Codec<R> responses;

    // The following fields are owned by the event loop.
    int target; // the node whose response is awaited; 0 if there is none
    long retryNanos; // when the request is sent again
    boolean wasSent;
    String delay = "the node was busy with other calls"; // the reason that is reported at the deadline

    /** Creates a call that has already been counted against its budget, with the size of the request. */
    public LeaderCall(RequestBudget requestBudget, Bytes request, Codec<R> responses, long deadlineNanos) {
        super(requestBudget, request.length(), deadlineNanos);
        this.request = request;
        this.responses = responses;
    }

    Bytes request() {
        return request;
    }

    @Override
    public void deliverTo(CallEvents loop) {
        loop.leaderCalls().add(this);
    }

    /** Completes the call with a response. Any thread may call this. */
    @SuppressWarnings("NullAway") // the result is null only if the service responded with null
    void onResponse(Bytes response) {
        R decoded;
        try {
            decoded = Objects.equals(response, responses.encodeNull()) ? null : responses.decode(response);
        } catch (Throwable thrown) {
            onFailure("its response cannot be decoded: " + ReplacedJar.reason(thrown));
            return;
        }
        succeed(decoded);
    }

    /** Fails the call because the service could not handle it. Any thread may call this. */
    void onFailure(String why) {
        fail(RefusalTexts.codeOfResponse(ErrorCode.NONE, why)
                .attachTo(new PaxosException.QueryFailed("the request to the leader failed: " + why)));
    }

    @Override
    public void expire() {
        String message = "the leader did not respond before the deadline: " + delay;
        fail(
                wasSent
                        ? new PaxosException.OutcomeUnknown(message + "; the request may have been handled")
                        : new PaxosException.Unavailable(message + "; the request was not sent"));
    }
}
