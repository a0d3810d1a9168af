package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.Summary;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Builds the summary that a replica reports about its range. The summary can include a key at which to split the range.
 */
final class Summaries {

    private static final int LISTED_MAX = 1_024;

    /** Each of the two ranges that result from a split gets at least 1/SHARE_MIN of the bytes or requests. */
    private static final int SHARE_MIN = 10;

    private Summaries() {}

    static Summary.Builder of(RangeState state, Traffic traffic, Measure measure) {
        Summary.Builder summary = Summary.newBuilder()
                .setKeys(state.span.toKeys())
                .setBytes(state.versions.bytes())
                .setCalls(traffic.calls())
                .setHasOldVersions(state.versions.hasOld())
                .setTransferring(state.isTransferring());
        state.preparedTransactions.all().stream()
                .limit(LISTED_MAX)
                .forEach(held -> summary.addHolders(held.getHolder()));
        state.decided.values().stream().limit(LISTED_MAX).forEach(summary::addDecisions);
        ByteString middle = null;
        if (measure == Measure.BYTES && !state.span.isEmpty()) {
            middle = middle(state.versions.in(state.span), Version::getKey, Versions::bytes, state.versions.bytes());
        } else if (measure == Measure.CALLS) {
            List<ByteString> sample = traffic.sample(state.span);
            middle = middle(sample, key -> key, key -> 1, sample.size());
        }
        return middle == null ? summary : summary.setMiddle(middle);
    }

    /** {@return the key that divides the total weight roughly in half; null if one key has nearly all of the weight} */
    private static <T> @Nullable ByteString middle(
            Iterable<T> sorted, Function<T, ByteString> keyOf, ToLongFunction<T> weightOf, long total) {
        ByteString best = null;
        long bestShare = total / SHARE_MIN;
        ByteString before = null;
        long below = 0;
        for (T item : sorted) {
            ByteString key = keyOf.apply(item);
            long share = Math.min(below, total - below);
            if (share > bestShare && !key.equals(before)) {
                best = key;
                bestShare = share;
            } else if (below > total - bestShare) {
                break;
            }
            before = key;
            below += weightOf.applyAsLong(item);
        }
        return best;
    }
}
