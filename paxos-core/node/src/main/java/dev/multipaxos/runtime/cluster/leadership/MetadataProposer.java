package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.PaxosException;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.calls.LeaderCall;
import dev.multipaxos.runtime.calls.LeaderCalls;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.runtime.state.metadata.GroupMetadata;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.MetadataUpdate;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Proposes updates of the library's metadata (the assigned node ids and the cursors of the change feed) through the
 * leader, and resends them until this node has executed them. An update belongs to no client session, so it is not
 * deduplicated and might be executed more than once. Owned by the event loop.
 */
public final class MetadataProposer {

    private final GroupMetadata metadata;
    private final Leadership leadership;
    private final PeerNetwork network;
    private final LeaderCalls leaderCalls;
    private final RequestBudget requestBudget;
    private long lastToken;

    /**
     * Creates the proposer. Each update carries a random token, by which this node recognizes the update in the log. To
     * keep the tokens unique, each member must use a different random seed in each of its runs.
     */
    public MetadataProposer(
            GroupMetadata metadata,
            Leadership leadership,
            PeerNetwork network,
            LeaderCalls leaderCalls,
            RequestBudget requestBudget,
            long seed) {
        this.metadata = metadata;
        this.leadership = leadership;
        this.network = network;
        this.leaderCalls = leaderCalls;
        this.requestBudget = requestBudget;
        this.lastToken = new SplittableRandom(seed).nextLong() >>> 2;
    }

    /** {@return why no update can be proposed now; empty if one can} */
    public String problem() {
        if (leadership.leader() == 0) {
            return "no leader is known";
        }
        return leadership.isLeading() || network.hasAnnounced(leadership.leader())
                ? ""
                : "the leader, node " + leadership.leader() + ", cannot be reached";
    }

    /** {@return the last assigned node id after the update} The future completes on any thread of the node. */
    public CompletableFuture<Integer> propose(MetadataUpdate update, long deadlineNanos) {
        if (!requestBudget.enter(1, 0, update.kind() == MetadataUpdate.Kind.OPEN_CURSOR)) {
            return CompletableFuture.failedFuture(
                    new PaxosException.Overloaded("too many calls are pending (Limits.pendingCalls); try again later"));
        }
        Proposal proposal = new Proposal(update.toCommand(++lastToken), deadlineNanos);
        leaderCalls.add(proposal);
        return proposal.future();
    }

    /** Sends a command to the leader, and returns null, or else returns why that is not possible now. */
    public @Nullable String send(Command command) {
        String problem = problem();
        if (problem.isEmpty()) {
            leadership.send(command, null);
        }
        return problem.isEmpty() ? null : problem;
    }

    /** {@return why a command that was passed to {@link #send} has not been executed in time} */
    public String timeoutReason() {
        return problem().isEmpty() ? "the leader did not commit the request in time" : problem();
    }

    private final class Proposal extends LeaderCall<Integer> {
        private final Command command;

        Proposal(Command command, long deadlineNanos) {
            super(requestBudget, 0, deadlineNanos);
            this.command = command;
        }

        @Override
        protected void begin() {
            metadata.await(command.sequence(), this::succeed);
        }

        @Override
        protected @Nullable String send(int leader) {
            return MetadataProposer.this.send(command);
        }

        @Override
        protected void end() {
            metadata.takeWaiter(command.sequence());
        }

        @Override
        public void expire() {
            fail(new PaxosException.OutcomeUnknown(timeoutReason()));
        }
    }
}
