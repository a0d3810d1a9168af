package dev.multipaxos.ranges.machine;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.ranges.proto.RangesProto.Arrival;
import dev.multipaxos.ranges.proto.RangesProto.Export;
import dev.multipaxos.ranges.proto.RangesProto.Held;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Transfer;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.ranges.wire.Span;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The steps of a transfer, which moves keys from a source range to a receiving range. A driver ({@code TransferDriver})
 * sends the steps to the two ranges. Several drivers may run concurrently, and their messages may be delayed
 * arbitrarily. Each step therefore carries the id of its transfer, is idempotent, and does nothing once the transfer
 * has ended in this range.
 */
final class TransferSteps {

    /**
     * The maximum size of the versions that one command deletes or one query examines. It is limited because other
     * requests wait meanwhile.
     */
    static final int STEP_BYTES = 512 << 10;

    private TransferSteps() {}

    // ---- source range

    static Response.Builder offer(RangeState state, Transfer transfer) {
        if (transfer.getId() <= state.lastTransfer) {
            return Messages.response(Status.DONE);
        }
        Span keys = Span.of(transfer.getKeys());
        if (!state.isTransferring() && state.span.contains(keys) && keys.end().equals(state.span.end())) {
            state.giving = transfer;
        }
        return gives(state, transfer.getId()) ? Messages.response(Status.OK) : unknown(state, transfer.getId());
    }

    /**
     * Returns one chunk of versions. Versions are copied in rounds. Each chunk carries a timestamp. When a round ends,
     * the receiver has every version up to the timestamp of that round's first chunk.
     */
    static Response.Builder export(RangeState state, Export export) {
        if (!gives(state, export.getTransfer())) {
            return unknown(state, export.getTransfer());
        }
        Span keys = given(state);
        Response.Builder piece = Messages.response(Status.OK)
                .setTimestamp(state.safeTimestamp(keys))
                .setCompleteFrom(state.versions.completeFrom())
                .addAllPins(state.claims.pins());
        if (state.sealedAt.isPresent()) {
            Held held = state.preparedTransactions.anyHolder(keys);
            if (held != null) {
                return Messages.response(Status.HELD).setHolder(held.getHolder());
            }
            piece.setDrained(true);
        }
        long examined = 0;
        long bytes = 0;
        for (Version version : candidates(state, export)) {
            if (version.getTimestamp() > export.getSince()
                    && (export.getUntil() == 0 || version.getTimestamp() <= export.getUntil())) {
                piece.addVersions(version);
                bytes += version.getSerializedSize();
            }
            examined += Versions.bytes(version);
            if (bytes >= Reads.PAGE_BYTES || examined >= STEP_BYTES) {
                return piece.setRest(version.toBuilder().clearValue());
            }
        }
        return piece;
    }

    private static Iterable<Version> candidates(RangeState state, Export export) {
        Span keys = given(state);
        Version after = export.hasAfter() && keys.contains(export.getAfter().getKey()) ? export.getAfter() : null;
        if (export.getSince() <= 0 || !state.recent.reachesBackTo(export.getSince())) {
            return state.versions.in(keys, after);
        }
        List<Version> written = state.recent
                .above(export.getSince(), keys)
                .filter(id -> export.getUntil() == 0 || id.timestamp() <= export.getUntil())
                .map(id -> Versions.version(id.key(), id.timestamp(), null))
                .filter(version -> after == null || Versions.ORDER.compare(version, after) > 0)
                .sorted(Versions.ORDER)
                .toList();
        return () -> written.stream()
                .flatMap(version ->
                        Stream.ofNullable(state.versions.get(new VersionId(version.getTimestamp(), version.getKey()))))
                .iterator();
    }

    static Response.Builder seal(RangeState state, long transfer) {
        if (!gives(state, transfer)) {
            return unknown(state, transfer);
        }
        if (state.sealedAt.isEmpty()) {
            state.sealedAt = OptionalLong.of(state.clock);
            state.span = state.span.below(given(state).start());
        }
        return Messages.response(Status.OK);
    }

    static Response.Builder drop(RangeState state, long transfer) {
        if (!gives(state, transfer) || state.sealedAt.isEmpty()) {
            return unknown(state, transfer);
        }
        Span rest = state.versions.drop(
                state.droppedBelow == null ? given(state) : given(state).from(state.droppedBelow),
                state.format >= Messages.FORMAT_2 ? STEP_BYTES : Long.MAX_VALUE);
        if (!rest.isEmpty()) {
            state.sealedAt = OptionalLong.of(0); // Views must no longer read the partly deleted keys.
            state.droppedBelow = rest.start();
            return Messages.response(Status.UNDECIDED);
        }
        state.droppedBelow = null;
        state.giving = null;
        state.sealedAt = OptionalLong.empty();
        state.lastTransfer = transfer;
        return Messages.response(Status.OK);
    }

    private static boolean gives(RangeState state, long transfer) {
        return state.giving != null && state.giving.getId() == transfer;
    }

    private static Span given(RangeState state) {
        return Span.of(requireNonNull(state.giving).getKeys());
    }

    // ---- receiving range

    static Response.Builder expect(RangeState state, Arrival arrival) {
        Transfer transfer = arrival.getTransfer();
        Span keys = Span.of(transfer.getKeys());
        boolean fits = !keys.isEmpty() && (state.span.isEmpty() || keys.start().equals(state.span.end()));
        if (transfer.getId() > state.lastTransfer && !state.isTransferring() && fits) {
            state.taking = arrival.toBuilder()
                    .clearVersions()
                    .clearCopied()
                    .clearCompleteFrom()
                    .build();
        }
        Arrival taking = state.taking;
        if (taking == null || taking.getTransfer().getId() != transfer.getId()) {
            return unknown(state, transfer.getId());
        }
        return Messages.response(Status.OK).setToken(taking.getToken()).setTimestamp(taking.getCopied());
    }

    static Response.Builder receive(RangeState state, Arrival piece) {
        Arrival taking = taking(state, piece);
        if (taking == null) {
            return unknown(state, piece.getTransfer().getId());
        }
        Span keys = Span.of(taking.getTransfer().getKeys());
        piece.getVersionsList().stream()
                .filter(version -> keys.contains(version.getKey()))
                .forEach(state.versions::add);
        // A pin makes a range keep old versions for a backup. Skip a pin whose timestamp is no longer readable here: it
        // would keep nothing, but could replace a later pin of the same backup.
        piece.getPinsList().stream()
                .filter(claim -> claim.getPin().getTimestamp() >= state.horizon())
                .forEach(state.claims::put);
        state.taking = taking.toBuilder()
                .setCopied(Math.max(taking.getCopied(), piece.getCopied()))
                .build();
        return Messages.response(Status.OK);
    }

    /**
     * Applies the last chunk and takes ownership of the keys.
     *
     * @param giversClock the source range's clock when the last chunk was read
     */
    static Response.Builder open(RangeState state, Arrival last, long giversClock) {
        Response.Builder response = receive(state, last);
        if (response.getStatus() == Status.OK) {
            Transfer transfer = requireNonNull(state.taking).getTransfer();
            Span keys = Span.of(transfer.getKeys());
            state.advanceClock(giversClock); // New versions must be newer than any read that the source has served.
            state.versions.lackBelow(Math.min(last.getCompleteFrom(), state.clock));
            state.recent.missed(state.clock);
            state.span = state.span.isEmpty() ? keys : new Span(state.span.start(), keys.end());
            state.taking = null;
            state.lastTransfer = transfer.getId();
        }
        return response;
    }

    /**
     * Returns the incoming transfer if the step has the same id and token, and null otherwise. The token is a random
     * number that the receiving range stores when it starts to expect the keys. It is needed because a delayed driver
     * may recreate the receiving range's group after that group was removed. The new group has a different token, so it
     * receives no keys.
     */
    private static @Nullable Arrival taking(RangeState state, Arrival step) {
        Arrival taking = state.taking;
        return taking != null
                        && taking.getTransfer().getId() == step.getTransfer().getId()
                        && taking.getToken() == step.getToken()
                ? taking
                : null;
    }

    private static Response.Builder unknown(RangeState state, long transfer) {
        return transfer <= state.lastTransfer
                ? Messages.response(Status.DONE)
                : Messages.invalid("transfer " + transfer + " is not at this step" + Messages.BEFORE_KEYS + state.span);
    }
}
