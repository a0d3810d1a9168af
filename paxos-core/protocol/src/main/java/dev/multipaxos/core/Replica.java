package dev.multipaxos.core;

import dev.multipaxos.core.Message.Accept;
import dev.multipaxos.core.Message.Accepted;
import dev.multipaxos.core.Message.CatchUpReply;
import dev.multipaxos.core.Message.CatchUpRequest;
import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.Message.Heartbeat;
import dev.multipaxos.core.Message.HeartbeatAck;
import dev.multipaxos.core.Message.Holds;
import dev.multipaxos.core.Message.PreVote;
import dev.multipaxos.core.Message.PreVoteReply;
import dev.multipaxos.core.Message.Prepare;
import dev.multipaxos.core.Message.Promise;
import dev.multipaxos.core.Message.QuorumRead;
import dev.multipaxos.core.Message.QuorumReadReply;
import dev.multipaxos.core.Message.Rejected;
import dev.multipaxos.core.Message.TakeOver;
import dev.multipaxos.core.ReplicaState.Volatile;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The protocol state machine of one member of one group. The replica dispatches each input to the responsible role,
 * such as the acceptor or the proposer, and keeps the roles consistent. The replica is passive and deterministic:
 * inputs cause calls to {@link Effects}, and the same state and input always give the same result.
 *
 * <p>A replica is not thread-safe, and is owned by one thread. It must not be used after an {@link InvariantViolation}.
 */
public final class Replica {

    private final int self;
    private final Members members;
    private final ReplicatedLog log;
    private final Learner learner;
    private final Acceptor acceptor;
    private final Proposer proposer;
    private final Election election;
    private final ReadBarrier reads;
    private final QuorumReads quorumReads;
    private final Lease lease;
    private final CatchUp catchUp;
    private final Compaction compaction;
    private final Reconfiguration reconfiguration;
    private final LeadershipTransfer leadershipTransfer;
    private final Campaign campaign;
    private final Message.Handler receiver = new Receiver();

    // See Input.Defer. This is a setting of the driver, so it is not part of state().
    private boolean defers;

    /**
     * Creates a replica from its durable state, without a storage id.
     *
     * @param self this node's id
     * @param initialMembers the configuration that applies until the log changes it
     * @param parameters the protocol parameters
     * @param restored the durable state, or {@link Durable#EMPTY} at the first start. The state machine must have
     *     executed the slots up to {@code restored.executed()}
     */
    public Replica(int self, Configuration initialMembers, Parameters parameters, Durable restored) {
        this(self, 0, initialMembers, parameters, restored);
    }

    /**
     * Creates a replica from its durable state.
     *
     * @param self this node's id
     * @param storage this node's storage id; 0 if storage ids are not used
     * @param initialMembers the configuration that applies until the log changes it
     * @param parameters the protocol parameters
     * @param restored the durable state, or {@link Durable#EMPTY} at the first start. The state machine must have
     *     executed the slots up to {@code restored.executed()}
     */
    public Replica(int self, long storage, Configuration initialMembers, Parameters parameters, Durable restored) {
        this.self = self;
        // The log's ring buffer may have been larger before the restart.
        int capacity = (int) Math.max(parameters.ring(), restored.span());
        log = new ReplicatedLog(capacity, restored.base());
        Register restoredRegister = restored.register();
        members = new Members(
                self,
                storage,
                parameters,
                restoredRegister == null ? Register.founded(initialMembers) : restoredRegister,
                restored.executed(),
                this::forget);
        learner = new Learner(log, members, restored);
        compaction = new Compaction(self, parameters, members, log, learner);
        acceptor = new Acceptor(parameters, log, learner, compaction, restored.promised());
        proposer = new Proposer(self, parameters, members, log, learner, acceptor);
        election = new Election(self, parameters, members, learner);
        reads = new ReadBarrier(self, members);
        quorumReads = new QuorumReads(self, parameters, members, log, learner);
        lease = new Lease(self, parameters, members, learner);
        catchUp = new CatchUp(self, parameters, members, log, learner);
        reconfiguration = new Reconfiguration(self, parameters, members, learner, proposer, catchUp, compaction);
        leadershipTransfer = new LeadershipTransfer(self, parameters, members, learner, proposer, election, catchUp);
        campaign = new Campaign(
                self,
                members,
                learner,
                acceptor,
                proposer,
                election,
                reads,
                lease,
                catchUp,
                compaction,
                reconfiguration,
                leadershipTransfer);
        log.restoreUnknown(new UnknownSlots(restored.unknown()));
        restored.entries().forEach(entry -> log.restore(entry, entry.slot() <= restored.chosenUpTo()));
        election.see(restored.promised());
    }

    /**
     * Resets the state kept for a member index. This is needed when the index is reassigned to another node, or to the
     * same node with a different storage id.
     */
    private void forget(int memberIndex) {
        proposer.forget(memberIndex);
        election.forget(memberIndex);
        reads.forget(memberIndex);
        quorumReads.forget(memberIndex);
        lease.forget(memberIndex);
        catchUp.forget(memberIndex);
        compaction.forget(memberIndex);
        reconfiguration.forget(memberIndex);
    }

    /**
     * Recreates a replica from a result of {@link #state}.
     *
     * @param self this node's id
     * @param initialMembers the configuration that applies until the log changes it
     * @param parameters the protocol parameters
     * @param state the captured state
     * @return a replica in an equal state
     */
    public static Replica restore(int self, Configuration initialMembers, Parameters parameters, ReplicaState state) {
        return restore(self, 0, initialMembers, parameters, state);
    }

    /**
     * Recreates a replica from a result of {@link #state}.
     *
     * @param self this node's id
     * @param storage this node's storage id; 0 if storage ids are not used
     * @param initialMembers the configuration that applies until the log changes it
     * @param parameters the protocol parameters
     * @param state the captured state
     * @return a replica in an equal state
     */
    public static Replica restore(
            int self, long storage, Configuration initialMembers, Parameters parameters, ReplicaState state) {
        Replica replica = new Replica(self, storage, initialMembers, parameters, state.durable());
        Volatile memory = state.memory();
        if (memory.members() instanceof Members.State members) {
            replica.members.restore(members);
        }
        memory.chosen().forEachWithin(1, Long.MAX_VALUE - 1, replica.log::choose);
        replica.learner.restore(memory.chosenUpTo(), memory.handedOut(), memory.executed());
        replica.election.restore((Election.State) memory.election());
        replica.proposer.restore((Proposer.State) memory.proposer());
        replica.reads.restore((ReadBarrier.State) memory.reads());
        replica.catchUp.restore((CatchUp.State) memory.catchUp());
        replica.compaction.restore((Compaction.State) memory.compaction());
        replica.lease.restore((Lease.State) memory.lease());
        if (memory.reconfiguration() instanceof Reconfiguration.State reconfiguration) {
            replica.reconfiguration.restore(reconfiguration);
        }
        if (memory.handingOver() instanceof LeadershipTransfer.State transferState) {
            replica.leadershipTransfer.restore(transferState);
        }
        if (memory.quorumReads() instanceof QuorumReads.State quorumReads) {
            replica.quorumReads.restore(quorumReads);
        }
        return replica;
    }

    /** {@return the complete state, as a value} Call it only between calls to {@link #step}. */
    public ReplicaState state() {
        SlotRanges chosen = SlotRanges.EMPTY;
        for (long slot = log.base() + 1; slot <= log.top(); slot++) {
            chosen = log.isChosen(slot) ? chosen.with(slot, slot) : chosen;
        }
        Register baseRegister = members.register(Math.min(learner.executed(), log.base()));
        return new ReplicaState(
                new Durable(
                        acceptor.promised(),
                        Math.min(learner.executed(), log.base()),
                        log.base(),
                        learner.recordedUpTo(),
                        log.durableEntries(),
                        log.unknown().ranges(),
                        baseRegister.version() == 0 ? null : baseRegister),
                new Volatile(
                        chosen,
                        learner.chosenUpTo(),
                        learner.handedOut(),
                        learner.executed(),
                        election.state(),
                        proposer.state(),
                        reads.state(),
                        catchUp.state(),
                        compaction.state(),
                        lease.state(),
                        members.state(),
                        reconfiguration.state(),
                        leadershipTransfer.isInProgress() ? leadershipTransfer.state() : null,
                        quorumReads.isIdle() ? null : quorumReads.state()));
    }

    /**
     * Handles one input and ends the turn. A turn is a group of inputs that are handled before one flush to disk and
     * network.
     *
     * @param effects receives the resulting effects
     */
    public void step(Input input, Effects effects) {
        handle(input, effects);
        endTurn(effects);
    }

    /**
     * Handles one of the inputs of a turn. Call {@link #endTurn} after the last one.
     *
     * @param effects receives the resulting effects
     * @throws IllegalStateException if the input is a {@link Input.Propose} and {@link #openSlots} is 0
     * @throws InvariantViolation if the input reveals a violated invariant
     */
    public void handle(Input input, Effects effects) {
        switch (input) {
            case Input.Received received -> {
                if (members.admits(received.from(), received.storage())) {
                    received.message().deliverTo(receiver, received.from(), effects);
                }
            }
            case Input.Now time -> lease.onNow(time.nanos());
            case Input.Tick _ -> {
                campaign.onTick(effects);
                quorumReads.onTick(effects);
            }
            case Input.Propose propose -> {
                if (openSlots() == 0) {
                    throw new IllegalStateException("no slot is open at node " + self + ", " + role());
                }
                proposer.proposeFresh(propose.value(), effects);
            }
            case Input.Executed executed -> {
                long before = learner.executed();
                learner.onExecuted(executed.slot());
                compaction.onExecuted(before, effects);
            }
            case Input.MayLead permission -> onMayLead(permission.may(), effects);
            case Input.Met met -> members.meet(met.node(), met.storage());
            case Input.ResponseTime time -> election.onResponseTime(time.ticks());
            case Input.Read read -> onRead(read.token(), effects);
            case Input.QuorumRead read -> quorumReads.onRead(read.token());
            case Input.LogRead found -> catchUp.reply(found.to(), found.fromSlot(), found.values(), effects);
            case Input.Installed installed -> onInstalled(installed, effects);
            case Input.Snapshotted snapshot -> compaction.onSnapshot(snapshot.upTo());
            case Input.Change change -> onChange(change);
            case Input.HandOver wanted -> {
                if (election.phase() == Election.Phase.LEADING) {
                    leadershipTransfer.begin(wanted.to(), wanted.except());
                }
            }
            case Input.AwaitLeases earlier -> lease.onAwait(earlier.nanos());
            case Input.MayGrantLeases permission -> lease.onMayGrant(permission.nanosMax());
            case Input.LeaderLost lost -> campaign.onLeaderLost(lost.campaigns(), effects);
            case Input.Shed _ -> compaction.shed(effects);
            case Input.Defer defer -> defers = defer.defers();
            case Input.Backfilling backfill -> reconfiguration.onBackfilling(backfill.isCopying());
            case Input.PromisePending pending -> campaign.onPromisePending(pending.node());
            case Input.CatchUpPending pending -> campaign.onCatchUpPending(pending.node());
        }
        learner.advance(effects);
    }

    /**
     * Emits the effects that are batched over all inputs of a turn: the votes, the announcement of the leader's chosen
     * prefix, and a confirmation round for the waiting reads.
     *
     * @param effects receives the effects
     */
    public void endTurn(Effects effects) {
        proposer.proposeRecovered(effects);
        learner.advance(effects);
        if (election.phase() == Election.Phase.LEADING) {
            reconfiguration.endTurn(effects);
        }
        proposer.forgetChosen();
        members.dropUpTo(Math.min(learner.executed(), log.base()));
        acceptor.endTurn(defers, effects);
        if (election.phase() != Election.Phase.LEADING) {
            quorumReads.endTurn(effects);
        } else {
            quorumReads.refuseAll(effects);
            boolean round = proposer.isRecovered() && reads.begin(learner.chosenUpTo(), effects);
            if ((!defers && proposer.takeUnannouncedWatermark()) || round) {
                campaign.sendHeartbeats(effects);
            }
            campaign.transferLeadership(effects);
        }
    }

    /**
     * Checks whether a message to another node must be dropped because of {@link Input.Backfilling}.
     *
     * @param message a message that this replica has sent
     * @return whether the driver must drop it
     */
    public boolean withholds(Message message) {
        return reconfiguration.withholds(message);
    }

    /**
     * Handles a request to change the membership. A node that is not the leader drops the request without a response.
     * The requester has to find the leader by other means.
     */
    private void onChange(Input.Change change) {
        if (election.phase() == Election.Phase.LEADING) {
            reconfiguration.want(change.wanted(), change.unable());
        }
    }

    private void onRead(long token, Effects effects) {
        if (election.phase() == Election.Phase.LEADING) {
            reads.onRead(token);
        } else {
            effects.readRefused(token);
        }
    }

    /**
     * Handles the installation of another member's snapshot. The slots that the snapshot covers now count as chosen and
     * executed. Promises and votes in later slots are unaffected.
     */
    private void onInstalled(Input.Installed snapshot, Effects effects) {
        long upTo = snapshot.upTo();
        if (upTo < slotOut()) {
            return;
        }
        if (proposer.hasProposedUpTo(upTo)) {
            campaign.stepDown(effects); // The snapshot does not show whether this node's proposals were chosen.
        }
        proposer.onLearned(upTo);
        log.dropUpTo(upTo);
        members.install(upTo, snapshot.register());
        learner.install(upTo, effects);
        compaction.install(upTo);
        learner.advance(effects); // Later slots may already be chosen.
        catchUp.onCapacityFreed(effects);
        proposer.recountBytesInFlight();
        campaign.prepareIfPreVoted(effects);
    }

    private void onMayLead(boolean may, Effects effects) {
        election.allowToLead(may);
        if (!may && election.phase() != Election.Phase.FOLLOWING) {
            campaign.stepDown(effects);
        }
    }

    // ---- messages ----

    private final class Receiver implements Message.Handler {

        @Override
        public void onPreVote(int from, PreVote message, Effects effects) {
            catchUp.note(from, message.chosenUpTo());
            effects.send(from, election.respond(message, acceptor.promised(), learner.chosenUpTo(), lease.bars(from)));
        }

        @Override
        public void onPreVoteReply(int from, PreVoteReply message, Effects effects) {
            catchUp.note(from, message.chosenUpTo());
            election.onPreVoteReply(from, message);
            campaign.prepareIfPreVoted(effects);
        }

        @Override
        public void onPrepare(int from, Prepare message, Effects effects) {
            if (!message.releases().equals(Ballot.ZERO)) {
                lease.release(message.releases());
                election.seeTransferBallot(message.ballot());
            }
            // While a lease is in force, other candidates get no response, but a request with an outdated ballot is
            // still rejected.
            boolean late = message.ballot().isBelow(acceptor.promised());
            if (message.ballot().node() != from || (lease.bars(from) && !late)) {
                return;
            }
            campaign.stepDownBelow(message.ballot(), effects);
            boolean goesOn = message.isResumed() && message.ballot().equals(acceptor.promised()) && from != self;
            if (acceptor.promised().isBelow(message.ballot()) || goesOn) {
                election.follow(); // Give the candidate time to finish.
                election.support(from);
            }
            acceptor.onPrepare(from, message, effects);
        }

        @Override
        public void onPromise(int from, Promise message, Effects effects) {
            catchUp.note(from, Math.max(message.chosenUpTo(), message.clearedUpTo()));
            if (proposer.isIdle() || !message.ballot().equals(proposer.ballot())) {
                return;
            }
            for (Entry entry : message.entries()) {
                if (entry.chosen() && proposer.contradicts(entry.slot(), entry.value())) {
                    campaign.stepDown(effects);
                    return;
                }
            }
            hear(from);
            if (proposer.onPromise(from, message, effects)) {
                election.onResponse();
            }
            campaign.leadIfElected(effects);
        }

        @Override
        public void onAccept(int from, Accept message, Effects effects) {
            if (message.ballot().node() != from) {
                return;
            }
            if (!message.ballot().isBelow(acceptor.promised())) {
                onLeader(from, message.ballot(), message.chosenUpTo(), effects);
            }
            if (message.slot() > log.end()) {
                compaction.dropHeld(); // A proposal that is ignored would have to be fetched after a timeout.
            }
            acceptor.onAccept(from, message, effects);
            onWatermark(message.ballot(), message.chosenUpTo());
        }

        @Override
        public void onAccepted(int from, Accepted message, Effects effects) {
            catchUp.note(from, message.chosenUpTo());
            if (!proposer.isIdle() && message.ballot().equals(proposer.ballot())) {
                hear(from);
                proposer.onAccepted(from, message);
            }
        }

        @Override
        public void onRejected(int from, Rejected message, Effects effects) {
            campaign.stepDownBelow(message.promised(), effects);
        }

        @Override
        public void onHeartbeat(int from, Heartbeat message, Effects effects) {
            if (message.ballot().node() != from) {
                return;
            }
            if (message.ballot().isBelow(acceptor.promised())) {
                effects.send(from, new Rejected(acceptor.promised()));
                return;
            }
            // If the leader reports a newly chosen slot, it has just heard from a quorum. It then does not need a
            // response as confirmation that it is still the leader.
            boolean isAhead = message.chosenUpTo() > learner.chosenUpTo();
            onLeader(from, message.ballot(), message.chosenUpTo(), effects);
            onWatermark(message.ballot(), message.chosenUpTo());
            learner.advance(effects);
            compaction.onCleared(message.clearedUpTo());
            boolean learned = isAhead && learner.chosenUpTo() >= message.chosenUpTo();
            boolean granted = message.leaseNanos() != 0 && lease.grant(message.ballot(), message.leaseNanos());
            if (!learned || message.readRound() != 0 || granted) {
                effects.send(
                        from,
                        new HeartbeatAck(
                                message.ballot(),
                                learner.chosenUpTo(),
                                message.readRound(),
                                granted ? message.leaseNanos() : 0,
                                granted ? message.leaseAskedNanos() : 0));
            }
        }

        private void hear(int from) {
            election.hear(from);
            reconfiguration.hear(from);
        }

        private void onLeader(int from, Ballot ballot, long chosenUpTo, Effects effects) {
            campaign.stepDownBelow(ballot, effects);
            if (election.leaderBallot().isBelow(ballot)) {
                compaction.onNewLeader();
            }
            // A message that the TakeOver has overtaken must not end the campaign, because its sender no longer leads.
            if (!ballot.equals(election.released())) {
                election.onLeader(ballot);
            }
            catchUp.note(from, chosenUpTo);
        }

        private void onWatermark(Ballot ballot, long chosenUpTo) {
            if (!ballot.isBelow(acceptor.promised())) {
                learner.onWatermark(ballot, chosenUpTo);
            }
        }

        @Override
        public void onHeartbeatAck(int from, HeartbeatAck message, Effects effects) {
            catchUp.note(from, message.chosenUpTo());
            if (election.phase() == Election.Phase.LEADING && message.ballot().equals(proposer.ballot())) {
                hear(from);
                reads.onHeartbeatAck(from, message, effects);
                if (message.leaseNanos() != 0) {
                    lease.onGrant(from, message.leaseAskedNanos());
                }
            }
        }

        @Override
        public void onHolds(int from, Holds message, Effects effects) {
            compaction.onHolds(from, message);
            if (election.phase() == Election.Phase.LEADING) {
                compaction.clearAsLeader();
            } else if (from == self) {
                compaction.drop();
                if (catchUp.isFarBehind()) {
                    compaction.dropHeld(); // Each round trip fetches only as many slots as the ring has room for.
                }
            }
            catchUp.onCapacityFreed(effects);
        }

        @Override
        public void onCatchUpRequest(int from, CatchUpRequest message, Effects effects) {
            catchUp.onRequest(from, message, effects);
        }

        @Override
        public void onCatchUpReply(int from, CatchUpReply message, Effects effects) {
            catchUp.note(from, message.chosenUpTo());
            for (int i = 0; i < message.values().size(); i++) {
                long slot = message.fromSlot() + i;
                Value value = message.values().get(i);
                if (proposer.contradicts(slot, value)) {
                    campaign.stepDown(effects); // Step down before any further message is sent at that ballot.
                }
                proposer.onLearned(slot);
                learner.learn(slot, value, effects);
            }
            learner.advance(effects);
            proposer.recountBytesInFlight();
            catchUp.onLearned(from, message, effects);
            campaign.prepareIfPreVoted(effects);
        }

        @Override
        public void onTakeOver(int from, TakeOver message, Effects effects) {
            Ballot givenUp = message.ballot();
            if (givenUp.node() != from || givenUp.isBelow(acceptor.promised()) || election.hasSeenAfter(givenUp)) {
                return; // Another node already leads, or is about to.
            }
            campaign.stepDownBelow(givenUp, effects);
            campaign.takeOver(givenUp, effects);
        }

        @Override
        public void onQuorumRead(int from, QuorumRead message, Effects effects) {
            quorumReads.onRequest(from, message, effects);
        }

        @Override
        public void onQuorumReadReply(int from, QuorumReadReply message, Effects effects) {
            quorumReads.onReply(from, message);
        }
    }

    // ---- accessors ----

    /** {@return this node's id} */
    public int self() {
        return self;
    }

    /** {@return whether this node leads} */
    public boolean isLeader() {
        return election.phase() == Election.Phase.LEADING;
    }

    /** {@return whether this node leads, and every slot that its election has found in use is chosen} */
    public boolean isRecovered() {
        return isLeader() && proposer.isRecovered();
    }

    /** {@return the membership state, as far as this node has read the log} */
    public Register register() {
        return members.register();
    }

    /**
     * Returns a node's storage id, which this replica learns from that node's messages.
     *
     * @param node a node id
     * @return the storage id; 0 if the node has not been heard from since this replica started
     */
    public long storage(int node) {
        return members.storage(node);
    }

    /** {@return whether the requested membership change has been proposed} */
    public boolean hasProposedChange() {
        return reconfiguration.hasProposed();
    }

    /**
     * {@return the node that the requested membership change waits for} The result is null if there is no request, or
     * if the change was proposed or is ready.
     */
    public @Nullable Awaited awaited() {
        return reconfiguration.awaited();
    }

    /** {@return the id of the leader as far as this node knows, or 0} */
    public int leader() {
        return election.leader();
    }

    /**
     * Returns the ballot of the latest known leader, or {@link Ballot#ZERO}. This ballot is higher than {@link
     * #promised} if this node missed that leader's election and has not voted since.
     *
     * @return the leader's ballot
     */
    public Ballot leaderBallot() {
        return election.leaderBallot();
    }

    /** {@return this node's current role} */
    public Role role() {
        return switch (election.phase()) {
            case FOLLOWING -> Role.FOLLOWER;
            case PRE_VOTING, PREPARING -> Role.CANDIDATE;
            case LEADING -> Role.LEADER;
        };
    }

    /** {@return whether this node is transferring its leadership, and therefore accepts no new values} */
    public boolean isHandingOver() {
        return isLeader() && leadershipTransfer.isInProgress();
    }

    /** {@return how many {@link Input.Propose} inputs this node accepts now; 0 unless it is the leader} */
    public int openSlots() {
        return isLeader() ? proposer.openSlots() : 0;
    }

    /** {@return the number of slots in which this node has proposed a value that is not yet chosen} */
    public int slotsInFlight() {
        return isLeader() ? (int) (proposer.slotIn() - 1 - learner.chosenUpTo()) : 0;
    }

    /**
     * Checks whether handling a message would write a new value to the disk. A repeated vote writes no record.
     *
     * @param accept the incoming message
     * @return whether a vote for it would be new
     */
    public boolean wouldStore(Message.Accept accept) {
        return acceptor.wouldStore(accept);
    }

    /**
     * {@return whether the replica is quiescent} A replica is quiescent if no slot is in flight or missing and no
     * operation is in progress. In that state, ticks are needed only for the heartbeats that show that the leader is
     * alive.
     */
    public boolean isAtRest() {
        boolean isDone = isLeader()
                ? proposer.isRecovered() && slotsInFlight() == 0 && !leadershipTransfer.isInProgress()
                : election.phase() == Election.Phase.FOLLOWING;
        return isDone
                && slotOut() > knownUpTo()
                && register().isSettled()
                && register().isMember(self);
    }

    /**
     * {@return whether this member refuses pre-votes to give one candidate time to win} Only ticks end that time, so
     * the replica needs them even if it cannot win an election itself.
     */
    public boolean supportsCandidate() {
        return election.isSupporting();
    }

    /**
     * {@return whether no election, recovery, leadership transfer or membership change is in progress at this member}
     */
    public boolean isUndisturbed() {
        boolean isStable = isLeader()
                ? proposer.isRecovered() && !leadershipTransfer.isInProgress() && !hasProposedChange()
                : election.phase() == Election.Phase.FOLLOWING;
        return isStable && !isRebuilding() && register().isSettled();
    }

    /** {@return the highest ballot promised} */
    public Ballot promised() {
        return acceptor.promised();
    }

    /** {@return the ballot that this node campaigns or leads with, or {@link Ballot#ZERO}} */
    public Ballot ballot() {
        return proposer.ballot();
    }

    /** {@return the end of the chosen prefix} */
    public long chosenUpTo() {
        return learner.chosenUpTo();
    }

    /** {@return the end of the longest chosen prefix that any node has reported, including this one} */
    public long knownUpTo() {
        return Math.max(catchUp.known(), learner.chosenUpTo());
    }

    /**
     * {@return the end of the cleared prefix} A slot is cleared when every member has executed it and stored it
     * durably, and this node has dropped it from memory.
     */
    public long clearedUpTo() {
        return compaction.clearedUpTo();
    }

    /**
     * {@return when this leader's lease expires, on the clock of {@link Input.Now}; {@link Long#MIN_VALUE} if it holds
     * none} Until the lease expires, the leader may serve a read without contacting other members, once it has executed
     * its chosen prefix.
     */
    public long leaseUntil() {
        return isLeader() && proposer.isRecovered() && !isHandingOver() ? lease.heldUntil() : Long.MIN_VALUE;
    }

    /** {@return the next slot that this node proposes in; 0 unless it campaigns or leads} */
    public long slotIn() {
        return proposer.slotIn();
    }

    /** {@return the first slot that is not executed here} */
    public long slotOut() {
        return learner.executed() + 1;
    }

    /**
     * {@return whether the state machine must re-execute chosen slots that were lost from this node's disk} Meanwhile
     * the node votes but does not lead.
     */
    public boolean isRebuilding() {
        return learner.isRebuilding();
    }

    /**
     * Checks whether the disk has lost the records of a slot. This node may have voted in such a slot.
     *
     * @return whether the slot's content is unknown
     */
    public boolean isUnknown(long slot) {
        return log.unknown().upTo(slot) != null;
    }

    /** {@return the payload of the slots in memory, in bytes} */
    public long logBytes() {
        return log.bytes();
    }

    /**
     * {@return whether an executed slot is still in memory} Such a slot can be evicted once it is durable, even if
     * other members lack it.
     */
    public boolean isExecutedInMemory() {
        return learner.executed() > log.base();
    }

    /**
     * Checks whether the in-memory log is too full to store the value that a message carries. A chosen value that this
     * node lacks is never refused, because later slots cannot be evicted from memory until that value has arrived.
     *
     * @param message the incoming message
     * @return whether to drop the message; the sender retransmits a dropped message later
     */
    public boolean isTooFullFor(Message message) {
        return message instanceof Accept accept && wouldStore(accept) && compaction.isTooFullFor(accept);
    }

    /** {@return the highest slot for which this node has an entry} */
    public long top() {
        return log.top();
    }

    /**
     * Returns the state of a slot.
     *
     * @return its state on this replica
     */
    public SlotState slotState(long slot) {
        if (slot <= compaction.clearedUpTo()) {
            return SlotState.CLEARED;
        }
        if (log.isChosen(slot)) {
            return SlotState.CHOSEN;
        }
        return log.isEmpty(slot) ? SlotState.EMPTY : SlotState.ACCEPTED;
    }

    /**
     * Returns the value in a slot.
     *
     * @return the accepted or chosen value, or null if the slot is empty or not in memory
     */
    public @Nullable Value value(long slot) {
        return log.inMemory(slot) && !log.isEmpty(slot) ? log.value(slot) : null;
    }

    /**
     * Returns the ballot of this node's vote in a slot.
     *
     * @return the ballot at which this node accepted the value, or {@link Ballot#ZERO}
     */
    public Ballot acceptedAt(long slot) {
        return log.inMemory(slot) ? log.ballot(slot) : Ballot.ZERO;
    }

    /**
     * Returns the votes that this leader has counted in a slot.
     *
     * @return a bit mask with one bit for each node that voted; 0 once the slot is chosen. The bits are assigned first
     *     to the initial members in ascending id order, and then to other nodes in order of appearance
     */
    public long votes(long slot) {
        return log.isChosen(slot) ? 0 : proposer.counted(slot);
    }

    /**
     * Returns the nodes that voted for this node's proposal in a slot. This information is available only while the
     * slot is in memory.
     *
     * @return the ids of the nodes whose votes were counted, ascending; counting stops when the value is chosen
     */
    public List<Integer> voters(long slot) {
        long counted = proposer.counted(slot);
        return IntStream.range(0, members.indexCount())
                .filter(memberIndex -> (counted & 1L << memberIndex) != 0)
                .map(members::node)
                .sorted()
                .boxed()
                .toList();
    }

    @Override
    public String toString() {
        return "node " + self + ", " + role() + ", promised " + promised() + ", chosen up to " + chosenUpTo();
    }
}
