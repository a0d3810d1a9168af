package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeStatus.Role;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Replica;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.CommandIntake;
import dev.multipaxos.runtime.calls.ForwardedProposals;
import dev.multipaxos.runtime.calls.Forwarder;
import dev.multipaxos.runtime.calls.GroupService;
import dev.multipaxos.runtime.calls.GroupServices;
import dev.multipaxos.runtime.calls.LeaderCalls;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.calls.ProposeCall;
import dev.multipaxos.runtime.calls.RemoteClients;
import dev.multipaxos.runtime.replication.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.Command;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the leader that this node knows of, routes local commands to that leader, and notifies pending operations when
 * the leader changes. Owned by the event loop.
 */
public final class Leadership implements PendingProposals.Target {

    public record Parts(
            Driver driver,
            PeerNetwork network,
            FitnessReports fitness,
            Batcher batcher,
            Forwarder forwarder,
            CommandIntake intake,
            PendingProposals proposals,
            PendingReads reads,
            LeaderCalls leaderCalls,
            GroupServices services,
            RemoteClients clients,
            FeatureLevelUpgrade featureLevelUpgrade,
            NodeListener listener,
            Meters meters) {}

    private static final OneLineLog LOG = NodeLog.of(Leadership.class);

    /** A duration that exceeds every retry interval. */
    private static final long LONG_NANOS = Long.MAX_VALUE / 2;

    /** The protocol state that is published to other threads. */
    public record View(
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
    private final TermTracker terms = new TermTracker();
    private final ForwardedProposals forwardedProposals = new ForwardedProposals();
    private int leader; // 0 if no leader is known
    private boolean leading;
    private Ballot ballot = Ballot.ZERO; // the ballot of the latest known leader
    private Ballot promised = Ballot.ZERO; // lower than that ballot if this node has missed the leader's election
    private final Ballot promisedAtStart;
    private long chosenAtElection = -1;
    private volatile View view;
    private final LeadershipTransfers leadershipTransfers;

    public Leadership(int self, Parts parts, TurnClock clock) {
        this.self = self;
        this.parts = parts;
        this.replica = parts.driver().replica();
        this.clock = clock;
        this.view = View.of(replica);
        this.promisedAtStart = replica.promised();
        this.leadershipTransfers = new LeadershipTransfers(
                self, parts.driver(), parts.network(), parts.fitness(), this, clock.deadlines());
    }

    public TermTracker terms() {
        return terms;
    }

    public LeadershipTransfers leadershipTransfers() {
        return leadershipTransfers;
    }

    /** Checks the current leader, and returns whether the leader or its ballot has changed. */
    public boolean poll() {
        boolean leads = replica.isLeader();
        int known = leads ? self : replica.leader();
        Ballot current = replica.leaderBallot();
        Ballot promisedNow = leads ? current : replica.promised();
        if (known == leader && leads == leading && current.equals(ballot) && promisedNow.equals(promised)) {
            return false;
        }
        if (!promisedNow.equals(promised) && !promisedNow.equals(promisedAtStart)) {
            chosenAtElection = view.chosenUpTo();
        }
        boolean another = known != leader;
        leader = known;
        leading = leads;
        ballot = current;
        promised = promisedNow;
        terms.update(leads ? TermTracker.tokenOf(current) : 0);
        parts.proposals().termChanged(terms.token());
        parts.intake().termChanged();
        publish();
        parts.batcher().clear();
        forwardedProposals.clear();
        parts.proposals().leaderChanged();
        parts.reads().leaderChanged();
        parts.featureLevelUpgrade().leaderChanged();
        parts.leaderCalls().leaderChanged(leader); // after the batcher is cleared, because it may send commands
        for (GroupService service : parts.services()) {
            service.onLeaderChanged(leader);
        }
        if (another) {
            announceLeaderChange();
        }
        return true;
    }

    private void announceLeaderChange() {
        if (leader != 0) {
            LOG.info(
                    "node {}: node {} leads at ballot {}, chosen up to slot {}",
                    self,
                    leader,
                    ballot,
                    replica.chosenUpTo());
        }
        parts.clients().leaderChanged(leader);
        parts.listener().leaderChanged(leader);
        parts.meters().leaderChanged(leader, ballot.round());
    }

    /** Publishes the current protocol state to other threads. */
    public void publish() {
        view = View.of(replica);
    }

    /** {@return the last published protocol state} Any thread may call this. */
    public View view() {
        return view;
    }

    /** {@return the end of the chosen prefix before this run's latest promise; -1 if there is none} */
    long chosenAtElection() {
        return chosenAtElection;
    }

    /** {@return the id of the leader; 0 if none is known} */
    public int leader() {
        return leader;
    }

    /**
     * {@return the ballot of the latest known leader} State that belongs to one term must compare this ballot. The
     * leadership can leave and return between two calls of {@link #leader} or {@link #isLeading}.
     */
    public Ballot ballot() {
        return ballot;
    }

    /** {@return whether this node leads} */
    public boolean isLeading() {
        return leading;
    }

    /**
     * Resends the pending commands and reads if a connection to the leader is new or has lost frames. The transport
     * drops frames while there is no connection. The leader sends on another connection, so this node may have known it
     * all along.
     */
    public void onConnected(int node) {
        if (node == leader) {
            parts.proposals().onConnected();
            parts.reads().leaderChanged();
        }
    }

    /** Resends the forwarded commands that the leader has not handled in time. */
    public void retry() {
        if (!leading) {
            forwardedProposals.forgetEnded();
            parts.proposals().retry(clock.nowNanos(), parts.forwarder().link(leader));
        }
    }

    @Override
    public boolean exists() {
        return leader != 0;
    }

    @Override
    public void send(Command command, @Nullable ProposeCall<?> call) {
        if (leading) {
            parts.intake().add(command, call);
        } else if (call == null || forwardedProposals.add(call)) {
            parts.forwarder().add(command, call, leader, clock.nowNanos());
        } else { // treat the command as dropped long ago, so that the next periodic retry resends it
            call.notForwarded(clock.nowNanos() - LONG_NANOS);
        }
    }

    /** See {@link FitnessReports#responseNanosMax}. */
    public long responseNanosMax() {
        return parts.fitness().responseNanosMax();
    }
}
