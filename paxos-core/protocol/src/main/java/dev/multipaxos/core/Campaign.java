package dev.multipaxos.core;

import dev.multipaxos.core.Message.Heartbeat;
import dev.multipaxos.core.Message.PreVote;
import dev.multipaxos.core.Message.TakeOver;
import java.util.List;

/**
 * Coordinates the node's Paxos roles as the node acquires, keeps or gives up leadership. Clock ticks and responses from
 * other nodes trigger these changes. {@link Election} tracks the current phase. This class makes no decision that
 * affects safety. An instance is owned by its {@link Replica}.
 */
final class Campaign {

    private final int self;
    private final Members members;
    private final Learner learner;
    private final Acceptor acceptor;
    private final Proposer proposer;
    private final Election election;
    private final ReadBarrier reads;
    private final Lease lease;
    private final CatchUp catchUp;
    private final Compaction compaction;
    private final Reconfiguration reconfiguration;
    private final LeadershipTransfer leadershipTransfer;

    Campaign(
            int self,
            Members members,
            Learner learner,
            Acceptor acceptor,
            Proposer proposer,
            Election election,
            ReadBarrier reads,
            Lease lease,
            CatchUp catchUp,
            Compaction compaction,
            Reconfiguration reconfiguration,
            LeadershipTransfer leadershipTransfer) {
        this.self = self;
        this.members = members;
        this.learner = learner;
        this.acceptor = acceptor;
        this.proposer = proposer;
        this.election = election;
        this.reads = reads;
        this.lease = lease;
        this.catchUp = catchUp;
        this.compaction = compaction;
        this.reconfiguration = reconfiguration;
        this.leadershipTransfer = leadershipTransfer;
    }

    void onTick(Effects effects) {
        members.onTick();
        election.onTick();
        catchUp.onTick(effects);
        compaction.onTick(election.leader(), effects);
        switch (election.phase()) {
            case FOLLOWING -> {
                if (election.mayLead() && (election.isDue() || members.isAlone(learner.chosenUpTo() + 1))) {
                    preVote(effects);
                } else if (!election.mayLead()
                        && election.isDue()
                        && members.register().version() > 0
                        && election.takeHeartbeat()) {
                    revealProgress(effects);
                }
            }
            case PRE_VOTING -> {
                // A lagging candidate delays phase 1 for a limited time while it fetches missing slots. Try to start
                // phase 1 before checking the election timer, because a new pre-vote would restart that delay.
                prepareIfPreVoted(effects);
                if (election.phase() == Election.Phase.PRE_VOTING) {
                    if (election.isDue() && !election.supportsOther()) {
                        preVote(effects);
                    } else if (election.takeHeartbeat()) {
                        requestPreVotes(effects);
                    }
                }
            }
            case PREPARING -> {
                if (election.isDue()) {
                    stepDown(effects);
                    preVote(effects);
                } else if (election.takeHeartbeat()) {
                    proposer.requestPromises(effects);
                }
            }
            case LEADING -> onTickAsLeader(effects);
        }
    }

    private void onTickAsLeader(Effects effects) {
        boolean goesOn = leadershipTransfer.onTick();
        if (reconfiguration.isRemovedLeader() && !goesOn) {
            leadershipTransfer.begin(0, List.of());
        }
        if (election.isLost(proposer.mustFetch(), learner.chosenUpTo())
                || (reconfiguration.isRemovedLeader() && !leadershipTransfer.isInProgress())) {
            stepDown(effects);
            return;
        }
        reconfiguration.onTick();
        if (election.takeHeartbeat()) {
            sendHeartbeats(lease.wanted(), effects);
            proposer.resend(effects);
            if (reconfiguration.lacksPromises()) {
                proposer.requestPromises(effects);
            }
        }
    }

    void onLeaderLost(boolean campaigns, Effects effects) {
        if (election.phase() == Election.Phase.FOLLOWING) {
            election.onLeaderLost();
            if (campaigns && election.mayLead() && !lease.bars(self)) {
                election.preVoteEarly(election.nextBallot(acceptor.promised()));
                requestPreVotes(effects);
                prepareIfPreVoted(effects);
            }
        }
    }

    void onPromisePending(int node) {
        election.onResponse();
        if (election.phase() == Election.Phase.FOLLOWING && acceptor.promised().node() == node) {
            election.follow(); // Give the candidate time to finish.
            election.support(node);
        }
    }

    void onCatchUpPending(int node) {
        if (catchUp.onPending(node)) {
            election.onFetchPending();
        }
    }

    private void preVote(Effects effects) {
        if (lease.bars(self)) {
            return; // A later tick retries the pre-vote.
        }
        election.preVote(election.nextBallot(acceptor.promised()));
        requestPreVotes(effects);
        prepareIfPreVoted(effects);
    }

    /**
     * While this node is not allowed to campaign, it uses this method to tell the other nodes how far the log is
     * chosen. A lagging member may not know that this node has become a member. Without this report, the lagging member
     * would never ask this node for a vote or for the missing slots. This method sends a pre-vote request, because that
     * message carries the last chosen slot and does not change the receiver's state.
     */
    private void revealProgress(Effects effects) {
        PreVote progress = new PreVote(election.nextBallot(acceptor.promised()), learner.chosenUpTo());
        for (int index = 0; index < members.indexCount(); index++) {
            if (members.node(index) != self && catchUp.knownOf(index) < learner.chosenUpTo()) {
                effects.send(members.node(index), progress);
            }
        }
    }

    private void requestPreVotes(Effects effects) {
        PreVote request = new PreVote(election.preVoted(), learner.chosenUpTo());
        for (int index = 0; index < members.indexCount(); index++) {
            if (!election.hasGranted(members.node(index))) {
                effects.send(members.node(index), request);
            }
        }
    }

    /**
     * Starts phase 1 once the pre-vote is won. A lagging candidate first spends a limited time fetching the slots that
     * it lacks, since it would have to fetch them as leader anyway.
     *
     * <p>A node never leads while it is rebuilding its state machine. Such a node may lack a slot's value even though
     * it is the only node that knows that the slot is chosen. As leader, it would skip that slot in phase 1, whereas
     * any other leader would query the slot and recover the value. A non-member never leads either. It still requests
     * pre-votes, because the responses show which slots it has to fetch.
     */
    void prepareIfPreVoted(Effects effects) {
        if (election.phase() == Election.Phase.PRE_VOTING
                && election.isPreVoted()
                && !learner.isRebuilding()
                && members.decides(learner.chosenUpTo() + 1)
                && !lease.bars(self)
                && !election.supportsOther()
                && (learner.chosenUpTo() >= catchUp.known() || election.isDoneFetching())) {
            election.prepare(acceptor.promised());
            proposer.prepare(election.nextBallot(acceptor.promised()), election.released(), effects);
        }
    }

    /** Campaigns without a pre-vote, because the leader has given up its ballot in favor of this node. */
    void takeOver(Ballot givenUp, Effects effects) {
        lease.release(givenUp);
        if (election.mayLead() && !givenUp.equals(election.released())) {
            election.takeOver(election.nextBallot(acceptor.promised()), givenUp);
            prepareIfPreVoted(effects);
        }
    }

    /**
     * Completes a leadership transfer. The {@code TakeOver} message is the last message that this node sends at its
     * ballot. By then, the other members have already been notified of all chosen slots.
     */
    void transferLeadership(Effects effects) {
        int heir = leadershipTransfer.selectSuccessor();
        if (heir != 0) {
            Ballot givenUp = proposer.ballot();
            stepDown(effects);
            effects.send(heir, new TakeOver(givenUp));
        }
    }

    /** Makes this node the leader if it has been elected. This method does not propose any new values. */
    void leadIfElected(Effects effects) {
        if (election.phase() == Election.Phase.PREPARING && proposer.isElected()) {
            election.lead(proposer.ballot());
            sendHeartbeats(lease.wanted(), effects);
        }
    }

    /**
     * Sends heartbeats to announce chosen slots or to start a read round, which confirms this node's leadership for
     * linearizable reads.
     */
    void sendHeartbeats(Effects effects) {
        sendHeartbeats(0, effects);
    }

    private void sendHeartbeats(long leaseNanos, Effects effects) {
        Heartbeat heartbeat = new Heartbeat(
                proposer.ballot(),
                learner.chosenUpTo(),
                compaction.clearedUpTo(),
                reads.openRound(),
                leaseNanos,
                leaseNanos == 0 ? 0 : lease.now());
        for (long left = members.audience() & ~members.bit(self); left != 0; left &= left - 1) {
            effects.send(members.node(Long.numberOfTrailingZeros(left)), heartbeat);
        }
    }

    /** Gives up the ballot, which is never used again. */
    void stepDown(Effects effects) {
        proposer.abandon();
        election.follow();
        reads.refuseAll(effects);
        lease.drop();
        reconfiguration.abandon();
        leadershipTransfer.abandon();
    }

    void stepDownBelow(Ballot higher, Effects effects) {
        election.see(higher);
        if (!proposer.isIdle() && proposer.ballot().isBelow(higher)) {
            stepDown(effects);
        }
    }
}
