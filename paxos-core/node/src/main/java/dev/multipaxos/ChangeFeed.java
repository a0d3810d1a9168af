package dev.multipaxos;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.state.metadata.GroupMetadata;
import dev.multipaxos.util.ApplicationFailure;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.Names;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.client.FeedRequest;
import dev.multipaxos.wire.client.FeedResponse;
import dev.multipaxos.wire.stored.StoredCursor;
import dev.multipaxos.work.LongWaits;
import dev.multipaxos.work.ScopedCarrier;
import dev.multipaxos.work.WorkScope;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the commands that a group has executed, in order. Each command appears once, even if retries have put it in
 * the log several times. The consumer pulls pages, so a slow consumer never delays commands. See {@code
 * docs/guide/change-feed.md}.
 *
 * <p>All methods are thread-safe, and none blocks. A callback that is chained to a returned future is allowed to block.
 * The futures fail with a {@link ChangeFeedException} or with a {@link PaxosException}. Every call is safe to retry.
 *
 * <p>Every request needs a leader. A witness cannot serve the feed, but it keeps the retained log and passes it on.
 *
 * <p><b>Retention.</b> Every member keeps its journal from the oldest {@link Cursor} onwards. Changes that no cursor
 * retains can disappear at any time. The log is released early in two cases:
 *
 * <ul>
 *   <li>The cursor is {@linkplain Cursor#isOverLimit over its limit}. A cursor is also over its limit if the log after
 *       it has more than 32,768 separate runs of commands that were not executed, such as duplicates from retries.
 *   <li>A member's disk is low on space. That member logs a warning and trims its journal regardless of the cursors. It
 *       then serves the feed from the other members' logs.
 * </ul>
 *
 * <p>A host compacts its journal by copying the records that are still needed, so it copies the retained log again in
 * each compaction. The retained log also keeps its encryption key, so a cursor that lags delays the end of a key
 * rotation.
 *
 * <p><b>Restores.</b> A cluster or group that is restored or recovered continues at much higher positions. Reading from
 * an earlier position, and opening or committing a restored cursor, fails with {@link
 * ChangeFeedException.Reason#TRUNCATED}.
 *
 * @param <C> the type of commands
 */
public final class ChangeFeed<C> {
    /** The default limit on the amount of log that the members keep for a {@link Cursor}: 1 GiB. */
    public static final long RETAINED_BYTES = GroupMetadata.RETAINED_BYTES;

    private static final Duration WAIT_MAX = Duration.ofSeconds(5);

    /**
     * A position in the log, which is the same on all members. The positions of consecutive changes may have gaps.
     *
     * @param slot the slot, starting at 1; see {@link StateMachine.Context#slot}
     * @param index the index within the slot, starting at 0
     */
    public record Position(long slot, int index) implements Comparable<Position> {
        /** Checks that the slot is positive and the index is not negative. */
        public Position {
            if (slot < 1 || index < 0) {
                throw new IllegalArgumentException(
                        "slots start at 1 and indexes at 0, but the position is " + slot + "/" + index);
            }
        }

        /** {@return the position from which to resume after the change at this position} */
        public Position next() {
            return new Position(slot, index + 1);
        }

        @Override
        public int compareTo(Position other) {
            return slot == other.slot ? Integer.compare(index, other.index) : Long.compare(slot, other.slot);
        }
    }

    /**
     * An executed command.
     *
     * @param command the command, as the state machine received it
     * @param <C> the type of commands
     */
    public record Change<C>(Position position, C command) {}

    /**
     * The result of a read.
     *
     * @param changes up to 256 KiB of commands, or one larger command. An empty list does not mean that the end of the
     *     log was reached
     * @param next the position for the next read
     * @param <C> the type of commands
     */
    public record Page<C>(List<Change<C>> changes, Position next) {}

    /**
     * A consumer's position, which is stored under a name in the group's replicated state. The members keep their
     * journals from that position on.
     *
     * @param id distinguishes the cursor from a deleted one with the same name
     * @param position the position from which the consumer resumes
     * @param retainedBytesMax the maximum amount of log that the members keep for this cursor
     * @param isOverLimit whether the log after the position exceeds {@code retainedBytesMax}. If so, the members no
     *     longer keep the log for this cursor
     */
    public record Cursor(String name, long id, Position position, long retainedBytesMax, boolean isOverLimit) {}

    /**
     * Processes the changes of a subscription.
     *
     * @param <C> the type of commands
     */
    @FunctionalInterface
    public interface Handler<C> {
        /**
         * Processes changes. This method may block.
         *
         * @param changes at least one change
         * @throws Exception if processing fails. The exception is logged, and the handler receives the same changes
         *     again after a pause
         */
        void handle(List<Change<C>> changes) throws Exception;
    }

    /** Sends requests to a member. Only the library implements this interface. */
    @FunctionalInterface
    public interface Carrier {
        /**
         * Sends a request.
         *
         * @param request the encoded request
         * @param deadline the timeout
         * @return the encoded response
         */
        CompletableFuture<Bytes> send(Bytes request, Duration deadline);
    }

    private final Carrier carrier;
    private final Codec<C> codec;
    private final Duration deadline;
    // The amount of log to keep for the cursors that this feed opens. If it is 0, an existing cursor keeps its limit.
    private final long retainedBytes;

    private ChangeFeed(Carrier carrier, Codec<C> codec, Duration deadline, long retainedBytes) {
        this.carrier = carrier;
        this.codec = codec;
        this.deadline = deadline;
        this.retainedBytes = retainedBytes;
    }

    /**
     * Creates a feed. Applications call {@link GroupHandle#changeFeed} instead.
     *
     * @param carrier sends the requests
     * @param codec the codec for commands
     * @param deadline the timeout of a request
     * @param <C> the type of commands
     */
    public static <C> ChangeFeed<C> by(Carrier carrier, Codec<C> codec, Duration deadline) {
        return new ChangeFeed<>(carrier, codec, deadline, 0);
    }

    /** {@return the carrier of this feed's requests} Only the library's own modules call this method. */
    public Carrier carrier() {
        return carrier;
    }

    /**
     * Sets how much log the members keep for a cursor that {@link #openCursor} or {@link #subscribe} opens. If no
     * amount is set, an existing cursor keeps its limit. A new limit does not count the log that already exists.
     *
     * @param bytes the amount of log that each member keeps for the cursor, at least 64 KiB
     * @return a feed with that limit
     */
    public ChangeFeed<C> withRetainedBytes(long bytes) {
        if (bytes < FeedRequest.RETAINED_BYTES_MIN) {
            throw new IllegalArgumentException("a cursor must retain at least 64 KiB, not " + bytes + " bytes");
        }
        return new ChangeFeed<>(carrier, codec, deadline, bytes);
    }

    /** {@return a feed whose requests have a multiple of this feed's timeout} */
    ChangeFeed<C> withDeadlineTimes(int factor) {
        return new ChangeFeed<>(carrier, codec, deadline.multipliedBy(factor), retainedBytes);
    }

    /**
     * Opens a cursor, and passes the changes to a handler, starting at the cursor's position. The handler runs on a new
     * daemon thread. The subscription saves its progress with {@link #commit} only about once a second, so a later
     * subscription may receive some changes again. Failed requests are retried.
     *
     * <p>The handler receives every command that the same node, host or client proposes after this method has returned.
     * To ensure that, those commands wait until the cursor is known to exist, which takes one or two round trips. A
     * command fails with {@link PaxosException.Unavailable} if its deadline passes first.
     *
     * <p>On a host, the subscription runs whenever the group has a replica there. A subscription to the feed of a
     * {@link LeaderTerm} is closed when the term ends, and saves its progress ten times a second. If it fails
     * permanently, so does the registration of the leader work. A subscription that keeps failing, or has failed
     * permanently, appears in its member's health as {@link NodeHealth.Reason#WORK_FAILED}.
     *
     * <p>The next page of changes is fetched after the handler returns, so a slow handler does not fill the heap. The
     * subscription also saves its progress when it is closed, or its node, host or client is.
     *
     * <p><b>Deleted cursors.</b> If a cursor that leader work uses is deleted, the registrations on the other members
     * fail when they next lead and subscribe:
     *
     * <ul>
     *   <li>A registration that has used the cursor fails with {@link ChangeFeedException.Reason#CURSOR_DELETED}, even
     *       if a new cursor has the same name.
     *   <li>A registration that has not used the cursor, but whose member executed the deletion, fails in the same way
     *       unless the cursor was opened again.
     *   <li>A registration that has seen neither, because it is newer than the deletion or its member caught up from a
     *       snapshot, creates the cursor at the end of the log. The changes since the deletion are not delivered.
     * </ul>
     *
     * <p>To resume, open the cursor, reinitialize the consumer, and register the work again on every member. Do the
     * first two steps before a member restarts. Work that deletes a cursor through its own term's feed may create it
     * again.
     *
     * @param cursor the name of the cursor; see {@link #openCursor}
     * @param handler processes the changes
     * @return the subscription. It {@linkplain Watch#ended ends} after it was closed or has failed permanently, once
     *     its handler has returned and its writes to the cursor have ended
     */
    public Watch subscribe(String cursor, Handler<C> handler) {
        Objects.requireNonNull(handler, "handler");
        ScopedCarrier scoped = ScopedCarrier.of(carrier);
        WorkScope scope = scoped.scopes().get();
        // The subscription of a term saves its position after that term has ended.
        ChangeFeed<C> unbound = new ChangeFeed<>(scoped.unbound(), codec, deadline, retainedBytes);
        return FeedSubscription.start(unbound, checked(cursor), handler, scope);
    }

    /**
     * Reads the changes from a position on.
     *
     * @param from the first position to include
     * @param wait the longest time to wait if the position is at the end of the log; it is capped at 5 s. A read that
     *     may wait counts as a {@linkplain RemoteGroup#watch watch}, and not as a call
     */
    public CompletableFuture<Page<C>> read(Position from, Duration wait) {
        if (wait.isNegative()) {
            throw new IllegalArgumentException("the time to wait must not be negative, but is " + wait);
        }
        int millis = (int) (wait.compareTo(WAIT_MAX) > 0 ? WAIT_MAX : wait).toMillis();
        FeedRequest request = new FeedRequest(null, from.slot(), from.index(), millis);
        return (request.isLongWait() ? sendLongWait(request) : send(request))
                .thenApply(page -> new Page<>(
                        page.commands().stream().map(this::decode).toList(),
                        new Position(page.nextSlot(), page.nextIndex())));
    }

    private CompletableFuture<FeedResponse> sendLongWait(FeedRequest request) {
        LongWaits waits = ScopedCarrier.of(carrier).scopes().get().owner().longWaits();
        try {
            waits.enter(0);
        } catch (PaxosException.Overloaded full) {
            return CompletableFuture.failedFuture(full);
        }
        return CompletableFuture.completedFuture(request)
                .thenCompose(this::send)
                .whenComplete((response, failure) -> waits.leave(0));
    }

    private Change<C> decode(FeedResponse.Executed command) {
        Position position = new Position(command.slot(), command.index());
        try {
            Bytes payload = command.payload();
            return new Change<>(position, command.isExact() ? codec.decodeExactly(payload) : codec.decode(payload));
        } catch (RuntimeException e) {
            throw new ApplicationFailure("the consumer's codec cannot decode the command at " + position, e, "");
        }
    }

    /** {@return a position after every command that was acknowledged before this call} */
    public CompletableFuture<Position> end() {
        return update(null).thenApply(response -> new Position(response.nextSlot(), 0));
    }

    /** {@return all cursors of the group, sorted by name} */
    public CompletableFuture<List<Cursor>> cursors() {
        return update(null).thenApply(ChangeFeed::cursors);
    }

    private static List<Cursor> cursors(FeedResponse response) {
        return response.cursors().stream()
                .map(stored -> new Cursor(
                        stored.name(),
                        stored.id(),
                        new Position(stored.slot(), stored.index()),
                        stored.retainedBytesMax(),
                        !stored.retains()))
                .toList();
    }

    /**
     * Returns the cursor with the given name. If there is no such cursor, this method creates it at the end of the log.
     * A group can have up to 64 cursors.
     *
     * @param name a case-sensitive name of up to 128 bytes
     */
    public CompletableFuture<Cursor> openCursor(String name) {
        long id = ThreadLocalRandom.current().nextLong();
        return update(new MetadataUpdate(MetadataUpdate.Kind.OPEN_CURSOR, checked(name), id, 0, 0, retainedBytes))
                .thenApply(response -> cursors(response).stream()
                        .filter(cursor -> cursor.name().equals(name))
                        .findAny()
                        .orElseThrow(() -> new ChangeFeedException(
                                ChangeFeedException.Reason.TOO_MANY_CURSORS,
                                "cursor " + PeerText.quoted(name)
                                        + " was not created, because the group has the maximum of "
                                        + GroupMetadata.CURSORS_MAX + " cursors: delete one")));
    }

    /**
     * Moves a cursor forward, so that the members may delete the log before its new position. A cursor never moves
     * back.
     *
     * @param next the position from which the consumer will resume, usually {@link Page#next}
     * @return the updated cursor
     */
    public CompletableFuture<Cursor> commit(Cursor cursor, Position next) {
        return update(new MetadataUpdate(
                        MetadataUpdate.Kind.COMMIT_CURSOR, cursor.name(), cursor.id(), next.slot(), next.index(), 0))
                .thenApply(response -> find(cursor, cursors(response)));
    }

    /** Like {@link #openCursor}, but fails if the cursor was deleted. */
    CompletableFuture<Cursor> reopen(Cursor known) {
        return cursors().thenCompose(all -> {
            Cursor stored = find(known, all);
            return retainedBytes == 0 || retainedBytes == stored.retainedBytesMax()
                    ? CompletableFuture.completedFuture(stored)
                    : openCursor(known.name()).thenApply(opened -> find(known, List.of(opened)));
        });
    }

    /** {@return whether the cursor uses about a quarter of its limit, or more} Fails if the cursor was deleted. */
    CompletableFuture<Boolean> isFilling(Cursor cursor) {
        return update(null).thenApply(response -> {
            List<Cursor> all = cursors(response);
            StoredCursor stored = response.cursors().get(all.indexOf(find(cursor, all)));
            return stored.marks().size() * stored.stepBytes() >= stored.retainedBytesMax() / 4;
        });
    }

    static Cursor find(Cursor cursor, List<Cursor> all) {
        return all.stream()
                .filter(stored -> stored.id() == cursor.id())
                .findAny()
                .orElseThrow(() -> new ChangeFeedException(
                        ChangeFeedException.Reason.CURSOR_DELETED,
                        "cursor " + PeerText.quoted(cursor.name()) + " was deleted, or belongs to another group"));
    }

    /**
     * Deletes a cursor, so that the members no longer keep any log for it.
     *
     * @param name the name of the cursor
     * @return whether the cursor existed
     */
    public CompletableFuture<Boolean> deleteCursor(String name) {
        checked(name);
        return cursors()
                .thenCompose(all -> all.stream()
                        .filter(cursor -> cursor.name().equals(name))
                        .findAny()
                        .map(cursor -> update(new MetadataUpdate(
                                        MetadataUpdate.Kind.DELETE_CURSOR, name, cursor.id(), 0, 0, 0))
                                .thenApply(response -> true))
                        .orElseGet(() -> CompletableFuture.completedFuture(false)))
                .thenApply(existed -> {
                    ScopedCarrier.of(carrier).scopes().get().knownCursors().forget(name);
                    return existed;
                });
    }

    private static String checked(String name) {
        return Names.check("cursor", name, FeedRequest.NAME_BYTES_MAX);
    }

    private CompletableFuture<FeedResponse> update(@Nullable MetadataUpdate update) {
        return send(new FeedRequest(update, 0, 0, 0));
    }

    private CompletableFuture<FeedResponse> send(FeedRequest request) {
        return carrier.send(request.encode(), deadline.plusMillis(request.waitMillis()))
                .thenApply(FeedResponse::decode)
                .thenApply(response -> switch (response.outcome()) {
                    case OK -> response;
                    case TRUNCATED ->
                        throw new ChangeFeedException(ChangeFeedException.Reason.TRUNCATED, response.problem());
                    case AFTER_END ->
                        throw new ChangeFeedException(ChangeFeedException.Reason.AFTER_END, response.problem());
                    case UNAVAILABLE ->
                        throw request.update() == null
                                ? new PaxosException.Unavailable(response.problem())
                                : new PaxosException.OutcomeUnknown(response.problem());
                });
    }
}
