package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Held;
import dev.multipaxos.ranges.proto.RangesProto.Read;
import dev.multipaxos.ranges.proto.RangesProto.Relied;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Transfer;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.ranges.wire.Span;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/** Serves reads from the applied state of a range's replica. */
final class Reads {

    /** A page of read results ends when the total size of its keys and values reaches this many bytes. */
    static final int PAGE_BYTES = 256 << 10;

    /** The maximum number of keys examined for one page. Examining this many keys takes a few milliseconds. */
    static final int EXAMINED_MAX = 10_000;

    private Reads() {}

    static Response.Builder read(RangeState state, Read read) {
        Span keys = Span.of(read.getKeys());
        if (!state.span.contains(keys) && !wasHereAt(state, keys, read)) {
            return moved(state, keys);
        }
        long at = read.getAt() == 0 || read.getOrLater()
                ? Math.max(read.getAt(), state.safeTimestamp(keys))
                : read.getAt();
        if (at > state.clock) {
            // The client must retry, because a commit may still get a timestamp at or below the read's timestamp (rule
            // R8 in docs/internals/ranges.md).
            return Messages.response(Status.BEHIND);
        }
        Held writer = state.preparedTransactions.writer(keys);
        if (writer != null && (writer.getTimestamp() <= at || state.safeTimestamp(keys) < state.horizon())) {
            return Messages.response(Status.HELD).setHolder(writer.getHolder());
        }
        if (at < state.horizon()) {
            return Messages.response(Status.FORGOTTEN);
        }
        Response.Builder page = page(state.versions, keys, at, read.getLimit());
        return writer == null ? page : page.setHolder(writer.getHolder());
    }

    /**
     * Rejects a read of keys that this range does not own. If this range has sealed the keys or is receiving them, the
     * response names the transfer, so that the client can wait at the receiving range.
     */
    private static Response.Builder moved(RangeState state, Span keys) {
        Response.Builder response = Messages.response(Status.MOVED);
        Transfer sealed = state.sealedAt.isPresent() ? state.giving : null;
        Transfer transfer = state.taking != null ? state.taking.getTransfer() : sealed;
        return transfer != null
                        && state.format >= Messages.FORMAT_2
                        && Span.of(transfer.getKeys()).overlaps(keys)
                ? response.addTransfers(transfer)
                : response;
    }

    /**
     * Near the end of a split or merge, the outgoing keys are sealed: this range stops accepting writes to them, and no
     * longer counts them as its own. The sealed keys remain readable here at timestamps up to the time of sealing.
     */
    private static boolean wasHereAt(RangeState state, Span keys, Read read) {
        return state.giving != null
                && state.sealedAt.isPresent()
                && Span.of(state.giving.getKeys()).contains(keys)
                && read.getAt() != 0
                && !read.getOrLater()
                && read.getAt() <= state.sealedAt.getAsLong();
    }

    private static Response.Builder page(Versions versions, Span keys, long at, int limit) {
        Response.Builder page = Messages.response(Status.OK).setTimestamp(at);
        int examined = 0;
        long bytes = 0;
        for (Iterator<Chain> chains = versions.keysIn(keys); chains.hasNext(); ) {
            Chain chain = chains.next();
            if (page.getVersionsCount() >= Math.max(limit, 1) || bytes >= PAGE_BYTES || examined++ >= EXAMINED_MAX) {
                return page.setRest(Version.newBuilder().setKey(chain.key));
            }
            Version seen = chain.at(at);
            if (seen != null) {
                page.setNewest(Math.max(page.getNewest(), seen.getTimestamp()));
            }
            if (seen != null && seen.hasValue()) {
                page.addVersions(seen);
                bytes += seen.getSerializedSize();
            }
        }
        return page;
    }

    /**
     * Lists the keys that have changed since the given timestamp. A key that a prepared transaction has locked for
     * writing counts as changed, because the write may already have been acknowledged (rule R7 in {@code
     * docs/internals/ranges.md}).
     */
    static Response.Builder changes(RangeState state, Relied cached) {
        Span keys = Span.of(cached.getKeys());
        if (!state.span.contains(keys)) {
            return Messages.response(Status.MOVED);
        }
        List<ByteString> changed = Stream.concat(
                        state.recent.above(cached.getSince(), keys).map(VersionId::key),
                        state.preparedTransactions.writesIn(keys).keySet().stream())
                .distinct()
                .toList();
        boolean isComplete = state.recent.reachesBackTo(cached.getSince())
                && changed.stream().mapToLong(ByteString::size).sum() <= PAGE_BYTES;
        return (isComplete ? Messages.response(Status.OK).addAllKeys(changed) : Messages.response(Status.FORGOTTEN))
                .setTimestamp(state.safeTimestamp(keys));
    }
}
