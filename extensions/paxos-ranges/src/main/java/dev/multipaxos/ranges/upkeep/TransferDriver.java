package dev.multipaxos.ranges.upkeep;

import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.Futures;
import dev.multipaxos.ranges.client.Groups;
import dev.multipaxos.ranges.client.RetryBackoff;
import dev.multipaxos.ranges.client.TransactionResolver;
import dev.multipaxos.ranges.proto.RangesProto.Arrival;
import dev.multipaxos.ranges.proto.RangesProto.Export;
import dev.multipaxos.ranges.proto.RangesProto.Holder;
import dev.multipaxos.ranges.proto.RangesProto.Measure;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Transfer;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Span;
import dev.multipaxos.util.Completions;
import dev.multipaxos.util.OneLineLog;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Carries out the remaining steps of a transfer, which moves keys from one range to another ({@code
 * docs/internals/ranges.md}). A driver may stop at any step, and several drivers may run concurrently. Within a driver,
 * only one step runs at a time, and only that step accesses the fields.
 */
final class TransferDriver {

    private static final OneLineLog LOG = OneLineLog.of(TransferDriver.class);

    /**
     * Keys are copied in rounds. Once a round copies fewer bytes than this, or after ROUNDS_MAX rounds, the keys are
     * sealed: the source range stops accepting writes to them.
     */
    private static final long LAST_ROUND_BYTES = 64 << 10;

    private static final int ROUNDS_MAX = 8;

    /**
     * Limits the first round of copying to 32 MB/s. Later rounds must catch up with the writers, and are not limited.
     */
    private static final long NANOS_PER_BYTE = 31;

    private static final int CHUNKS_IN_FLIGHT = 4;

    /**
     * If the source range needs several commands to delete the keys, the driver waits this long after the first. The
     * calls that waited for the keys can then finish without competing with the deletion.
     */
    private static final long RESUME_NANOS = 200_000_000;

    /**
     * The source range's previous leader may still be running its own driver. That driver counts as active as long as
     * it reads at least one chunk in each interval of this length.
     */
    private static final long OTHER_DRIVER_NANOS = 500_000_000;

    private final Caller caller;
    private final Hosting hosting;
    private final Transfer transfer;

    private long token;
    private long copied; // The receiver has all versions up to this timestamp.
    private int rounds;

    // The state of the current round.
    private long bytes;
    private @Nullable Response firstPiece;
    private long roundNanos;
    private final Queue<CompletableFuture<Response>> inFlight = new ArrayDeque<>();

    /** The backoff that is used while prepared transactions still lock some of the sealed keys. */
    private @Nullable RetryBackoff draining;

    TransferDriver(Caller caller, Hosting hosting, Transfer transfer) {
        this.caller = caller;
        this.hosting = hosting;
        this.transfer = transfer;
    }

    CompletableFuture<Void> run() {
        return transfer.getBegun()
                ? awaitOtherDriver(0).thenCompose(alone -> resume())
                : hosting.create(transfer.getTo())
                        .thenAccept(created -> {})
                        .exceptionallyCompose(this::cancelIfRefused)
                        .thenCompose(created ->
                                step(GroupNames.DIRECTORY, Request.newBuilder().setBegin(transfer.getId())))
                        .thenCompose(response -> unlessDone(response, this::resume));
    }

    /**
     * Cancels a split if the hosts have no capacity for the new group. Otherwise the pending split would block a merge
     * that could free capacity.
     */
    private CompletableFuture<Void> cancelIfRefused(Throwable failure) {
        if (!(Completions.unwrap(failure) instanceof PaxosException.NotExecuted refusal)) {
            return failedFuture(failure);
        }
        LOG.warn("range {} cannot split: {}", transfer.getFrom(), refusal.getMessage());
        return step(GroupNames.DIRECTORY, Request.newBuilder().setCancel(transfer.getId()))
                .thenCompose(cancelled -> failedFuture(failure));
    }

    /** Waits while another host is copying the keys. Two drivers would be safe, but would copy everything twice. */
    private CompletableFuture<Void> awaitOtherDriver(long exports) {
        return caller.describe(transfer.getFrom(), Groups.Reach.LEADER, Measure.NOTHING)
                .thenCompose(response -> response.getSummary().getExports() == exports
                        ? Futures.done()
                        : caller.groups()
                                .sleep(OTHER_DRIVER_NANOS)
                                .thenCompose(slept ->
                                        awaitOtherDriver(response.getSummary().getExports())));
    }

    private CompletableFuture<Void> resume() {
        long id = transfer.getId();
        return (transfer.getSwitched() ? Futures.done() : moveKeys())
                .thenCompose(opened ->
                        step(GroupNames.DIRECTORY, Request.newBuilder().setSwitch(id)))
                .thenCompose(switched -> drop(RESUME_NANOS))
                .thenCompose(dropped ->
                        step(GroupNames.DIRECTORY, Request.newBuilder().setEnd(id)))
                .thenRun(() -> LOG.info(
                        "moved {} from range {} to range {}",
                        Span.of(transfer.getKeys()),
                        transfer.getFrom(),
                        transfer.getTo()));
    }

    /** Deletes the keys from the source range. Each command deletes some of them. */
    private CompletableFuture<Void> drop(long pauseNanos) {
        return step(transfer.getFrom(), Request.newBuilder().setDrop(transfer.getId()))
                .thenCompose(response -> response.getStatus() == Status.UNDECIDED
                        ? pause(pauseNanos).thenCompose(slept -> drop(0))
                        : Futures.done());
    }

    private CompletableFuture<Void> pause(long nanos) {
        return nanos > 0 ? caller.groups().sleep(nanos) : Futures.done();
    }

    /** Completes when the receiving range has the keys. If either range responds DONE, they have already arrived. */
    private CompletableFuture<Void> moveKeys() {
        token = caller.groups().random();
        return step(transfer.getTo(), Request.newBuilder().setExpect(arrival()))
                .thenCompose(expected -> unlessDone(expected, () -> {
                    token = expected.getToken();
                    copied = expected.getTimestamp();
                    return step(transfer.getFrom(), Request.newBuilder().setOffer(transfer))
                            .thenCompose(offered -> unlessDone(offered, this::round));
                }));
    }

    /** Copies the versions that the receiver lacks. */
    private CompletableFuture<Void> round() {
        bytes = 0;
        roundNanos = caller.groups().nanoTime();
        inFlight.clear();
        firstPiece = null;
        return copy(Export.newBuilder().setTransfer(transfer.getId()).setSince(copied));
    }

    private CompletableFuture<Void> copy(Export.Builder export) {
        return caller.read(
                        transfer.getFrom(),
                        Groups.Reach.LINEARIZABLE,
                        Request.newBuilder().setExport(export))
                .thenApply(this::requireNotMoved)
                .thenCompose(piece -> unlessDone(
                        piece,
                        () -> piece.getStatus() == Status.HELD ? drain(piece.getHolder()) : send(export, piece)));
    }

    /**
     * Sends a chunk to the receiver. The chunks of a round are read one after another while writes continue. The round
     * is therefore only guaranteed to contain the versions that existed when its first chunk was read.
     */
    private CompletableFuture<Void> send(Export.Builder export, Response piece) {
        Response first = firstPiece == null ? piece : firstPiece;
        firstPiece = first;
        bytes += piece.getSerializedSize();
        Arrival.Builder arrival =
                arrival().addAllVersions(piece.getVersionsList()).addAllPins(piece.getPinsList());
        if (!piece.hasRest()) {
            return CompletableFuture.allOf(inFlight.toArray(CompletableFuture<?>[]::new))
                    .thenCompose(received -> endRound(first, piece, arrival));
        }
        if (piece.getVersionsCount() > 0) {
            inFlight.add(step(transfer.getTo(), Request.newBuilder().setReceive(arrival)));
        }
        export.setAfter(piece.getRest()).setUntil(first.getDrained() ? 0 : first.getTimestamp());
        long pauseNanos = rounds > 0 || piece.getDrained()
                ? 0
                : roundNanos + bytes * NANOS_PER_BYTE - caller.groups().nanoTime();
        return pause(pauseNanos)
                .thenCompose(slept -> inFlight.size() < CHUNKS_IN_FLIGHT
                        ? copy(export)
                        : inFlight.remove().thenCompose(received -> unlessDone(received, () -> copy(export))));
    }

    /** Sends the last chunk of a round. The receiver must have acknowledged all earlier chunks. */
    private CompletableFuture<Void> endRound(Response first, Response piece, Arrival.Builder arrival) {
        if (first.getDrained()) {
            return step(
                            transfer.getTo(),
                            Request.newBuilder().setOpen(arrival.setCompleteFrom(piece.getCompleteFrom())))
                    .thenAccept(opened -> {});
        }
        copied = Math.max(copied, first.getTimestamp());
        boolean isClose = bytes < LAST_ROUND_BYTES || ++rounds >= ROUNDS_MAX;
        return receive(arrival.setCopied(copied), isClose ? this::seal : this::round);
    }

    private CompletableFuture<Void> receive(Arrival.Builder arrival, Supplier<CompletableFuture<Void>> next) {
        return step(transfer.getTo(), Request.newBuilder().setReceive(arrival))
                .thenCompose(received -> unlessDone(received, next));
    }

    private CompletableFuture<Void> seal() {
        return step(transfer.getFrom(), Request.newBuilder().setSeal(transfer.getId()))
                .thenCompose(response -> unlessDone(response, this::round));
    }

    private CompletableFuture<Void> drain(Holder holder) {
        RetryBackoff retryBackoff = draining == null ? caller.retryBackoff() : draining;
        draining = retryBackoff;
        return new TransactionResolver(caller)
                .onBlocked(transfer.getFrom(), holder, retryBackoff)
                .thenCompose(
                        ignored -> retryBackoff.pause(() -> TransactionResolver.describe(transfer.getFrom(), holder)))
                .thenCompose(paused -> round());
    }

    private Arrival.Builder arrival() {
        return Arrival.newBuilder().setTransfer(transfer).setToken(token);
    }

    private CompletableFuture<Response> step(int group, Request.Builder command) {
        return caller.propose(group, command).thenApply(this::requireNotMoved);
    }

    private Response requireNotMoved(Response response) {
        if (response.getStatus() == Status.MOVED) {
            throw new PaxosException.Unavailable("range " + transfer.getFrom() + " or " + transfer.getTo()
                    + " has no group; transfer " + transfer.getId() + " may already have ended");
        }
        return response;
    }

    private static CompletableFuture<Void> unlessDone(Response response, Supplier<CompletableFuture<Void>> next) {
        return response.getStatus() == Status.DONE ? Futures.done() : next.get();
    }
}
