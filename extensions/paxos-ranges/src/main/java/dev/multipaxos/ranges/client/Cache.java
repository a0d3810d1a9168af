package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Relied;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A client-side cache of values. The cache asks a range for its changes only when a cached value of that range is used
 * and half of the maximum age has passed. An unused cache therefore sends no requests. Thread-safe.
 */
public final class Cache {

    private static final int OVERHEAD_BYTES = 300;

    /** The values of one range. All fields are guarded by the cache. */
    private static final class Section {
        final SharedCall<Void> refresh = new SharedCall<>();

        /**
         * The cached values reflect every change acknowledged before {@code confirmedNanos}, and every change whose
         * timestamp is at or below {@code since}.
         */
        long confirmedNanos;

        boolean isConfirmed;
        long since;

        /** The number of invalidations. A value whose read overlapped an invalidation may be stale. */
        long drops;

        /** A cached entry is valid only if it has this generation number. */
        long generation;
    }

    private record Entry(Page page, Section section, long generation, long bytes) {}

    private final RangeClient client;
    private final long ageNanos;
    private final long bytesMax;

    // Guarded by this object's lock. In "entries", the least recently used key is first.
    private final Map<Routes.Place, Section> sections = new HashMap<>();
    private final Map<ByteString, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;

    public Cache(RangeClient client, Duration maxAge, long bytesMax) {
        this.client = client;
        this.ageNanos = TimeUnit.NANOSECONDS.convert(maxAge);
        this.bytesMax = bytesMax;
    }

    /**
     * {@return the result of reading the key} The result may miss acknowledged writes, but only those that are younger
     * than the maximum age at the time of this call.
     */
    public CompletableFuture<Page> get(ByteString key) {
        return get(key, client.caller.groups.nanoTime(), client.caller.retryBackoff());
    }

    private CompletableFuture<Page> get(ByteString key, long calledNanos, RetryBackoff retryBackoff) {
        return client.routes.find(key).thenCompose(place -> {
            Section section = section(place);
            long age = age(section, calledNanos);
            if (age > ageNanos / 2) {
                CompletableFuture<Void> refreshed =
                        section.refresh.join(() -> requestChanges(place, section, retryBackoff));
                if (age > ageNanos || age == Long.MAX_VALUE) {
                    return refreshed.thenCompose(ignored -> get(key, calledNanos, retryBackoff));
                }
                Futures.logFailure(refreshed);
            }
            Page known = known(key, section);
            if (known != null) {
                return completedFuture(known);
            }
            long drops = drops(section);
            return client.get(key).thenApply(page -> keep(key, page, section, drops));
        });
    }

    /**
     * Requests a range's changes. The age of the cached values is then measured from the time when this request was
     * sent.
     */
    private CompletableFuture<Void> requestChanges(Routes.Place place, Section section, RetryBackoff retryBackoff) {
        long requestedNanos = client.caller.groups.nanoTime();
        Relied.Builder cached =
                Relied.newBuilder().setKeys(place.keys().toKeys()).setSince(since(section));
        return client.caller
                .read(
                        place.range(),
                        Groups.Reach.LINEARIZABLE,
                        Request.newBuilder().setChanges(cached))
                .thenCompose(response -> {
                    if (response.getStatus() == Status.MOVED) {
                        abandon(place);
                        return client.prepareRetry(place.range(), response, retryBackoff);
                    }
                    confirm(section, response, requestedNanos);
                    return Futures.done();
                });
    }

    private synchronized Section section(Routes.Place place) {
        Section section = sections.get(place);
        if (section == null) {
            sections.keySet().removeIf(other -> other.keys().overlaps(place.keys()));
            section = new Section();
            sections.put(place, section);
        }
        return section;
    }

    private synchronized void abandon(Routes.Place place) {
        sections.remove(place);
    }

    private synchronized long age(Section section, long nanos) {
        return section.isConfirmed ? nanos - section.confirmedNanos : Long.MAX_VALUE;
    }

    private synchronized long since(Section section) {
        return section.since;
    }

    private synchronized long drops(Section section) {
        return section.drops;
    }

    private synchronized void confirm(Section section, Response changes, long requestedNanos) {
        if (changes.getStatus() != Status.OK) {
            section.generation++;
        }
        changes.getKeysList().forEach(this::remove);
        section.drops++;
        section.since = changes.getTimestamp();
        section.confirmedNanos = requestedNanos;
        section.isConfirmed = true;
    }

    private synchronized @Nullable Page known(ByteString key, Section section) {
        Entry entry = entries.get(key);
        return entry != null && entry.section().equals(section) && entry.generation() == section.generation
                ? entry.page()
                : null;
    }

    private synchronized Page keep(ByteString key, Page page, Section section, long drops) {
        if (section.drops == drops) {
            remove(key);
            long size = 3L * key.size() + page.value().orElse(ByteString.EMPTY).size() + OVERHEAD_BYTES;
            entries.put(key, new Entry(page, section, section.generation, size));
            bytes += size;
            while (bytes > bytesMax) {
                remove(entries.keySet().iterator().next());
            }
        }
        return page;
    }

    /** Invalidates a key that this client has written or found to be stale. */
    void forget(ByteString key) {
        Routes.Place place = client.routes.known(key);
        synchronized (this) {
            remove(key);
            Section section = place == null ? null : sections.get(place);
            (section == null ? sections.values() : List.of(section)).forEach(one -> one.drops++);
        }
    }

    private synchronized void remove(ByteString key) {
        Entry entry = entries.remove(key);
        if (entry != null) {
            bytes -= entry.bytes();
        }
    }
}
