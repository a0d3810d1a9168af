package dev.multipaxos.transport.netty.client;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.sender.Delivery;
import dev.multipaxos.sender.RemoteCall;
import dev.multipaxos.sender.ResponseWindow;
import dev.multipaxos.service.CallOptions;
import dev.multipaxos.service.ConnectionPin;
import dev.multipaxos.transport.netty.client.connect.ConnectionActivity;
import dev.multipaxos.wire.Digest;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ReadTerms;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A client's command or query.
 *
 * @param <R> the result type
 */
public final class ClientCall<R> extends PendingCall<R> implements RemoteCall {

    /**
     * What a call asks for.
     *
     * @param freshness the freshness that a query requires; null for a command
     * @param bookmark records the last slot that the caller has seen; the call's result advances the bookmark
     * @param nearest whether the query should go to the nearest replica
     * @param known for a watch, the hash of the last result; otherwise 0
     */
    public record Request(
            @Nullable Freshness freshness, @Nullable Bookmark bookmark, boolean nearest, long known, boolean isFeed) {
        static final Request FEED = new Request(Freshness.of(Consistency.LINEARIZABLE), null, false, 0, true);
        private static final Request COMMAND = new Request(null, null, false, 0, false);

        public static Request command(@Nullable Bookmark bookmark) {
            return bookmark == null ? COMMAND : new Request(null, bookmark, false, 0, false);
        }

        /**
         * Creates a query. A read that needs no leader goes to the nearest replica. However, a local read with neither
         * a bookmark nor a staleness bound goes there only if {@code nearest} is true.
         */
        public static Request read(Freshness freshness, boolean nearest, long known) {
            ReadTerms terms = termsOf(freshness);
            return new Request(
                    freshness,
                    freshness.bookmark(),
                    nearest || (terms.hasFreshnessBound() && !terms.guarantee().needsLeader()),
                    known,
                    false);
        }
    }

    /** The name of the group; empty for a standalone cluster. */
    final String group;

    private final Request request;

    /** The hash of a watch's last result, which is sent with the watch's query; 0 for other calls. */
    long known;

    /** The call's position among the calls that were queued for its group's leader. */
    long position;

    final Bytes payload;

    /** The options are set before the call is submitted. */
    CallOptions options = CallOptions.NONE;

    /** The connection that has carried a query's last attempt. */
    @Nullable
    ConnectionActivity connection;

    /** Keeps that connection open; null unless the member has reported the attempt as running. */
    private @Nullable ConnectionPin runningPin;

    private boolean isFailureFinal;
    private final Codec<R> results;

    private final Delivery delivery = new Delivery();
    private int tries;

    private boolean isUnconfirmed;
    private long unconfirmedSinceNanos;
    private volatile boolean unwanted;

    private @Nullable Bytes result;

    public ClientCall(
            String group,
            Request request,
            Bytes payload,
            long deadlineNanos,
            Codec<R> results,
            ClientRequestBudget budget,
            Callbacks callbacks) {
        super(deadlineNanos, payload.length(), budget, callbacks);
        this.group = group;
        this.request = request;
        this.known = request.known();
        this.payload = payload;

        this.results = results;
    }

    public boolean isCommand() {
        return request.freshness() == null;
    }

    /** Fails a query that a watch must not repeat. */
    void failFinally(PaxosException why) {
        isFailureFinal = true;
        fail(why);
    }

    boolean isFailureFinal() {
        return isFailureFinal;
    }

    boolean prefersNearest() {
        return request.nearest();
    }

    boolean isFeed() {
        return request.isFeed();
    }

    /**
     * {@return the freshness requirements that are sent with a query to the given {@linkplain Route#hostedGroup group}}
     */
    public ReadTerms terms(int hostedGroup) {
        Freshness freshness = Objects.requireNonNull(request.freshness());
        return termsOf(hostedGroup == 0 ? freshness : freshness.inGroup(hostedGroup));
    }

    private static ReadTerms termsOf(Freshness freshness) {
        return ReadTerms.of(freshness.consistency().name(), freshness.afterSlot(), freshness.ageNanos());
    }

    @Override
    public Delivery delivery() {
        return delivery;
    }

    @Override
    public Bytes payload() {
        return payload;
    }

    @Override
    public long deadlineNanos() {
        return deadlineNanos;
    }

    public boolean isWatch() {
        return known != 0;
    }

    /** {@return the id of the group that sent this watch's earlier results; 0 if there is no such id} */
    public int watchedGroup() {
        Bookmark seen = request.bookmark();
        return isWatch() && seen != null ? seen.group() : 0;
    }

    /** Makes a watch's query return its result at once, instead of waiting until the result changes. */
    void stopLongPolling() {
        known = isWatch() ? Digest.NOTHING : 0;
    }

    @Override
    public boolean mayTakeEffect() {
        return isCommand() && mayHaveBeenApplied(Evidence.NONE);
    }

    /**
     * {@return whether the server may delay its response until it has something new to report} Flow control ignores
     * such calls.
     */
    boolean isLongPoll() {
        return isWatch() || isFeed();
    }

    @Override
    void end(@Nullable Throwable why) {
        endAttempt();
        super.end(why);
    }

    /** Records that a query was sent. */
    void markSent(long inFrame, long nowNanos, ResponseWindow through) {
        endAttempt();
        delivery.onSent(inFrame, nowNanos, isLongPoll() ? null : through);
        tries++;
    }

    /**
     * {@return how long it has been since a member confirmed that this watch's result is current} After each
     * confirmation, the clock starts only when this method is next called.
     */
    long unconfirmedNanos(long nowNanos) {
        if (!isUnconfirmed) {
            isUnconfirmed = true;
            unconfirmedSinceNanos = nowNanos;
        }
        return nowNanos - unconfirmedSinceNanos;
    }

    /**
     * Restarts the timeout of the current attempt, because the member has reported that the query is still running. The
     * first report pins the connection, except for calls that only wait there (feeds, locks) or have their own pin.
     */
    void markRunning(long nowNanos, ConnectionPin.@Nullable Anchor anchor) {
        delivery.restartTimeout(nowNanos);
        if (runningPin == null && options.pin() == null && !isFeed()) {
            runningPin = new ConnectionPin();
            runningPin.attach(anchor);
        }
    }

    void restartTimeout(long nowNanos) {
        delivery.restartTimeout(nowNanos);
    }

    /** {@return whether the member still reports the query as running} */
    boolean isRunning(long nowNanos, long timeoutNanos) {
        return runningPin != null
                && !Objects.requireNonNull(connection).isClosed()
                && ConnectionActivity.waitedNanos(connection, sentNanos(), nowNanos) <= timeoutNanos;
    }

    private void endAttempt() {
        delivery.leaveWindow();
        if (runningPin != null) {
            runningPin.release();
            runningPin = null;
        }
    }

    /** Ends a query with a member's response, or returns false if the query must be retried. */
    boolean endWith(ClientMessage.QueryResult response, int hostedGroup) {
        if (response.status() == ClientMessage.Status.OK) {
            delivery.onResponse(response.payload().length());
            succeed(response.payload(), hostedGroup, response.slot());
        } else if (response.status() == ClientMessage.Status.QUERY_FAILED) {
            String why = PeerText.oneLine(response.payload().toUtf8());
            fail(RefusalTexts.codeOfResponse(response.code(), why).attachTo(new PaxosException.QueryFailed(why)));
        } else if (response.status() == ClientMessage.Status.OVERLOADED) {
            fail(new PaxosException.Overloaded(
                    "the member is overloaded (Limits.pendingCalls, Limits.memoryBytes); try again later"));
        } else if (response.hasCausedStop()) {
            failFinally(
                    new PaxosException.QueryFailed("the query has stopped the member that ran it, and was not sent to"
                            + " another. Find the cause in that member's log before you repeat the query"));
        }
        return hasEnded();
    }

    /** Records that a query must be sent again. */
    void refused() {
        endAttempt();
        delivery.onRefused();
    }

    /**
     * Resets the number of tries after a member has reported that a watched result is unchanged. The next request is
     * then not counted as a retry.
     */
    void resetTries() {
        isUnconfirmed = false;
        tries = 0;
    }

    /** {@return the number of times a query was sent, including refused submissions} */
    public int tries() {
        return tries;
    }

    long sentNanos() {
        return delivery.sentNanos();
    }

    /** Abandons the call, which then ends soon. May be called from any thread. */
    void giveUp() {
        unwanted = true;
    }

    /** {@return whether the call was abandoned or its deadline has passed} */
    public boolean isDone(long nowNanos) {
        return unwanted || nowNanos - deadlineNanos >= 0;
    }

    /** {@return the digest of the result} The call must have succeeded. */
    long digest() {
        return Digest.of(Objects.requireNonNull(result));
    }

    @Override
    public void succeed(Bytes encoded, int hostedGroup, long slot) {
        if (!hasEnded()) {
            Bookmark bookmark = request.bookmark();
            if (bookmark != null && hostedGroup != 0) {
                bookmark.inGroup(hostedGroup).raise(slot); // Hosts always report the slot.
            } else if (bookmark != null) {
                bookmark.raise(slot == 0 ? Long.MAX_VALUE : slot);
            }
            result = encoded;
            end(null);
        }
    }

    @Override
    R result() {
        try {
            return results.decode(Objects.requireNonNull(result));
        } finally {
            Thread.interrupted(); // The codec may have set the interrupt flag, which would fail the callback.
        }
    }
}
