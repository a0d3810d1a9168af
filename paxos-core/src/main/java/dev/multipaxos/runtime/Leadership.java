package dev.multipaxos.runtime;

import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeStatus.Role;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.ClientService;
import dev.multipaxos.runtime.calls.Forwarded;
import dev.multipaxos.runtime.calls.Forwarder;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.calls.ProposeCall;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.runtime.peer.Raising;
import dev.multipaxos.wire.Command;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Tracks the leader that this node knows of, routes local commands to it, and notifies pending operations when the
 * leader changes. Owned by the event loop.
 */
final class Leadership implements PendingProposals.Target {

    /** The collaborators of this class. */
    record Parts(
            Replica replica,
            Batcher batcher,
            Forwarder forwarder,
            PendingProposals proposals,
            PendingReads reads,
            ClientService clients,
            Raising raising,
            NodeListener listener,
            Meters meters,
            HandOvers.Parts transfers) {}

    private static final Logger LOG = NodeLog.of(Leadership.class);

    /** A duration that exceeds every retry interval. */
    private static final long LONG_NANOS = Long.MAX_VALUE / 2;

    /** The protocol state that is published to other threads. */
    record View(
            Role role, int leader, Ballot promised, long chosenUpTo, long knownUpTo, long clearedUpTo, long logBytes) {
        static View of(Replica replica) {
            Role role = switch (replica.role()) {
                case FOLLOWER -> Role.FOLLOWER;
                case CANDIDATE -> Role.CANDIDATE;
                case LEADER -> Role.LEADER;
            };
            return new View(
                    role,
                    replica.leader(),
                    replica.promised(),
                    replica.chosenUpTo(),
                    replica.knownUpTo(),
                    replica.clearedUpTo(),
                    replica.logBytes());
        }
    }

    private final int self;
    private final Parts parts;
    private final Replica replica;
    private final TurnClock clock;
    private final Forwarded forwarded = new Forwarded();
    private int leader; // 0 if no leader is known
    private boolean leading;
    private Ballot ballot = Ballot.ZERO; // the leader's ballot
    private volatile View view;
    private final HandOvers handOvers;

    Leadership(int self, Parts parts, TurnClock clock) {
        this.self = self;
        this.parts = parts;
        this.replica = parts.replica();
        this.clock = clock;
        this.view = View.of(replica);
        this.handOvers = new HandOvers(self, parts.transfers(), this);
    }

    HandOvers handOvers() {
        return handOvers;
    }

    /** Checks the current leader, and returns whether the leader or its ballot has changed. */
    boolean notice() {
        boolean leads = replica.isLeader();
        int known = leads ? self : replica.leader();
        Ballot current = leads ? replica.ballot() : replica.promised();
        if (known == leader && leads == leading && current.equals(ballot)) {
            return false;
        }
        boolean another = known != leader;
        leader = known;
        leading = leads;
        ballot = current;
        publish();
        parts.batcher().clear();
        forwarded.clear();
        parts.proposals().leaderChanged();
        parts.reads().leaderChanged();
        parts.raising().leaderChanged();
        if (another) {
            tellOfAnother();
        }
        return true;
    }

    private void tellOfAnother() {
        if (leader != 0) {
            LOG.info(
                    "node {}: node {} leads{}, chosen up to slot {}",
                    self,
                    leader,
                    // otherwise the ballot is an earlier leader's
                    ballot.node() == leader ? " at ballot " + ballot : "",
                    replica.chosenUpTo());
        }
        parts.clients().leaderChanged(leading, leader);
        parts.listener().leaderChanged(leader);
        parts.meters().leaderChanged(leader, ballot.round());
    }

    /** Publishes the current protocol state to other threads. */
    void publish() {
        view = View.of(replica);
    }

    /** {@return the last published protocol state} Any thread may call this. */
    View view() {
        return view;
    }

    /** {@return the id of the leader; 0 if none is known} */
    int leader() {
        return leader;
    }

    /** {@return whether this node leads} */
    boolean isLeading() {
        return leading;
    }

    /** Resends the forwarded commands that the leader has not handled in time. */
    void retry() {
        if (!leading) {
            forwarded.forgetEnded();
            parts.proposals().retry(clock.nowNanos());
        }
    }

    @Override
    public boolean exists() {
        return leader != 0;
    }

    @Override
    public void send(Command command, @Nullable ProposeCall<?> call) {
        if (leading) {
            parts.batcher().add(command, call);
        } else if (call == null || forwarded.add(call)) {
            parts.forwarder().add(command, call, leader, clock.nowNanos());
        } else { // treat the command as dropped long ago, so that the next sweep resends it
            call.notForwarded(clock.nowNanos() - LONG_NANOS);
        }
    }
}
