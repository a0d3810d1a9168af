package dev.multipaxos.runtime.services.feed;

import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.calls.Call;
import dev.multipaxos.runtime.calls.CallEvents;
import dev.multipaxos.runtime.calls.GroupService;
import dev.multipaxos.runtime.calls.OpenCalls;
import dev.multipaxos.runtime.cluster.leadership.MetadataProposer;
import dev.multipaxos.runtime.state.execution.ReadTask;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.ServiceId;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.FeedRequest;
import dev.multipaxos.wire.client.FeedResponse;
import dev.multipaxos.wire.client.ReadTerms;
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
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests of the change feed, through which consumers read the executed commands page by page
 * ({@code docs/decisions/0071}). A member that lacks a part of the log fetches the pages for that part from the other
 * members. Owned by the event loop, except for {@link #decode} and its result.
 */
public final class FeedService implements GroupService {
    public record Parts(
            FeedLog log,
            MetadataProposer proposer,
            Mailbox<? extends CallEvents> mailbox,
            LogPeers peers,
            LogBackfill backfill,
            RequestBudget requestBudget,
            TurnClock clock) {}

    private static final long PEER_TIMEOUT_NANOS = 2_000_000_000;
    private static final long WAIT_NANOS_MAX = 5_000_000_000L;

    private final Parts parts;
    private final OpenCalls open;
    private final FeedLog log;
    private final LogPeers peers;
    private final long cluster;
    private final Map<Long, FeedCall> fetching = new TreeMap<>(); // by the id of the request to a peer

    public FeedService(Parts parts, long cluster) {
        this.cluster = cluster;
        this.parts = parts;
        this.open = new OpenCalls(parts.clock().deadlines(), parts.mailbox());
        this.log = parts.log();
        this.peers = parts.peers();
    }

    @Override
    public ServiceId id() {
        return ServiceId.FEED;
    }

    @Override
    public Request decode(Bytes encoded) throws WireException {
        FeedRequest request = FeedRequest.decode(encoded);
        return new Request(
                Action.OPERATE,
                true,
                budgetOf(request),
                deadlineNanos -> serve(request, deadlineNanos).thenApply(FeedResponse::encode));
    }

    @Override
    public void onInstalling(long slot) {
        backfill().onInstalling(slot);
    }

    @Override
    public void onJournalDamaged() {
        backfill().onJournalDamaged();
    }

    @Override
    public void stop(StopReason stopReason) {
        open.failAll(stopReason);
    }

    private static Budget budgetOf(FeedRequest request) {
        MetadataUpdate update = request.update();
        if (update != null) { // The commands that wait for a new cursor may fill the budget.
            return update.kind() == MetadataUpdate.Kind.OPEN_CURSOR ? Budget.RESERVE : Budget.CALLS;
        }
        return request.isLongWait() ? Budget.LONG_WAITS : Budget.CALLS;
    }

    private CompletableFuture<FeedResponse> serve(FeedRequest request, long deadlineNanos) {
        RequestBudget budget = request.isLongWait() ? new RequestBudget(1, 0) : parts.requestBudget();
        if (!budget.enter(1, 0, budgetOf(request) == Budget.RESERVE)) {
            return CompletableFuture.completedFuture(unavailable("too many calls are pending (Limits.pendingCalls)"));
        }
        FeedCall call = new FeedCall(budget, request, deadlineNanos);
        if (!parts.mailbox().add(call)) {
            call.refuse(new StopReason(log.replica().self(), null).exception(false));
        }
        return call.future();
    }

    private LogBackfill backfill() {
        return parts.backfill();
    }

    /** Sends a page to a member that lacks it. */
    @Override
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

    @Override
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

    private final class FeedCall extends Call<FeedResponse> implements ReadTask {
        private final FeedRequest request;
        private final ArrayDeque<Integer> untried = new ArrayDeque<>();
        // The members that were asked, and have not confirmed that they lack the page.
        private final List<Integer> undecided = new ArrayList<>();
        private Stage stage = Stage.BUSY;
        private boolean mayObtain; // Whether this member was copying the retained log when it last read it.
        private Deadlines.@Nullable Timer timer; // ends the current stage
        private long id;

        FeedCall(RequestBudget budget, FeedRequest request, long deadlineNanos) {
            super(budget, 0, deadlineNanos);
            this.request = request;
        }

        @Override
        public long caller() {
            return LIBRARY;
        }

        @Override
        public void deliverTo(CallEvents loop) {
            open.add(this);
            MetadataUpdate update = request.update();
            long slot = update == null ? request.slot() : update.slot();
            long end = log.apply().finishedUpTo() + 1;
            if (update != null && update.kind() != MetadataUpdate.Kind.DELETE_CURSOR && isRestored(update.name())) {
                succeed(
                        FeedResponse.failed(
                                FeedResponse.Outcome.TRUNCATED,
                                "cursor " + PeerText.quoted(update.name())
                                        + " was restored from a backup. The changes after the backup are lost."
                                        + " Delete the cursor, open a new one, and reload the consumer from the current state"));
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
                long leftNanos = deadlineNanos() - parts.clock().nowNanos();
                enter(
                        Stage.AWAITS_SLOT,
                        Math.min(request.waitMillis() * 1_000_000L, Math.min(WAIT_NANOS_MAX, leftNanos / 2)));
                log.apply().read(slot, this, () -> true);
            }
        }

        /** Begins a stage, which ends after the given time unless it is {@link Stage#BUSY}. */
        private void enter(Stage next, long nanos) {
            stage = next;
            if (timer == null) {
                timer = parts.clock().deadlines().timer(nowNanos -> onStageOver());
            }
            timer.cancel();
            if (next != Stage.BUSY) {
                timer.at(parts.clock().nowNanos() + nanos);
            }
        }

        @Override
        public ReadTerms terms() {
            return new ReadTerms(ReadTerms.Guarantee.LOCAL);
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
            enter(Stage.BUSY, 0);
            mayObtain = backfill().isCopying();
            log.read(request.slot(), request.index(), page -> {
                switch (page.outcome()) {
                    case TRUNCATED -> peers.onLoop(this::requestFromPeers);
                    case UNAVAILABLE -> peers.onLoop(() -> enter(Stage.RETRIES, Deadlines.POLL_NANOS));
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
                    enter(Stage.AWAITS_PEER, PEER_TIMEOUT_NANOS);
                    return;
                }
            }
            if (mayObtain) {
                enter(Stage.RETRIES, Deadlines.POLL_NANOS);
                return;
            }
            succeed(
                    undecided.isEmpty()
                            ? FeedResponse.failed(
                                    FeedResponse.Outcome.TRUNCATED,
                                    "no member has the changes from slot " + request.slot()
                                            + " any more. Only a cursor keeps the log, and only up to its limit and while the disk has space. A restore drops all earlier changes. Delete the cursor if there is one, open a new one, and reload the consumer from the current state")
                            : unavailable("this member does not have the changes from slot " + request.slot()
                                    + ". Members " + undecided
                                    + " may have them, but are unreachable, lagging or below feature level 10"));
        }

        void onPeerPage(FeedResponse page) {
            enter(Stage.BUSY, 0);
            if (page.outcome() == FeedResponse.Outcome.OK) {
                succeed(page);
                return;
            } else if (page.outcome() == FeedResponse.Outcome.TRUNCATED) {
                undecided.removeLast();
            }
            requestNext();
        }

        private void onStageOver() {
            if (isDone()) {
                return;
            } else if (stage == Stage.RETRIES) {
                read();
            } else if (stage == Stage.AWAITS_SLOT) {
                succeed(FeedResponse.page(List.of(), request.slot(), request.index()));
            } else {
                fetching.remove(id);
                requestNext();
            }
        }

        @Override
        public void expire(String why) {
            expire();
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
