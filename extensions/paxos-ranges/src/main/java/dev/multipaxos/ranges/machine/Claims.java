package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Claim;
import dev.multipaxos.ranges.proto.RangesProto.Part;
import dev.multipaxos.ranges.proto.RangesProto.Reservation;
import dev.multipaxos.ranges.wire.Parts;
import dev.multipaxos.ranges.wire.Span;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The claims on a range. A claim is one of three things. A <i>reservation</i> gives a transaction that keeps losing
 * conflicts priority on its keys. A <i>pin</i> keeps old versions for a backup. A <i>size limit</i> slows or stops the
 * range's growth.
 *
 * <p>A claim can delay or refuse a transaction, but serializability does not depend on any claim, so a claim may be
 * released at any time. A {@link Part} is the part of a transaction that lies in this range. Owned by the apply thread.
 */
final class Claims {

    // Transactions beyond these limits get no reservation, and retry with backoff instead.
    private static final int RESERVATIONS_MAX = 1_024;
    private static final int RESERVED_BYTES_MAX = 4 << 20;

    /** All ranges order reservations in the same way, so transactions cannot wait for each other in a cycle. */
    private static final Comparator<Claim> PRIORITY = Comparator.<Claim>comparingLong(
                    claim -> claim.getReservation().getSince())
            .thenComparingLong(Claim::getId);

    private record Reserved(SpanSet reads, SpanSet writes) {

        /**
         * {@return a key at which another transaction would interfere with this reservation, or null} If a key is
         * reserved for reading, any write to that key interferes. If a key is reserved for writing, only a lock on that
         * key interferes. A transaction takes locks in a two-phase commit.
         */
        @Nullable
        ByteString conflict(Reservation other, boolean locks) {
            for (ByteString key : other.getWritesList()) {
                if (reads.contains(key) || (locks && writes.contains(key))) {
                    return key;
                }
            }
            for (int i = 0; locks && i < other.getReadsCount(); i++) {
                if (writes.overlaps(other.getReads(i))) {
                    return other.getReads(i).getStart();
                }
            }
            return null;
        }
    }

    private final Map<Long, Claim> byId = new TreeMap<>();
    private final NavigableMap<Claim, Reserved> reservations = new TreeMap<>(PRIORITY);
    private long reservedBytes;
    private List<Claim> pins = List.of();
    private @Nullable String full;
    private long slowAbove;

    /**
     * Adds a claim, or replaces the claim with the same id.
     *
     * @return false if there is no room for the claim
     */
    boolean put(Claim claim) {
        release(claim.getId());
        if (!claim.hasReservation()) {
            byId.put(claim.getId(), claim);
            reindex();
            return true;
        } else if (reservations.size() >= RESERVATIONS_MAX
                || reservedBytes + claim.getSerializedSize() > RESERVED_BYTES_MAX) {
            return false;
        }
        Reservation keys = claim.getReservation();
        byId.put(claim.getId(), claim);
        reservations.put(
                claim,
                new Reserved(
                        new SpanSet(keys.getReadsList().stream().map(Span::of)),
                        new SpanSet(keys.getWritesList().stream().map(Span::of))));
        reservedBytes += claim.getSerializedSize();
        return true;
    }

    void release(long id) {
        Claim claim = byId.remove(id);
        if (claim != null && claim.hasReservation()) {
            reservations.remove(claim);
            reservedBytes -= claim.getSerializedSize();
        } else if (claim != null) {
            reindex();
        }
    }

    private void reindex() {
        slowAbove = all().stream().mapToLong(Claim::getSlowAbove).max().orElse(0);
        pins = all().stream().filter(Claim::hasPin).toList();
        full = all().stream()
                .filter(Claim::hasFull)
                .map(Claim::getFull)
                .max(Comparator.naturalOrder())
                .orElse(null);
    }

    Collection<Claim> all() {
        return byId.values();
    }

    List<Claim> pins() {
        return pins;
    }

    /**
     * {@return how long the writer of a part should pause, so that splitting can keep up with the range's growth} Above
     * the size limit, the pause per byte doubles each time the range grows by another eighth of that limit. The pause
     * is at most 2 µs per byte.
     */
    long pauseNanos(Part part, long rangeBytes) {
        if (slowAbove <= 0 || rangeBytes <= slowAbove) {
            return 0;
        }
        return part.getSerializedSize() * (32L << Math.min(6, 8 * (rangeBytes - slowAbove) / slowAbove));
    }

    /**
     * {@return the restriction that applies when a host of this range is short of heap} Null means that there is none.
     * An empty string means that the range must discard its overwritten versions. Any other string is the reason why
     * the range must not grow.
     */
    @Nullable
    String full() {
        return full;
    }

    /**
     * {@return a key of the part that is reserved for a transaction with higher priority, or null}
     *
     * @param locks true if the part would lock its keys, as it does in the first phase of a two-phase commit
     */
    @Nullable
    ByteString reservedKey(Part part, boolean locks) {
        if (reservations.isEmpty()) {
            return null;
        }
        Claim own = byId.get(part.getReservation());
        Reservation keys = Parts.keysOf(part).build();
        for (Reserved earlier : (own == null ? reservations : reservations.headMap(own)).values()) {
            ByteString key = earlier.conflict(keys, locks);
            if (key != null) {
                return key;
            }
        }
        return null;
    }

    /** {@return the number of reservations for which the given one must wait; 0 if it does not exist} */
    int ahead(long id) {
        Claim own = byId.get(id);
        return own == null
                ? 0
                : (int) reservations.headMap(own).values().stream()
                        .filter(earlier -> earlier.conflict(
                                        own.getReservation(),
                                        own.getReservation().getLocks())
                                != null)
                        .count();
    }
}
