package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Claim;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.MiddleSearch;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Reservation;
import dev.multipaxos.ranges.proto.RangesProto.Summary;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Span;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Builds the summary that a replica reports about its range. The summary can include a key at which to split the range.
 */
final class Summaries {

    private static final int LISTED_MAX = 1_024;

    /** Each of the two ranges that result from a split gets at least 1/SHARE_MIN of the bytes or requests. */
    private static final int SHARE_MIN = 10;

    private Summaries() {}

    static Summary.Builder of(RangeState state, Traffic traffic, Request query) {
        Summary.Builder summary = Summary.newBuilder()
                .setKeys(state.span.toKeys())
                .setBytes(state.versions.bytes())
                .setOverwrittenBytes(state.versions.hiddenBytes())
                .setCalls(traffic.calls())
                .setHasOldVersions(state.versions.hasOld())
                .setTransferring(state.isTransferring());
        state.preparedTransactions.all().stream()
                .limit(LISTED_MAX)
                .forEach(held -> summary.addHolders(held.getHolder()));
        state.decided.values().stream().limit(LISTED_MAX).forEach(summary::addDecisions);
        for (Claim claim : state.claims.all()) {
            summary.addClaims(
                    claim.hasReservation()
                            ? claim.toBuilder()
                                    .setReservation(Reservation.getDefaultInstance())
                                    .build()
                            : claim);
        }
        MiddleSearch.Builder search = query.getSearch().toBuilder();
        if (query.getDescribe() == Measure.BYTES && !state.span.isEmpty()) {
            Span rest = state.span.contains(search.getFrom()) ? state.span.from(search.getFrom()) : state.span;
            long stepBytes = query.hasSearch() ? 4 * TransferSteps.STEP_BYTES : Long.MAX_VALUE;
            if (!advance(
                    search,
                    state.versions.in(rest, null),
                    Version::getKey,
                    Versions::bytes,
                    Math.max(state.versions.bytes(), 2 * search.getKeepBytes()),
                    stepBytes)) {
                return summary.setSearch(search);
            }
        } else if (query.getDescribe() == Measure.CALLS) {
            List<ByteString> sample = traffic.sample(state.span);
            advance(search, sample, key -> key, key -> 1, sample.size(), Long.MAX_VALUE);
        }
        return search.hasBest() ? summary.setMiddle(search.getBest()) : summary;
    }

    /**
     * Continues the search for the key that divides the total weight (bytes or requests) roughly in half. No key is
     * found if one key has nearly all of the weight.
     *
     * @return true if the search is complete, or false if it was suspended. The search is suspended once this call has
     *     examined keys with a total weight of {@code stepWeight}
     */
    private static <T> boolean advance(
            MiddleSearch.Builder search,
            Iterable<T> sorted,
            Function<T, ByteString> keyOf,
            ToLongFunction<T> weightOf,
            long total,
            long stepWeight) {
        search.setBestShare(Math.max(search.getBestShare(), total / SHARE_MIN));
        ByteString before = null;
        long below = search.getBytesBelow();
        for (T item : sorted) {
            ByteString key = keyOf.apply(item);
            long share = Math.min(below, total - below);
            if (below > total - search.getBestShare()) {
                break;
            } else if (!key.equals(before) && below - search.getBytesBelow() >= stepWeight) {
                search.setFrom(key).setBytesBelow(below);
                return false;
            } else if (!key.equals(before) && share > search.getBestShare()) {
                search.setBest(key).setBestShare(share);
            }
            before = key;
            below += weightOf.applyAsLong(item);
        }
        return true;
    }
}
