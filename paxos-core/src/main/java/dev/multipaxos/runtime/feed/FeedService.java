package dev.multipaxos.runtime.feed;

import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.calls.CallEvents;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.leadership.HeldCall;
import dev.multipaxos.runtime.leadership.MetadataProposer;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.runtime.loop.StopReason;
import dev.multipaxos.runtime.loop.TurnClock;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.FeedRequest;
import dev.multipaxos.wire.client.FeedResponse;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.LogRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Serves the requests of the change feed, through which consumers read the executed commands page by page
 * ({@code docs/decisions/0071}). A member that lacks a part of the log fetches the pages for that part from the other
 * members. Owned by the event loop, except for {@link #serve}.
 */
public final class FeedService {
    public record Parts(
            FeedLog log,
            MetadataProposer proposer,
            PendingReads reads,
            Mailbox<? extends CallEvents> mailbox,
            LogPeers peers,
            LogBackfill backfill,
            RequestBudget requestBudget,
            TurnClock clock) {}

    private static final long PEER_TIMEOUT_NANOS = 2_000_000_000;
    private static final long WAIT_NANOS_MAX = 5_000_000_000L;

    private final Parts parts;
    private final FeedLog log;
    private final LogPeers peers;
    private final long cluster;
    private final Map<Long, FeedCall> fetching = new TreeMap<>(); // by the id of the request to a peer

    public FeedService(Parts parts, long cluster) {
        this.cluster = cluster;
        this.parts = parts;
        this.log = parts.log();
        this.peers = parts.peers();
    }

    /**
     * Serves a request. The caller has already waited until this member is up to date, as for a linearizable read. Any
     * thread may call this.
     *
     * @return a future that completes on any thread of the node, and fails only if the member stops
     */
    public CompletableFuture<FeedResponse> serve(FeedRequest request, long deadlineNanos) {
        if (!parts.requestBudget().enter(1, 0)) {
            return CompletableFuture.completedFuture(unavailable("too many calls are pending (Limits.pendingCalls)"));
        }
        FeedCall call = new FeedCall(request, deadlineNanos);
        if (!parts.mailbox().add(call)) {
            call.refuse(new StopReason(log.replica().self(), null).exception(false));
        }
        return call.future();
    }

    /** {@return the component that fills the gaps in this member's retained log} */
    public LogBackfill backfill() {
        return parts.backfill();
    }

    /** Sends a page to a member that lacks it. */
    public void onRequest(int from, ControlMessage.ServiceRequest message) {
        Consumer<FeedResponse> respond = response -> peers.respond(from, message.id(), response.encode());
        try {
            LogRequest copy = LogRequest.decode(message.payload());
            if (copy != null) {
                log.inspect(copy, page -> peers.respond(from, message.id(), page.encode()));
                return;
            }
            FeedRequest request = FeedRequest.decode(message.payload());
            boolean mayObtain = backfill().isCopying();
            log.read(
                    Math.max(1, request.slot()),
                    request.index(),
                    page -> respond.accept(
                            mayObtain && page.outcome() == FeedResponse.Outcome.TRUNCATED ? unavailable("") : page));
        } catch (WireException e) {
            respond.accept(unavailable(String.valueOf(e.getMessage())));
        }
    }

    public void onResponse(int from, ControlMessage.ServiceResponse message) {
        FeedCall call = fetching.remove(message.id());
        if (call != null) {
            call.onPeerPage(FeedResponse.decode(message.payload()));
        } else {
            backfill().onResponse(from, message.id(), message.payload());
        }
    }

    private static FeedResponse unavailable(String problem) {
        return FeedResponse.failed(FeedResponse.Outcome.UNAVAILABLE, problem);
    }

    private FeedResponse cursors() {
        return new FeedResponse(
                FeedResponse.Outcome.OK,
                "",
                List.of(),
                log.apply().finishedUpTo() + 1,
                0,
                log.metadata().cursors());
    }

    private boolean isRestored(String name) {
        return log.metadata().cursors().stream()
                .anyMatch(cursor -> cursor.name().equals(name) && cursor.cluster() != 0 && cursor.cluster() != cluster);
    }

    private enum Stage {
        BUSY,
        AWAITS_SLOT,
        RETRIES,
        AWAITS_PEER
    }

    private final class FeedCall extends HeldCall<FeedResponse> {
        private final FeedRequest request;
        private final ArrayDeque<Integer> untried = new ArrayDeque<>();
        // The members that were asked, and have not confirmed that they lack the page.
        private final List<Integer> undecided = new ArrayList<>();
        private Stage stage = Stage.BUSY;
        private boolean mayObtain; // Whether this member was copying the retained log when it last read it.
        private long dueNanos;
        private long id;

        FeedCall(FeedRequest request, long deadlineNanos) {
            super(parts.requestBudget(), deadlineNanos);
            this.request = request;
        }

        @Override
        public void deliverTo(CallEvents loop) {
            parts.reads().hold(this);
            MetadataUpdate update = request.update();
            long slot = update == null ? request.slot() : update.slot();
            long end = log.apply().finishedUpTo() + 1;
            if (update != null && update.kind() != MetadataUpdate.Kind.DELETE_CURSOR && isRestored(update.name())) {
                succeed(FeedResponse.failed(
                        FeedResponse.Outcome.TRUNCATED,
                        "cursor " + PeerText.quoted(update.name())
                                + " was restored from a backup. The changes after the backup are lost, and new"
                                + " changes reuse their positions. Delete the cursor, open a new one, and reload the"
                                + " consumer from the current state"));
            } else if (slot > end) {
                succeed(
                        FeedResponse.failed(
                                FeedResponse.Outcome.AFTER_END,
                                "slot " + slot + " is after the end of the log, which is slot " + end
                                        + ". The position belongs to another group, or the cluster was restored from an older backup"));
            } else if (update != null) {
                CompletableFuture<?> unused = parts.proposer()
                        .propose(
                                update.kind() == MetadataUpdate.Kind.OPEN_CURSOR ? update.in(cluster) : update,
                                deadlineNanos())
                        .whenComplete((done, failure) -> succeed(
                                failure == null ? cursors() : unavailable(String.valueOf(failure.getMessage()))));
            } else if (slot == 0) {
                succeed(cursors());
            } else if (slot < end) {
                read();
            } else {
                long nowNanos = parts.clock().nowNanos();
                stage = Stage.AWAITS_SLOT;
                dueNanos = nowNanos
                        + Math.min(
                                request.waitMillis() * 1_000_000L,
                                Math.min(WAIT_NANOS_MAX, (deadlineNanos() - nowNanos) / 2));
                log.apply().read(slot, this, () -> true);
                onWaiting(nowNanos);
            }
        }

        /** Runs on the apply thread when the awaited slot has been executed. */
        @Override
        public boolean run(StateMachine.Context at, BooleanSupplier mayRespond) {
            if (!isDone()) {
                peers.onLoop(this::read);
            }
            return true;
        }

        private void read() {
            stage = Stage.BUSY;
            mayObtain = backfill().isCopying();
            log.read(request.slot(), request.index(), page -> {
                switch (page.outcome()) {
                    case TRUNCATED -> peers.onLoop(this::requestFromPeers);
                    case UNAVAILABLE -> peers.onLoop(() -> stage = Stage.RETRIES);
                    default -> succeed(page);
                }
            });
        }

        private void requestFromPeers() {
            untried.addAll(peers.members());
            undecided.clear();
            requestNext();
        }

        private void requestNext() {
            while (!untried.isEmpty() && !isDone()) {
                int peer = untried.remove();
                undecided.add(peer);
                id = peers.nextId();
                if (peers.request(peer, id, request.encode())) {
                    fetching.put(id, this);
                    stage = Stage.AWAITS_PEER;
                    dueNanos = parts.clock().nowNanos() + PEER_TIMEOUT_NANOS;
                    return;
                }
            }
            if (mayObtain) {
                stage = Stage.RETRIES;
                return;
            }
            succeed(
                    undecided.isEmpty()
                            ? FeedResponse.failed(
                                    FeedResponse.Outcome.TRUNCATED,
                                    "no member has the changes from slot " + request.slot()
                                            + " any more. Only a cursor keeps the log, and only up to its limit and while the disk has space. A restore drops the log before its snapshot. Delete the cursor if there is one, open a new one, and reload the consumer from the current state")
                            : unavailable("this member does not have the changes from slot " + request.slot()
                                    + ". Members " + undecided
                                    + " may have them, but are unreachable, lagging or below feature level 10"));
        }

        void onPeerPage(FeedResponse page) {
            if (page.outcome() == FeedResponse.Outcome.OK) {
                succeed(page);
                return;
            } else if (page.outcome() == FeedResponse.Outcome.TRUNCATED) {
                undecided.remove(undecided.size() - 1);
            }
            requestNext();
        }

        @Override
        public void onWaiting(long nowNanos) {
            boolean isDue = nowNanos - dueNanos >= 0;
            if (stage == Stage.RETRIES) {
                read();
            } else if (stage == Stage.AWAITS_SLOT && isDue) {
                succeed(FeedResponse.page(List.of(), request.slot(), request.index()));
            } else if (stage == Stage.AWAITS_PEER && isDue) {
                fetching.remove(id);
                requestNext();
            }
        }

        @Override
        public void expire() {
            fetching.remove(id);
            succeed(
                    stage == Stage.AWAITS_SLOT
                            ? FeedResponse.page(List.of(), request.slot(), request.index())
                            : unavailable("the request to the change feed timed out"
                                    + (parts.proposer().problem().isEmpty()
                                            ? ""
                                            : ": " + parts.proposer().problem())));
        }
    }
}
