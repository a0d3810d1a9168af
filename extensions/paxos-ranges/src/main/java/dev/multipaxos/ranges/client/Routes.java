package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Route;
import dev.multipaxos.ranges.proto.RangesProto.Transfer;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Span;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A client's cache of the directory, which maps keys to ranges. A stale entry is harmless: the range rejects the
 * request, so the only cost is that request. Thread-safe.
 */
final class Routes {

    /** A range and its keys at the time of the directory lookup. */
    record Place(int range, Span keys) {}

    private final Caller caller;
    private final SharedCall<Void> lookup = new SharedCall<>();

    // These fields are guarded by this object's lock.
    private final NavigableMap<ByteString, Place> byStart = new TreeMap<>(Span.ORDER);
    private boolean wasInvalidated;

    /**
     * The last transfer whose source has reported that the keys are sealed. The directory learns of the new owner later
     * than the ranges do, so this transfer overrides the directory until the receiving range rejects a request.
     */
    private @Nullable Transfer followed;

    Routes(Caller caller) {
        this.caller = caller;
    }

    /** {@return the range that has the key, or null if no route for the key is cached} */
    synchronized @Nullable Place known(ByteString key) {
        Map.Entry<ByteString, Place> below = byStart.floorEntry(key);
        return below != null && below.getValue().keys().contains(key) ? below.getValue() : null;
    }

    CompletableFuture<Place> find(ByteString key) {
        Place place = known(key);
        return place != null
                ? completedFuture(place)
                : lookup.join(() -> lookUp(key)).thenCompose(learned -> find(key));
    }

    /** Invalidates the route to a range. Called when the range has reported that it does not own the requested keys. */
    synchronized void forget(int range) {
        byStart.values().removeIf(place -> place.range() == range);
        wasInvalidated = true;
        if (followed != null && followed.getTo() == range) {
            followed = null;
        }
    }

    /**
     * Updates the routes after a range has rejected a read. If the range has sealed the keys, they are routed to the
     * receiving range at once, and that route stays valid while the receiving range waits for the last chunk.
     *
     * @return whether the response made this client follow a new transfer
     */
    synchronized boolean onMoved(int range, Response response) {
        Transfer transfer = response.getTransfersCount() > 0 ? response.getTransfers(0) : null;
        boolean isFollowed = transfer != null && followed != null && followed.getId() == transfer.getId();
        if (transfer != null && transfer.getFrom() == range) {
            followed = transfer;
            put(transfer.getTo(), Span.of(transfer.getKeys()));
            return !isFollowed;
        } else if (!isFollowed) {
            forget(range);
        }
        return false;
    }

    /**
     * Normally the directory's leader responds without contacting a quorum, so that a new client can look up keys even
     * if no quorum is available. Only the first lookup after a route has proved stale is linearizable.
     */
    private CompletableFuture<Void> lookUp(ByteString key) {
        return caller.read(
                        GroupNames.DIRECTORY,
                        consumeInvalidation() ? Groups.Reach.LINEARIZABLE : Groups.Reach.LEADER,
                        Request.newBuilder().setLookup(key))
                .thenAccept(this::learn);
    }

    private synchronized boolean consumeInvalidation() {
        boolean was = wasInvalidated;
        wasInvalidated = false;
        return was;
    }

    private synchronized void learn(Response page) {
        for (Route route : page.getRoutesList()) {
            Span keys = Span.of(route.getKeys());
            put(route.getRange(), keys);
            Transfer sealed = followed;
            if (sealed != null && sealed.getFrom() == route.getRange() && keys.contains(Span.of(sealed.getKeys()))) {
                put(sealed.getTo(), Span.of(sealed.getKeys()));
            }
        }
    }

    /** Adds a route. A cached route that overlaps it keeps only its lower keys. */
    private void put(int range, Span keys) {
        Place lower = known(keys.start());
        if (lower != null) {
            byStart.put(
                    lower.keys().start(), new Place(lower.range(), lower.keys().below(keys.start())));
        }
        byStart.subMap(keys.start(), keys.end()).clear();
        byStart.put(keys.start(), new Place(range, keys));
    }
}
