package dev.multipaxos.verification.explore;

import static dev.multipaxos.verification.explore.SafetyViolation.check;

import dev.multipaxos.core.InvariantViolation;
import dev.multipaxos.core.Message.Accept;
import dev.multipaxos.core.Message.CatchUpRequest;
import dev.multipaxos.verification.explore.Steps.Outcome;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Visits every state that a cluster can reach within the {@link Bounds}, and checks each state. The search is breadth
 * first.
 *
 * <p>A state is a vector of numbers: the id of each node's state ({@link Local}), the nodes that campaigned in each
 * round, the crash count, each slot's chosen value, each slot's votes that can still matter, and the ids of the
 * messages in flight in ascending order.
 */
final class Explorer {

    private static final int NUMBERS_MAX = 1 << 14;
    private static final long PROGRESS_NANOS = 5_000_000_000L;

    /** Is called for each successor state, which is stored in {@link #next}. */
    private interface Visitor {
        /** Returns true to skip the remaining successors. */
        boolean visit(int length);
    }

    /** Observes every state. */
    interface Watcher {
        /**
         * Called when a state is visited for the first time.
         *
         * @param nodes the states of the nodes
         * @param campaigned one bit mask per round, starting with round 1; a node's bit is set if the node has
         *     campaigned in that round
         */
        void seen(List<Local> nodes, int[] campaigned);
    }

    private final Bounds bounds;
    private final @Nullable Watcher watcher;
    private final MessageTable messageTable;
    private final Steps steps;
    private final Values values = new Values();
    private final Votes history;
    private final VoterSets voterSets;
    private final long[] promised; // by node; scratch space for checkAgreement
    private final Visited visited = new Visited();
    private final Frontier frontier = new Frontier();

    // Indexes into the state vector.
    private final Rounds rounds;
    private final int crashes;
    private final int chosen; // index of slot 1's chosen value; that element is 0 if none is chosen
    private final int votes; // index of slot 1's votes; see Votes
    private final int messagesStart;

    private final int[] state = new int[NUMBERS_MAX];
    private final int[] next = new int[NUMBERS_MAX];
    private int mover; // the node that takes the current step
    private int stepInput;
    private int fetchedFrom; // 0 if the step is not a catch-up
    private long transitions;

    Explorer(Bounds bounds, ModelFault modelFault) {
        this(bounds, modelFault, null);
    }

    Explorer(Bounds bounds, ModelFault modelFault, @Nullable Watcher watcher) {
        this.bounds = bounds;
        this.watcher = watcher;
        this.messageTable = new MessageTable(bounds);
        this.steps = new Steps(bounds, modelFault, messageTable, values);
        this.rounds = new Rounds(bounds, bounds.acceptors());
        this.crashes = rounds.end();
        this.chosen = crashes + 1;
        this.votes = chosen + bounds.slots();
        this.messagesStart = votes + bounds.slots();
        this.history = new Votes(values);
        this.voterSets = new VoterSets(bounds, values, chosen);
        this.promised = new long[bounds.acceptors() + 1];
    }

    /**
     * Runs the exploration.
     *
     * @param statesMax the maximum number of states
     * @param nanosMax the time limit
     * @param progress receives an interim result every few seconds
     */
    Result run(long statesMax, long nanosMax, Consumer<Result> progress) {
        long startNanos = System.nanoTime();
        long lastReport = startNanos;
        int first = begin();
        long hash = Visited.hash(state, first);
        visited.add(hash, 0);
        frontier.add(state, first);
        int depth = 0;
        // The number of expanded states at which the search moves on to the next depth.
        long levelEnds = 1;
        long expanded = 0;
        while (frontier.size() > 0) {
            long now = (expanded & 0x3FF) == 0 ? System.nanoTime() : lastReport;
            if (visited.size() >= statesMax || now - startNanos > nanosMax) {
                return result(false, depth, startNanos, null, List.of());
            }
            if (now - lastReport > PROGRESS_NANOS) {
                lastReport = now;
                progress.accept(result(false, depth, startNanos, null, List.of()));
            }
            if (expanded == levelEnds) {
                depth++;
                levelEnds = visited.size();
            }
            int length = frontier.take(state);
            long parent = Visited.hash(state, length);
            expanded++;
            if (watcher != null) {
                watch(watcher);
            }
            try {
                expand(length, reached -> {
                    transitions++;
                    if (visited.add(Visited.hash(next, reached), parent)) {
                        frontier.add(next, reached);
                    }
                    return false;
                });
            } catch (SafetyViolation | InvariantViolation e) {
                String last = step();
                return result(false, depth + 1, startNanos, e.getMessage(), trace(visited.path(parent), last));
            }
        }
        return result(true, depth, startNanos, null, List.of());
    }

    private Result result(
            boolean finished, int depth, long startNanos, @Nullable String violation, List<String> trace) {
        return new Result(
                bounds,
                finished,
                visited.size(),
                transitions,
                depth,
                steps.localStates(),
                steps.computed(),
                System.nanoTime() - startNanos,
                violation,
                trace);
    }

    private int begin() {
        Arrays.fill(state, 0, messagesStart, 0);
        for (int i = 0; i < bounds.acceptors(); i++) {
            state[i] = steps.first(i + 1).id;
        }
        return messagesStart;
    }

    private void watch(Watcher observer) {
        List<Local> nodes = new ArrayList<>();
        for (int node = 1; node <= bounds.acceptors(); node++) {
            nodes.add(local(node));
        }
        observer.seen(nodes, Arrays.copyOfRange(state, bounds.acceptors(), rounds.end()));
    }

    /** Replays a path of state hashes to produce a trace. */
    private List<String> trace(List<Long> path, String last) {
        List<String> lines = new ArrayList<>();
        int length = begin();
        for (int i = 1; i < path.size(); i++) {
            int reached = length(length, path.get(i));
            lines.add(i + ". " + step());
            lines.add("       " + describe(steps.local(next[mover - 1])));
            System.arraycopy(next, 0, state, 0, reached);
            length = reached;
        }
        lines.add(path.size() + ". " + last);
        return lines;
    }

    private int length(int length, long hash) {
        int[] found = {-1};
        expand(length, reached -> {
            found[0] = Visited.hash(next, reached) == hash ? reached : -1;
            return found[0] >= 0;
        });
        return found[0];
    }

    private String step() {
        return "node " + mover + (fetchedFrom == 0 ? ": " : " fetches: ") + steps.describe(stepInput);
    }

    private static String describe(Local local) {
        return "now " + local.state.replica().durable() + ", chosen up to " + local.chosenUpTo
                + (local.ballot == 0 ? "" : ", at ballot " + (local.ballot >> 8) + "." + (local.ballot & 0xFF))
                + (local.unsynced == 0
                        ? ""
                        : ", unsynced: " + local.state.disk().unsynced());
    }

    // ---- steps ----

    private Local local(int node) {
        return steps.local(state[node - 1]);
    }

    private boolean expand(int length, Visitor visitor) {
        fetchedFrom = 0;
        for (int node = 1; node <= bounds.acceptors(); node++) {
            if (expandNode(node, length, visitor)) {
                return true;
            }
        }
        for (int at = messagesStart; at < length; at++) {
            int messageId = state[at];
            int to = messageTable.numberedMessage(messageId).to;
            if (take(to, messageId, length, visitor)) {
                return true;
            }
        }
        return false;
    }

    private boolean expandNode(int node, int length, Visitor visitor) {
        Local local = local(node);
        if (rounds.isTurnOf(state, node) && campaign(node, length, visitor)) {
            return true;
        }
        if (local.mayPropose && take(node, Steps.PROPOSE, length, visitor)) {
            return true;
        }
        if (local.mayChange && take(node, Steps.CHANGE, length, visitor)) {
            return true;
        }
        if (bounds.change() != null && local.isLeader && take(node, Steps.RESEND_PREPARE, length, visitor)) {
            return true;
        }
        if (local.ballot != 0 && steppingDownMatters() && take(node, Steps.GIVE_UP, length, visitor)) {
            return true;
        }
        if (local.waitsForDisk && take(node, Steps.SYNC, length, visitor)) {
            return true;
        }
        for (int kept = 0; state[crashes] < bounds.crashes() && kept <= local.unsynced; kept++) {
            if (take(node, Steps.CRASH + kept, length, visitor)) {
                return true;
            }
        }
        for (int from = 1; from <= bounds.acceptors(); from++) {
            if (local(from).chosenUpTo > local.chosenUpTo && fetch(node, from, length, visitor)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether stepping down must be explored as a separate step. Usually it need not be, because a leader that
     * takes no further step is equivalent to one that has stepped down. The two are not equivalent if a later event can
     * make the leader propose. That can happen after it learns a chosen value, or after its sync completes.
     */
    private boolean steppingDownMatters() {
        return !bounds.reduced() || bounds.slowDisk() || bounds.alpha() < bounds.slots();
    }

    private boolean campaign(int node, int length, Visitor visitor) {
        Local local = local(node);
        if (local.nextRound == 0 || !rounds.isAnyLeft(state)) {
            return false;
        }
        long used = rounds.last(state, node, local.promisedOnDisk >> 8); // No node can have seen a later round.
        check(
                local.nextRound > used,
                () -> "a ballot is never used twice: node " + node + " is about to campaign in round " + local.nextRound
                        + ", but has already campaigned in round " + used);
        for (int round = (int) local.nextRound; round <= bounds.ballots(); round++) {
            if (rounds.isFree(state, round, node) && take(node, Steps.CAMPAIGN + round, length, visitor)) {
                return true;
            }
        }
        return false;
    }

    /** Lets a lagging node fetch values from a node that is ahead. The request and the response form a single step. */
    private boolean fetch(int node, int from, int length, Visitor visitor) {
        mover = node;
        fetchedFrom = from;
        long first = local(node).chosenUpTo + 1;
        // Request only as many slots as one response covers.
        long last = first <= local(from).base ? local(from).base : local(from).chosenUpTo;
        CatchUpRequest request = new CatchUpRequest(first, last);
        Outcome served = steps.outcome(local(from), messageTable.numberedMessage(node, from, request).id);
        check(
                served.after() == local(from) && served.count() == 1,
                () -> "node " + from + " does not respond to " + request);
        boolean enough = take(node, served.sent(0), length, visitor);
        fetchedFrom = enough ? from : 0;
        return enough;
    }

    private boolean take(int node, int input, int length, Visitor visitor) {
        mover = node;
        stepInput = input;
        Local before = local(node);
        Outcome outcome = steps.outcome(before, input);
        if (outcome.changesNothing(before)) {
            return false;
        }
        System.arraycopy(state, 0, next, 0, messagesStart);
        next[node - 1] = outcome.after().id;
        if (input >= Steps.CRASH) {
            next[crashes]++;
        } else if (input > Steps.CAMPAIGN) {
            rounds.add(next, input - Steps.CAMPAIGN, node);
        }
        checkAgreement(node, outcome);
        int reached = putMessages(node, input, outcome, length);
        for (int i = 0; i < outcome.count(); i++) {
            checkOneValue(outcome.sent(i), reached);
        }
        if (bounds.reduced()) {
            forget(reached);
        }
        return (!bounds.reduced() || rounds.mayFillGaps(next, lowestRound())) && visitor.visit(reached);
    }

    private boolean onlyDurableStateCounts() {
        return bounds.slowDisk() || next[crashes] < bounds.crashes();
    }

    /** Merges node states that differ only in details that can no longer have any effect. */
    private void forget(int length) {
        boolean campaignsLeft = rounds.isAnyLeft(next);
        int prepareTargets = 0; // a bit for each node
        for (int at = messagesStart; at < length; at++) {
            MessageTable.NumberedMessage numberedMessage = messageTable.numberedMessage(next[at]);
            prepareTargets |= numberedMessage.isPrepare ? 1 << numberedMessage.to : 0;
        }
        for (int node = 1; node <= bounds.acceptors(); node++) {
            boolean promises = campaignsLeft || (prepareTargets & 1 << node) != 0;
            int prospects = (onlyDurableStateCounts() ? CanonicalState.DISK : 0)
                    | (campaignsLeft ? CanonicalState.CAMPAIGNS : 0)
                    | (promises ? CanonicalState.PROMISES : 0);
            next[node - 1] = steps.with(steps.local(next[node - 1]), prospects).id;
        }
    }

    /** Returns the lowest round in which any node may still campaign. */
    private long lowestRound() {
        long lowest = Long.MAX_VALUE;
        for (int node = 1; node <= bounds.proposers(); node++) {
            Local local = steps.local(next[node - 1]);
            lowest = Math.min(lowest, onlyDurableStateCounts() ? (local.promisedOnDisk >> 8) + 1 : local.nextRound);
        }
        return lowest;
    }

    /**
     * Writes the messages in flight into the next state, sorted by id. These are the earlier messages and the newly
     * sent messages, except for any that can no longer matter.
     */
    private int putMessages(int node, int input, Outcome outcome, int length) {
        int reached = messagesStart;
        for (int at = messagesStart; at < length; at++) {
            int messageId = state[at];
            boolean isSettled = messageTable.numberedMessage(messageId).to != node
                    && messageTable.numberedMessage(messageId).from != node
                    && next[crashes] == state[crashes];
            boolean isTaken =
                    messageId == input && messageTable.numberedMessage(messageId).isResponse && bounds.reduced();
            if (isSettled) {
                reached = put(messageId, reached);
            } else if (!isTaken) {
                reached = putRest(messageId, reached);
            }
        }
        for (int i = 0; i < outcome.count(); i++) {
            reached = putRest(outcome.sent(i), reached);
        }
        return reached;
    }

    /** Adds to the next state the part of a message that can still affect its receiver. */
    private int putRest(int id, int reached) {
        if (!bounds.reduced()) {
            return put(id, reached);
        }
        MessageTable.NumberedMessage numberedMessage = messageTable.numberedMessage(id);
        Local receiver = steps.local(next[numberedMessage.to - 1]);
        Local sender = steps.local(next[numberedMessage.from - 1]);
        boolean isSpent = messageTable.isDead(numberedMessage, sender, receiver, onlyDurableStateCounts())
                || (numberedMessage.isResponse && steps.isRedundant(receiver, id));
        return isSpent ? reached : put(messageTable.rest(numberedMessage, receiver, onlyDurableStateCounts()), reached);
    }

    /** Inserts a message at its sorted position, unless it is already present. */
    private int put(int messageId, int reached) {
        int at = reached;
        while (at > messagesStart && next[at - 1] > messageId) {
            at--;
        }
        if (at > messagesStart && next[at - 1] == messageId) {
            return reached;
        }
        System.arraycopy(next, at, next, at + 1, reached - at);
        next[at] = messageId;
        return reached + 1;
    }

    // ---- cluster-wide invariants ----

    /**
     * Checks three invariants: at most one value is chosen in a slot, all votes for a slot at one ballot have the same
     * value, and no node considers a value chosen unless a quorum has voted for it.
     */
    private void checkAgreement(int node, Outcome outcome) {
        for (Votes.Vote vote : outcome.votes()) {
            int at = votes + vote.slot() - 1;
            next[at] = history.with(next[at], node, vote);
        }
        for (int each = 1; !outcome.votes().isEmpty() && each <= bounds.slots(); each++) {
            // Visit the slots in order, because a chosen value may determine the voters of later slots.
            int slot = each;
            history.chosen(
                    next[votes + slot - 1],
                    voters -> voterSets.choose(next, slot, voters),
                    value -> choose(slot, value));
        }
        for (int i = 0; i < bounds.acceptors(); i++) {
            promised[i + 1] = steps.local(next[i]).promisedOnDisk;
        }
        for (int slot = 1; slot <= bounds.slots(); slot++) {
            int choice = next[chosen + slot - 1];
            next[votes + slot - 1] = history.without(next[votes + slot - 1], choice, promised, voterSets::mayChoose);
            checkKnown(node, slot, outcome.after().chosen[slot], choice);
        }
    }

    private void choose(int slot, int value) {
        int choice = next[chosen + slot - 1];
        check(
                choice == 0 || choice == value,
                () -> "agreement: slot " + slot + " was chosen with " + values.value(choice) + ", and now with "
                        + values.value(value));
        next[chosen + slot - 1] = value;
    }

    private void checkKnown(int node, int slot, int known, int choice) {
        check(
                known == 0 || choice != 0,
                () -> "chosen before executed: node " + node + " considers " + values.value(known) + " chosen in slot "
                        + slot + ", but no quorum ever voted for it");
        check(
                known == 0 || known == choice,
                () -> "agreement: slot " + slot + " is chosen with " + values.value(choice) + ", but node " + node
                        + " considers " + values.value(known) + " chosen");
    }

    private void checkOneValue(int id, int reached) {
        if (!(messageTable.numberedMessage(id).message instanceof Accept accept)) {
            return;
        }
        for (int at = messagesStart; at < reached; at++) {
            check(
                    !(messageTable.numberedMessage(next[at]).message instanceof Accept other)
                            || other.slot() != accept.slot()
                            || !other.ballot().equals(accept.ballot())
                            || other.value().equals(accept.value()),
                    () -> "one value for each slot and ballot: " + accept + " conflicts with an earlier value");
        }
    }
}
