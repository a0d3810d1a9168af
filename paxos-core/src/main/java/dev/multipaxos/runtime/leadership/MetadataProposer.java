package dev.multipaxos.runtime.leadership;

import dev.multipaxos.PaxosException;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.runtime.calls.Call;
import dev.multipaxos.runtime.calls.CallEvents;
import dev.multipaxos.runtime.calls.OpenCalls;
import dev.multipaxos.runtime.loop.Deadlines;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.runtime.loop.TurnClock;
import dev.multipaxos.runtime.metadata.GroupMetadata;
import dev.multipaxos.runtime.peer.PeerNetwork;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.MetadataUpdate;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * Proposes updates of the library's metadata (the assigned node ids and the cursors of the change feed) through the
 * leader, and resends them until this node has executed them. An update belongs to no client session, so it is not
 * deduplicated and might be executed more than once. Owned by the event loop.
 */
public final class MetadataProposer {
    private static final long RESEND_NANOS = 1_000_000_000;

    private final GroupMetadata metadata;
    private final Leadership leadership;
    private final PeerNetwork network;
    private final OpenCalls open;
    private final RequestBudget requestBudget;
    private final TurnClock clock;
    private long lastToken;

    /**
     * Creates the proposer. Each update carries a random token, by which this node recognizes the update in the log. To
     * keep the tokens unique, each member must use a different random seed in each of its runs.
     */
    public MetadataProposer(
            GroupMetadata metadata,
            Leadership leadership,
            PeerNetwork network,
            OpenCalls open,
            RequestBudget requestBudget,
            TurnClock clock,
            long seed) {
        this.metadata = metadata;
        this.leadership = leadership;
        this.network = network;
        this.open = open;
        this.requestBudget = requestBudget;
        this.clock = clock;
        this.lastToken = new SplittableRandom(seed).nextLong() >>> 2;
    }

    /** {@return why no update can be proposed now; empty if one can} */
    public String problem() {
        if (leadership.leader() == 0) {
            return "no leader is known";
        }
        return leadership.isLeading() || network.supports(leadership.leader(), FeatureLevels.METADATA)
                ? ""
                : "the leader, node " + leadership.leader() + ", runs a library below feature level 10: upgrade it";
    }

    /** {@return the last assigned node id after the update} The future completes on any thread of the node. */
    public CompletableFuture<Integer> propose(MetadataUpdate update, long deadlineNanos) {
        if (!requestBudget.enter(1, 0)) {
            return CompletableFuture.failedFuture(
                    new PaxosException.Overloaded("too many calls are pending (Limits.pendingCalls); try again later"));
        }
        Proposal proposal = new Proposal(update.toCommand(++lastToken), deadlineNanos);
        proposal.begin();
        return proposal.future();
    }

    private final class Proposal extends Call<Integer> {
        private final Deadlines.Timer timer = clock.deadlines().timer(this::onWaiting);
        private final Command command;
        private Ballot sentIn = Ballot.ZERO;
        private long sentNanos;

        Proposal(Command command, long deadlineNanos) {
            super(requestBudget, 0, deadlineNanos);
            this.command = command;
        }

        void begin() {
            metadata.await(command.sequence(), this::succeed);
            open.add(this);
            onWaiting(clock.nowNanos());
        }

        @Override
        public void deliverTo(CallEvents loop) {
            begin();
        }

        private void onWaiting(long nowNanos) {
            if (isDone()) {
                return;
            }
            timer.poll();
            boolean isDue = !leadership.ballot().equals(sentIn) || nowNanos - sentNanos >= RESEND_NANOS;
            if (isDue && problem().isEmpty()) {
                sentIn = leadership.ballot();
                sentNanos = nowNanos;
                leadership.send(command, null);
            }
        }

        @Override
        public void expire() {
            metadata.takeWaiter(command.sequence());
            fail(new PaxosException.OutcomeUnknown(
                    problem().isEmpty() ? "the leader did not commit the request in time" : problem()));
        }
    }
}
