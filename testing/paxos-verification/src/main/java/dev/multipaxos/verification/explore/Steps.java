package dev.multipaxos.verification.explore;

import static dev.multipaxos.verification.explore.SafetyViolation.check;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.InvariantViolation;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.verification.explore.Turn.Sent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Computes the transitions of a single node. The protocol code is deterministic: its result depends only on the state
 * and the input. Each combination of state and input is therefore computed once and then cached. The computation uses
 * the real replica and the real durability gate, which holds messages back until the disk is synced. A cluster state
 * therefore needs only the ids of its nodes' states.
 */
final class Steps {

    /** Inputs other than messages are numbered from this value. A message uses its own id as its input number. */
    private static final int NON_MESSAGE = 1 << 30;

    static final int PROPOSE = NON_MESSAGE;
    static final int SYNC = NON_MESSAGE + 1;
    static final int GIVE_UP = NON_MESSAGE + 2;
    static final int CHANGE = NON_MESSAGE + 3;
    static final int RESEND_PREPARE = NON_MESSAGE + 4;
    /** The input for a campaign is this constant plus the campaign's round. */
    static final int CAMPAIGN = NON_MESSAGE + 5;
    /** The input for a crash is this constant plus the number of unsynced records that survive the crash. */
    static final int CRASH = CAMPAIGN + 1 + Bounds.BALLOTS_MAX;

    /** The result of an input: the node's next state and the messages that it sends. */
    static final class Outcome {
        private final Local after;
        private final int[] sent; // ascending
        private final List<Votes.Vote> votes;

        Outcome(Local after, int[] sent, List<Votes.Vote> votes) {
            this.after = after;
            this.sent = sent;
            this.votes = votes;
        }

        /** Returns the votes that became durable in this step. */
        List<Votes.Vote> votes() {
            return votes;
        }

        Local after() {
            return after;
        }

        int count() {
            return sent.length;
        }

        int sent(int index) {
            return sent[index];
        }

        boolean isSameAs(Outcome other) {
            return after == other.after && Arrays.equals(sent, other.sent) && votes.equals(other.votes);
        }

        boolean changesNothing(Local before) {
            return after == before && sent.length == 0 && votes.isEmpty();
        }
    }

    private static final int TICKS_MAX = 20; // enough for the node with the longest election timeout to campaign
    private static final int VARIANTS_MAX = 2;

    private final Bounds bounds;
    private final ModelFault modelFault;
    private final MessageTable messageTable;
    private final Values values;
    private final Parameters parameters;
    private final Configuration configuration; // the initial configuration
    private final Value.Reconfigure wanted;
    private final Map<Object, Local> locals = new HashMap<>();
    private final List<Local> byId = new ArrayList<>();
    private final LongIntMap known = new LongIntMap();
    private final LongIntMap others = new LongIntMap(); // caches the results of with()
    private final List<Outcome> outcomes = new ArrayList<>();

    Steps(Bounds bounds, ModelFault modelFault, MessageTable messageTable, Values values) {
        this.bounds = bounds;
        this.modelFault = modelFault;
        this.messageTable = messageTable;
        this.values = values;
        int ring = Math.max(2 * bounds.alpha(), bounds.slots());
        this.parameters = new Parameters(bounds.alpha(), ring, 1, 2, 0, 1 << 20, 1 << 20, 1 << 20);
        Bounds.Change change = bounds.change();
        this.configuration = change == null
                ? Configuration.majority(
                        IntStream.rangeClosed(1, bounds.acceptors()).toArray())
                : majority(change.from());
        this.wanted = new Value.Reconfigure(1, 0, change == null ? configuration : majority(change.to()));
    }

    private static Configuration majority(List<Integer> members) {
        return Configuration.majority(
                members.stream().mapToInt(Integer::intValue).toArray());
    }

    int localStates() {
        return byId.size();
    }

    int computed() {
        return outcomes.size();
    }

    Local local(int id) {
        return byId.get(id);
    }

    /** Returns the state of a node that has never run. */
    Local first(int node) {
        Replica replica = new Replica(node, configurationOf(node), parameters, Durable.EMPTY);
        Turn turn = turn(new NodeState(node, replica.state(), Driver.Held.NOTHING, Disk.EMPTY), replica);
        return local(meetAll(turn).after(), CanonicalState.ALL);
    }

    /**
     * Tells the replica about all nodes, including non-members, so that the set of nodes that it knows never changes.
     */
    private Turn meetAll(Turn turn) {
        for (int node = 1; bounds.change() != null && node <= bounds.acceptors(); node++) {
            turn.take(new Input.Met(node, 0));
        }
        return turn;
    }

    /**
     * Returns the same node state with the given {@code prospects} flags. Each flag stands for a kind of event that can
     * still happen, such as a crash or a campaign.
     */
    Local with(Local local, int prospects) {
        if (local.prospects == prospects) {
            return local;
        }
        long key = (long) local.id << 32 | prospects;
        int at = others.get(key);
        if (at < 0) {
            at = local(local.state, prospects).id;
            others.put(key, at);
        }
        return byId.get(at);
    }

    /** Returns the cached or newly computed result of an input. */
    Outcome outcome(Local local, int input) {
        long key = (long) local.id << 32 | input;
        int at = known.get(key);
        if (at < 0) {
            at = outcomes.size();
            outcomes.add(compute(local, input));
            known.put(key, at);
        }
        return outcomes.get(at);
    }

    /** Returns whether delivering a response that is in flight would leave the receiver's state unchanged. */
    boolean isRedundant(Local receiver, int response) {
        try {
            return outcome(receiver, response).changesNothing(receiver);
        } catch (SafetyViolation | InvariantViolation e) {
            return false; // the violation is reported when the message is delivered
        }
    }

    private Outcome compute(Local local, int input) {
        Turn turn = run(local.state, input);
        Outcome outcome = outcome(local.state, turn, local.prospects);
        checkFunction(local, input, turn, outcome);
        return outcome;
    }

    private Outcome outcome(NodeState before, Turn turn, int prospects) {
        NodeState after = turn.after();
        Safety.checkMonotonic(before, after);
        int[] sent = turn.sent().stream()
                .filter(each ->
                        messageTable.isCarried(each.message()) || each.message() instanceof Message.CatchUpReply)
                .mapToInt(each -> messageTable.numberedMessage(
                                before.node(), each.to(), messageTable.canonical(each.message()))
                        .id)
                .sorted()
                .distinct()
                .toArray();
        List<Votes.Vote> votes = turn.votes().stream()
                .filter(vote -> vote.slot() <= bounds.slots())
                .map(vote ->
                        new Votes.Vote((int) vote.slot(), Local.number(vote.ballot()), values.number(vote.value())))
                .toList();
        return new Outcome(local(after, prospects), sent, votes);
    }

    // ---- one turn ----

    private Turn run(NodeState state, int input) {
        return meetAll(take(state, input));
    }

    private Turn take(NodeState state, int input) {
        if (input < NON_MESSAGE) {
            return deliver(state, messageTable.numberedMessage(input));
        }
        if (input >= CRASH) {
            return restart(state, input - CRASH);
        }
        if (input >= CAMPAIGN) {
            return campaign(state, input - CAMPAIGN);
        }
        return switch (input) {
            case PROPOSE -> propose(state);
            case SYNC -> sync(state);
            case CHANGE -> change(state);
            case RESEND_PREPARE -> resendPrepare(state);
            default -> stepDown(state);
        };
    }

    private Turn turn(NodeState state) {
        return turn(state, replica(state));
    }

    private Turn turn(NodeState state, Replica replica) {
        return new Turn(state, replica, !bounds.slowDisk(), modelFault.respondsBeforeDurable());
    }

    private Replica replica(NodeState state) {
        return Replica.restore(state.node(), configurationOf(state.node()), parameters, state.replica());
    }

    private Configuration configurationOf(int node) {
        return modelFault.configuration(node, configuration);
    }

    private Turn deliver(NodeState state, MessageTable.NumberedMessage numberedMessage) {
        Turn turn = turn(state);
        Message arrived = modelFault.arrives(numberedMessage.from, numberedMessage.to, numberedMessage.message);
        turn.take(new Input.Received(numberedMessage.from, arrived));
        return turn;
    }

    /**
     * Makes a node campaign in a round. If necessary, the node first learns that other nodes have promised a ballot of
     * the previous round. Then time passes until the node campaigns, and every pre-vote is granted. This models the
     * worst case for the timeouts and pre-votes of {@code Election}. If the node is a leader, it is isolated during
     * this time, so the messages that it sends are lost.
     */
    private Turn campaign(NodeState state, long round) {
        if (round == nextRound(state)) {
            return campaign(turn(state));
        }
        Turn turn = turn(state);
        Ballot below = new Ballot(round - 1, bounds.acceptors());
        turn.take(new Input.Received(bounds.acceptors(), new Message.Rejected(below)));
        turn.sent().clear();
        return campaign(turn);
    }

    private Turn campaign(Turn turn) {
        Ballot old = turn.replica().ballot();
        for (int i = 0; i < TICKS_MAX; i++) {
            turn.take(new Input.Tick());
            for (Sent sent : List.copyOf(turn.sent())) {
                if (sent.message() instanceof Message.PreVote preVote && !isCampaigning(turn, old)) {
                    turn.take(new Input.Received(
                            sent.to(), new Message.PreVoteReply(preVote.ballot(), true, Ballot.ZERO, 0)));
                }
            }
            if (isCampaigning(turn, old)) {
                turn.sent().removeIf(sent -> !(sent.message() instanceof Message.Prepare));
                return turn;
            }
        }
        return turn; // a leader that is a quorum by itself never campaigns
    }

    /** Makes a node step down by showing it a higher ballot in the same round. */
    private Turn stepDown(NodeState state) {
        Turn turn = turn(state);
        Ballot higher = new Ballot(turn.replica().ballot().round(), bounds.acceptors() + 1);
        turn.take(new Input.Received(bounds.acceptors(), new Message.Rejected(higher)));
        return turn;
    }

    /** Returns the round in which a node campaigns if it receives no more messages, or 0 if it never does. */
    private long nextRound(NodeState state) {
        if (state.node() > bounds.proposers()) {
            return 0;
        }
        try {
            Turn turn = turn(state);
            Ballot old = turn.replica().ballot();
            campaign(turn);
            return isCampaigning(turn, old) ? turn.replica().ballot().round() : 0;
        } catch (SafetyViolation e) {
            return turn(state).replica().promised().round() + 1; // the campaign step reports the violation
        }
    }

    private static boolean isCampaigning(Turn turn, Ballot old) {
        Ballot ballot = turn.replica().ballot();
        return !ballot.equals(Ballot.ZERO) && !ballot.equals(old);
    }

    /** Proposes a value that encodes its ballot and slot, so that any mix-up is visible. */
    private Turn propose(NodeState state) {
        Turn turn = turn(state);
        Replica replica = turn.replica();
        Bytes text = Bytes.utf8(replica.ballot() + "/" + replica.slotIn());
        turn.take(new Input.Propose(new Value.Batch(0, text)));
        return turn;
    }

    /** Proposes the membership change without checking whether the nodes are ready for it. */
    private Turn change(NodeState state) {
        Turn turn = turn(state);
        turn.take(new Input.Propose(wanted));
        return turn;
    }

    /**
     * Resends {@code Prepare} to the members that have not responded, as a leader does with its next heartbeat. The
     * clock tick that produces these messages runs on a copy of the node, so no time passes in the node's own state.
     */
    private Turn resendPrepare(NodeState state) {
        Turn later = turn(state);
        later.take(new Input.Tick());
        Turn turn = turn(state);
        later.sent().stream()
                .filter(sent -> sent.message() instanceof Message.Prepare)
                .forEach(turn.sent()::add);
        return turn;
    }

    private Turn sync(NodeState state) {
        Turn turn = turn(state);
        turn.sync();
        return turn;
    }

    private Turn restart(NodeState state, int kept) {
        Disk disk = modelFault.starts(state.disk().crash(kept));
        Configuration initialMembers = configurationOf(state.node());
        Replica replica = new Replica(state.node(), initialMembers, parameters, disk.restored(initialMembers));
        check(
                replica.ballot().equals(Ballot.ZERO),
                () -> "node " + state.node() + " resumes its old ballot after a restart");
        Turn turn = turn(new NodeState(state.node(), replica.state(), Driver.Held.NOTHING, disk), replica);
        turn.addVotes(state.disk().unsynced().subList(0, kept));
        turn.end(); // later slots that are recorded as chosen may extend the chosen prefix
        return turn;
    }

    // ---- states ----

    private Local local(NodeState state, int prospects) {
        Replica replica = replica(state);
        long nextRound = (prospects & CanonicalState.CAMPAIGNS) != 0 ? nextRound(state) : 0;
        Object key = bounds.reduced() ? CanonicalState.of(state, replica, prospects, nextRound, bounds) : state;
        Local known = locals.get(key);
        if (known == null) {
            checkState(state, replica);
            known = new Local(byId.size(), state, prospects, replica, nextRound, values, bounds);
            byId.add(known);
            locals.put(key, known);
        } else if (known.variants.size() < VARIANTS_MAX
                && !known.state.equals(state)
                && !known.variants.contains(state)) {
            checkState(state, replica);
            checkEquivalent(known, new Local(-1, state, prospects, replica, nextRound, values, bounds));
            known.variants.add(state);
        }
        return known;
    }

    private static void checkEquivalent(Local known, Local variant) {
        check(
                variant.isEquivalentTo(known),
                () -> "the reduction: " + variant.state + " is not equivalent to " + known.state);
    }

    // ---- assumptions of the reduction and of any model checker ----

    /** Checks that a state can be restored, and that its durable part matches the journal. */
    private void checkState(NodeState state, Replica replica) {
        check(
                replica.state().equals(state.replica()),
                () -> "explorable: " + state.replica() + " is restored as " + replica.state());
        Turn idle = turn(state, replica);
        check(
                idle.after().equals(state),
                () -> "explorable: " + state.gate() + " is restored as "
                        + idle.after().gate());
        List<Value> executed = state.disk().executed();
        Durable journal = state.disk().crash(state.disk().unsynced().size()).durable();
        Durable ownView = Disk.restarted(state.replica().durable(), executed);
        check(
                ownView.equals(journal),
                () -> "explorable: the replica's view of its disk is " + ownView + ", but the journal holds "
                        + journal);
        for (int slot = 1; slot <= bounds.slots(); slot++) {
            Safety.checkValid(state.node(), slot, replica.value(slot));
        }
    }

    /**
     * Checks three assumptions. First, the same state and input give the same outcome. Second, a duplicate message
     * {@linkplain Duplicates has no effect}. Third, two states behave in the same way if the explorer merges them
     * because they have the same {@link CanonicalState}.
     */
    private void checkFunction(Local local, int input, Turn turn, Outcome outcome) {
        NodeState after = turn.after();
        Turn again = run(local.state, input);
        check(
                again.after().equals(after) && again.sent().equals(turn.sent()),
                () -> "explorable: the same input leads from " + local.state + " first to " + after + " and then to "
                        + again.after());
        if (input < NON_MESSAGE) {
            NodeState repeated = run(after, input).after();
            check(
                    Duplicates.hasNoEffect(after.replica(), repeated.replica()),
                    () -> "explorable: a duplicate of " + messageTable.numberedMessage(input) + " changes " + after
                            + " to " + repeated);
        }
        for (NodeState variant : List.copyOf(local.variants)) {
            Outcome other = outcome(variant, run(variant, input), local.prospects);
            check(
                    other.isSameAs(outcome),
                    () -> "the reduction: " + describe(input) + " leads from " + local.state + " to "
                            + outcome.after().state + ", but from " + variant + " to " + other.after().state);
        }
    }

    /** Returns a human-readable description of an input. */
    String describe(int input) {
        if (input < NON_MESSAGE) {
            return messageTable.numberedMessage(input).toString();
        }
        if (input >= CRASH) {
            return "crashes and restarts; unsynced records kept: " + (input - CRASH);
        }
        if (input >= CAMPAIGN) {
            return "campaigns in round " + (input - CAMPAIGN);
        }
        return switch (input) {
            case PROPOSE -> "a client proposes";
            case SYNC -> "completes a sync";
            case CHANGE -> "proposes a membership change";
            case RESEND_PREPARE -> "resends Prepare to the members that have not responded";
            default -> "steps down";
        };
    }
}
