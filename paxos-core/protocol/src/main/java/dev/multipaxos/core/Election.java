package dev.multipaxos.core;

import dev.multipaxos.core.Message.PreVote;
import dev.multipaxos.core.Message.PreVoteReply;

/**
 * Decides <i>when</i> a node campaigns and when it steps down ({@code docs/internals/protocol.md} §5). Only liveness
 * depends on this class: a bug here can stall the group, but cannot make members choose different values. Timers count
 * down in ticks.
 */
final class Election {

    /** The phase of a campaign. */
    enum Phase {
        FOLLOWING,
        PRE_VOTING,
        PREPARING,
        LEADING
    }

    /**
     * The complete state as an immutable value.
     *
     * @param leader the highest ballot received from a live leader
     * @param seenRound the highest round seen in any ballot
     * @param attempt the number of campaigns that this node has started since it last heard from a leader. A campaign
     *     that precedes the node's first election timeout does not count
     * @param preVoted the ballot of the current pre-vote, or {@link Ballot#ZERO} in other phases
     * @param granted the set of nodes that granted the pre-vote, with one bit per member index
     * @param heard the member indexes that the leader has heard from since its last heartbeat
     * @param leaderTimeoutTicks the ticks until this node assumes that the leader has stopped sending; until then, this
     *     node refuses pre-votes
     * @param countdown on a follower or candidate, the ticks until the next campaign; on a leader, the ticks until it
     *     steps down unless a quorum responds
     * @param fetching the ticks until a candidate or leader stops waiting for missing chosen values
     * @param heartbeat the ticks until a leader's next heartbeat or a candidate's next retransmission
     * @param checkedAt the end of the leader's chosen prefix at the last successful progress check. A check succeeds if
     *     the prefix has grown or no value is missing
     * @param mayLead whether this node may campaign
     * @param recentElectionTicks the ticks until recent elections are forgotten; T grows when there are many recent
     *     elections
     * @param ownRound the ballot round of the last election that this node started
     * @param released the ballot of the leader that transferred leadership to this node, or {@link Ballot#ZERO} if this
     *     campaign is not a transfer
     * @param candidate the candidate that this node last supported, possibly itself; 0 once a leader is known
     * @param supportTicks the ticks for which this node supports no other candidate
     * @param supports how often this node has given a candidate time since it last knew a leader
     */
    record State(
            Phase phase,
            Ballot leader,
            long seenRound,
            long attempt,
            Ballot preVoted,
            long granted,
            long heard,
            int leaderTimeoutTicks,
            int countdown,
            int fetching,
            int heartbeat,
            long checkedAt,
            boolean mayLead,
            long recentElectionTicks,
            long ownRound,
            Ballot released,
            int candidate,
            int supportTicks,
            int supports)
            implements ReplicaState.Part {}

    /**
     * How long an election counts as recent, in multiples of T. If an overloaded machine keeps causing elections, this
     * period is longer than the interval between them.
     */
    private static final int REMEMBERED = 32;
    /**
     * The number of recent elections that are tolerated before T starts to grow. That many elections are normal after a
     * leader fails, because two nodes may campaign at the same time.
     */
    private static final int USUAL = 2;

    /** This suffices for a node's own pre-vote, the pre-vote of the winner, and the promise to the winner. */
    private static final int SUPPORTS_MAX = 3;

    private final int self;
    private final Parameters parameters;
    private final Members members;
    private final Learner learner;

    private Phase phase = Phase.FOLLOWING;
    private Ballot leader = Ballot.ZERO;
    private long seenRound;
    private long attempt;
    private Ballot preVoted = Ballot.ZERO;
    private long granted;
    private long heard;
    private int leaderTimeoutTicks;
    private int countdown;
    private int fetching;
    private int heartbeat;
    private long checkedAt;
    private boolean mayLead = true;
    private long recentElectionTicks; // Each election increases this value, and each tick decreases it.
    private long ownRound;
    private Ballot released = Ballot.ZERO;
    private int candidate;
    private int supportTicks;
    private int supports;

    Election(int self, Parameters parameters, Members members, Learner learner) {
        this.self = self;
        this.parameters = parameters;
        this.members = members;
        this.learner = learner;
        this.countdown = timeout();
    }

    /**
     * Returns the voters of the first slot that is not known to be chosen. A node needs a quorum of these voters to
     * become the leader and to remain the leader.
     */
    private VoterSet voterSet() {
        return members.of(learner.chosenUpTo() + 1);
    }

    Phase phase() {
        return phase;
    }

    /** Returns the id of the leader, or 0 if this node has not heard from a leader recently. */
    int leader() {
        if (phase == Phase.LEADING) {
            return self;
        }
        return leaderTimeoutTicks > 0 ? leader.node() : 0;
    }

    /** Returns the highest ballot with which this node has seen any node lead. */
    Ballot leaderBallot() {
        return leader;
    }

    /**
     * Returns T, which is extended on slow links and during repeated elections. If an overloaded machine is causing the
     * elections, more elections do not help: each one adds load, and a new leader does not make the machine faster.
     * That extension shrinks again over time.
     */
    private int electionTicks() {
        long usual = (long) USUAL * REMEMBERED * parameters.electionTicks();
        return (int) (linkTicks() + Math.max(0, recentElectionTicks - usual) / REMEMBERED);
    }

    private int linkTicks() {
        return parameters.electionTicks(members.responseTicks());
    }

    private void remember() {
        long one = (long) REMEMBERED * parameters.electionTicks();
        recentElectionTicks = Math.min(recentElectionTicks + one, (USUAL + parameters.electionGrowthMax() - 1) * one);
    }

    /**
     * Returns T plus a jitter that is less than T. The jitter differs between nodes and between attempts, but is
     * computed deterministically from this node's state.
     */
    private int timeout() {
        int ticks = electionTicks();
        if (parameters.jitterSeed() == 0) {
            return ticks;
        }
        long mixed = parameters.jitterSeed() + 0x9E3779B97F4A7C15L * self + 0xC2B2AE3D27D4EB4FL * (seenRound + attempt);
        // This is the final step of Steele and Vigna's bit-mixing functions.
        mixed = (mixed ^ (mixed >>> 32)) * 0xD6E8FEB86659FD93L;
        mixed = (mixed ^ (mixed >>> 32)) * 0xD6E8FEB86659FD93L;
        return ticks + (int) Long.remainderUnsigned(mixed ^ (mixed >>> 32), ticks);
    }

    /**
     * Records a received ballot, and counts the elections that make T grow. The first round that this node sees does
     * not count. After that, each higher round counts as another election. If another node campaigns in the same round
     * as this node, the two campaigns count as one election.
     */
    void see(Ballot ballot) {
        if (ballot.round() > Math.max(seenRound, ownRound) && seenRound > 0 && ballot.node() != self) {
            remember();
        }
        seenRound = Math.max(seenRound, ballot.round());
    }

    /** Records a ballot that results from a leadership transfer. No leader timed out, so T does not grow. */
    void seeTransferBallot(Ballot ballot) {
        seenRound = Math.max(seenRound, ballot.round());
    }

    /** Returns whether this node has seen a round that is higher than the round of the given ballot. */
    boolean hasSeenAfter(Ballot ballot) {
        return seenRound > ballot.round();
    }

    /**
     * Returns a ballot that this node has never used. It is higher than every ballot that the node has promised or
     * seen, and than those of the cluster that its log was restored from.
     */
    Ballot nextBallot(Ballot promised) {
        long floor = RestoreGap.roundFloor(learner.chosenUpTo());
        return new Ballot(Math.max(floor, Math.max(promised.round(), seenRound)) + 1, self);
    }

    /** Records a message from a live leader. */
    void onLeader(Ballot ballot) {
        see(ballot);
        if (leader.isBelow(ballot)) {
            leader = ballot;
        }
        leaderTimeoutTicks = electionTicks();
        attempt = 0;
        endSupport();
        follow();
    }

    /**
     * Gives a candidate, which may be this node, time to win. Otherwise two members that time out together would both
     * win the pre-vote, and the second would depose the first. The time is shorter than T, and is given only a few
     * times, so that candidates which cannot win delay the others only briefly.
     */
    void support(int node) {
        int ticks = parameters.electionTicks() - 2 * parameters.heartbeatTicks();
        if (ticks > 0) {
            candidate = node;
            supportTicks = supports < SUPPORTS_MAX ? Math.min(ticks + members.responseTicks(), linkTicks() - 1) : 0;
            supports = Math.min(supports + 1, SUPPORTS_MAX);
        }
    }

    private void endSupport() {
        candidate = 0;
        supportTicks = 0;
        supports = 0;
    }

    /** Returns whether this node is giving a candidate, which may be itself, time to win. */
    boolean isSupporting() {
        return supportTicks > 0;
    }

    /** Returns whether this node must not campaign yet, because it supports another candidate. */
    boolean supportsOther() {
        return supportTicks > 0 && candidate != self;
    }

    /** Treats the leader as having stopped sending, even if its last message was recent. */
    void onLeaderLost() {
        leaderTimeoutTicks = 0;
    }

    /** Becomes a follower and restarts the randomized election timer. */
    void follow() {
        // This runs for each proposal. Skip needless assignments, because storing a reference costs GC work.
        if (phase != Phase.FOLLOWING || !preVoted.equals(Ballot.ZERO) || !released.equals(Ballot.ZERO)) {
            phase = Phase.FOLLOWING;
            preVoted = Ballot.ZERO;
            released = Ballot.ZERO;
        }
        granted = 0;
        heard = 0;
        fetching = 0;
        heartbeat = 0;
        checkedAt = 0;
        countdown = timeout();
    }

    /**
     * Starts a campaign after the leader has given up its ballot in favor of this node. The campaign proceeds as if
     * every member had granted the pre-vote.
     */
    void takeOver(Ballot ballot, Ballot givenUp) {
        support(self);
        preVote(ballot);
        granted = -1L;
        released = givenUp;
    }

    Ballot released() {
        return released;
    }

    /** Starts a pre-vote, which makes no promise and writes no record. */
    void preVote(Ballot ballot) {
        if (candidate != self && !supportsOther()) {
            support(self);
        }
        phase = Phase.PRE_VOTING;
        attempt++;
        preVoted = ballot;
        granted = members.bit(self);
        countdown = timeout();
        fetching = linkTicks();
        heartbeat = parameters.heartbeatTicks();
    }

    /**
     * Starts a pre-vote before the election timeout. If this node has seen no leader since its start, it may have been
     * down for long. Its timer then keeps running, and until that expires the node proceeds only if it lacks no chosen
     * slot. A lagging node therefore gains nothing by being first.
     */
    void preVoteEarly(Ballot ballot) {
        boolean isAtStart = leader.equals(Ballot.ZERO) && attempt == 0;
        int ticksLeft = countdown;
        preVote(ballot);
        if (isAtStart) {
            attempt = 0;
            countdown = ticksLeft;
        }
    }

    boolean isPreVoted() {
        return voterSet().isPhase1Quorum(granted);
    }

    /**
     * Starts an election. The election counts toward the growth of T, unless it is the first election (this node has
     * made no earlier promise) or results from a leadership transfer.
     */
    void prepare(Ballot promised) {
        if (promised.round() > 0 && released.equals(Ballot.ZERO)) {
            remember();
        }
        ownRound = nextBallot(promised).round();
        phase = Phase.PREPARING;
        support(self);
        preVoted = Ballot.ZERO;
        granted = 0;
        fetching = 0;
        countdown = timeout();
        heartbeat = parameters.heartbeatTicks();
    }

    /** Restarts a candidate's timer, so that a long response does not time out while its chunks keep arriving. */
    void onResponse() {
        if (phase == Phase.PREPARING) {
            countdown = timeout();
        }
    }

    /** Keeps a leader from stepping down while the chosen values that it lacks are in transit. */
    void onFetchPending() {
        if (phase == Phase.LEADING) {
            fetching = linkTicks();
        }
    }

    void lead(Ballot ballot) {
        phase = Phase.LEADING;
        released = Ballot.ZERO;
        leader = ballot;
        // Forget the previous leader, so that this node knows no leader when it later steps down.
        leaderTimeoutTicks = 0;
        attempt = 0;
        endSupport();
        // Add this node to the set, and keep the members that are already in it because they have sent promises.
        heard |= members.bit(self);
        countdown = electionTicks();
        fetching = linkTicks();
        heartbeat = parameters.heartbeatTicks();
    }

    /**
     * Grants the pre-vote if four conditions hold: this node has not heard from a leader recently, it would promise the
     * ballot, it has not granted a lease that forbids supporting the candidate, and it supports no other candidate. Of
     * two nodes that request pre-votes from each other, the one with the lower ballot gives way. A leader that
     * requests a pre-vote for a higher ballot has stepped down, so it does not count as a leader.
     */
    PreVoteReply respond(PreVote message, Ballot promised, long chosenUpTo, boolean barred) {
        int requester = message.ballot().node();
        boolean givesWay = candidate == self && phase == Phase.PRE_VOTING && preVoted.isBelow(message.ballot());
        boolean hasSteppedDown = requester == leader.node() && leader.isBelow(message.ballot());
        boolean grants = phase != Phase.LEADING
                && (leaderTimeoutTicks == 0 || hasSteppedDown)
                && !barred
                && promised.isBelow(message.ballot())
                && (supportTicks == 0 || candidate == requester || givesWay);
        // A node that lags, or that is no voter, will not start phase 1 soon.
        boolean canWin = message.chosenUpTo() >= chosenUpTo && (voterSet().mask() & members.bit(requester)) != 0;
        if (grants && canWin && candidate != requester) {
            support(requester);
        }
        return new PreVoteReply(message.ballot(), grants, promised, chosenUpTo);
    }

    /** Counts a response. If it reports a higher ballot, the next pre-vote uses a ballot above the reported one. */
    void onPreVoteReply(int from, PreVoteReply message) {
        see(message.promised());
        if (phase == Phase.PRE_VOTING && message.ballot().equals(preVoted) && message.granted()) {
            granted |= members.bit(from);
        }
    }

    Ballot preVoted() {
        return preVoted;
    }

    /** Returns whether the node has granted the pre-vote. */
    boolean hasGranted(int node) {
        return (granted & members.bit(node)) != 0;
    }

    /**
     * Records a response from a follower. If a quorum has responded since the last heartbeat, this method restarts the
     * timer after which the leader steps down (the check-quorum rule).
     */
    void hear(int node) {
        heard |= members.bit(node);
        if (phase == Phase.LEADING && voterSet().isPhase2Quorum(heard)) {
            countdown = electionTicks();
        }
    }

    /** Returns the member indexes that the leader has heard from since its last heartbeat. */
    long heard() {
        return heard;
    }

    /** Discards the responses of the member at this index. */
    void forget(int memberIndex) {
        granted &= ~(1L << memberIndex);
        heard &= ~(1L << memberIndex);
    }

    /** Changes T with the response time. A leader's timer moves with T, and the other timers only shorten to it. */
    void onResponseTime(int responseTicks) {
        int elapsedTicks = electionTicks() - countdown;
        members.setResponseTicks(responseTicks);
        leaderTimeoutTicks = Math.min(leaderTimeoutTicks, electionTicks());
        countdown =
                phase == Phase.LEADING ? Math.max(0, electionTicks() - elapsedTicks) : Math.min(countdown, timeout());
        fetching = Math.min(fetching, linkTicks());
        supportTicks = Math.min(supportTicks, linkTicks());
    }

    void onTick() {
        leaderTimeoutTicks = Math.max(0, leaderTimeoutTicks - 1);
        supportTicks = Math.max(0, supportTicks - 1);
        fetching = Math.max(0, fetching - 1);
        countdown = Math.max(0, countdown - 1);
        heartbeat = Math.max(0, heartbeat - 1);
        recentElectionTicks = Math.max(0, recentElectionTicks - 1);
    }

    /** Returns whether it is time to start a campaign. */
    boolean isDue() {
        return countdown == 0;
    }

    /** Returns whether this node may campaign. */
    boolean mayLead() {
        return mayLead;
    }

    void allowToLead(boolean may) {
        mayLead = may;
    }

    /** Returns whether a lagging candidate has waited long enough for catch-up; see also {@link #preVoteEarly}. */
    boolean isDoneFetching() {
        return fetching == 0 && attempt > 0;
    }

    /** Returns whether a heartbeat or a candidate's retransmission is due, and if so restarts the heartbeat timer. */
    boolean takeHeartbeat() {
        if (heartbeat > 0) {
            return false;
        }
        heartbeat = parameters.heartbeatTicks();
        heard = phase == Phase.LEADING ? members.bit(self) : 0;
        return true;
    }

    /**
     * Returns whether the leader must step down. It must do so if no quorum has responded for an election timeout. It
     * must also step down if it is fetching missing chosen values and has made no progress for that long. Phase 1 of
     * the next campaign then queries the members that are still alive.
     */
    boolean isLost(boolean mustFetch, long chosenUpTo) {
        if (!mustFetch || chosenUpTo > checkedAt) {
            checkedAt = chosenUpTo;
            fetching = linkTicks();
        }
        boolean alone = voterSet().isPhase2Quorum(members.bit(self));
        return fetching == 0 || (countdown == 0 && !alone);
    }

    State state() {
        return new State(
                phase,
                leader,
                seenRound,
                attempt,
                preVoted,
                granted,
                heard,
                leaderTimeoutTicks,
                countdown,
                fetching,
                heartbeat,
                checkedAt,
                mayLead,
                recentElectionTicks,
                ownRound,
                released,
                candidate,
                supportTicks,
                supports);
    }

    void restore(State state) {
        phase = state.phase();
        leader = state.leader();
        seenRound = state.seenRound();
        attempt = state.attempt();
        preVoted = state.preVoted();
        granted = state.granted();
        heard = state.heard();
        leaderTimeoutTicks = state.leaderTimeoutTicks();
        countdown = state.countdown();
        fetching = state.fetching();
        heartbeat = state.heartbeat();
        checkedAt = state.checkedAt();
        mayLead = state.mayLead();
        recentElectionTicks = state.recentElectionTicks();
        ownRound = state.ownRound();
        released = state.released();
        candidate = state.candidate();
        supportTicks = state.supportTicks();
        supports = state.supports();
    }
}
