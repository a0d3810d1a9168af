package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Value;
import dev.multipaxos.core.Voter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks the rules of Multi-Paxos for one group, on standalone nodes or on hosts. It uses only the records that have
 * become durable and the messages that are sent. It counts quorums itself, because the members' own counting may be
 * wrong.
 */
final class ConsensusChecker {

    /**
     * The value that was proposed in one slot at one ballot, and a bit for each node that has durably voted for that
     * value.
     */
    private static final class Proposal {
        final Ballot ballot;
        final Value value;
        long votes;

        Proposal(Ballot ballot, Value value) {
            this.ballot = ballot;
            this.value = value;
        }
    }

    /**
     * The last ballot that a node used. {@code incarnation} is the incarnation in which the node used the ballot.
     * {@code fromSlot} is the first slot that the ballot's {@code Prepare} covered.
     */
    private record Used(Ballot ballot, int incarnation, long fromSlot) {}

    /** A leader's watermark: the highest slot up to which the leader has announced that all slots are chosen. */
    private record Watermark(Ballot ballot, long upTo) {}

    /** A round of heartbeats with which a leader confirms reads. */
    private static final class Round {
        private final Ballot ballot;
        private final long number;
        private final long noted; // the read index when the round began
        private long followers; // a bit for each follower that acknowledged this round or a later one

        Round(Ballot ballot, long number, long noted) {
            this.ballot = ballot;
            this.number = number;
            this.noted = noted;
        }
    }

    /**
     * The number of read rounds that are kept for each leader. A leader never has this many rounds in flight at the
     * same time.
     */
    private static final int ROUNDS_KEPT = 32;

    /** The known proposals and the executed value of one slot. */
    private static final class Slot {
        final List<Proposal> proposals = new ArrayList<>(2);

        @Nullable
        Value executed;

        /** {@return the nodes that have a durable vote at a ballot strictly between the two given ballots} */
        long votesBetween(Ballot low, Ballot high) {
            long voters = 0;
            for (Proposal proposal : proposals) {
                voters |= low.isBelow(proposal.ballot) && proposal.ballot.isBelow(high) ? proposal.votes : 0;
            }
            return voters;
        }

        @Nullable
        Proposal at(Ballot ballot) {
            for (Proposal proposal : proposals) {
                if (proposal.ballot.equals(ballot)) {
                    return proposal;
                }
            }
            return null;
        }
    }

    private final int alpha;
    private final BiConsumer<Ballot, Value> onProposed;
    // the memberships, keyed by the slot in which each was set
    private final TreeMap<Long, Register> registers = new TreeMap<>();
    private final Map<Integer, Long> bits = new HashMap<>(); // by node: its bit in a set of nodes
    private final Map<Integer, DurableFacts> disks = new HashMap<>(); // by node
    private final Map<Integer, Used> used = new HashMap<>(); // by node
    private final Map<Integer, Watermark> watermarks = new HashMap<>(); // by node
    private final Map<Integer, Deque<Round>> rounds = new HashMap<>(); // the latest rounds, by leader
    private final List<Slot> slots = new ArrayList<>(); // from slot 1 on
    private long executed; // the prefix whose values are known to be chosen

    /** Creates a checker that passes each new proposal to {@code onProposed}. */
    ConsensusChecker(Configuration initialMembers, int alpha, BiConsumer<Ballot, Value> onProposed) {
        this.alpha = alpha;
        this.onProposed = onProposed;
        registers.put(0L, Register.founded(initialMembers));
    }

    long chosenUpTo() {
        return executed;
    }

    /** {@return the membership after a chosen slot} */
    Register members(long slot) {
        return registers.floorEntry(slot).getValue();
    }

    private long bit(int node) {
        return bits.computeIfAbsent(node, none -> 1L << bits.size());
    }

    /** {@return whether the node is known to have a durable vote in the slot at the ballot} */
    boolean hasVoted(int node, long slot, Ballot ballot) {
        Proposal proposal = slot(slot).at(ballot);
        return proposal != null && (proposal.votes & bit(node)) != 0;
    }

    /**
     * {@return the configuration that decides the given slot; the slot must be at most {@code alpha} slots after an
     * executed slot}
     */
    private Configuration deciding(long slot) {
        return registers.lowerEntry(slot).getValue().at(slot, alpha);
    }

    /**
     * {@return how many of these nodes (one bit per id) are in the configuration} If the configuration has zones, the
     * result is instead the number of zones in which these nodes form a majority.
     */
    private int count(long nodes, Configuration members) {
        if (members.hasZones()) {
            // by zone: the number of members among the given nodes, minus the number of other members
            Map<String, Integer> most = new HashMap<>();
            for (Voter member : members.voters()) {
                most.merge(member.zone(), (nodes & bit(member.node())) == 0 ? -1 : 1, Integer::sum);
            }
            return (int) most.values().stream().filter(more -> more > 0).count();
        }
        int count = 0;
        for (int i = 0; i < members.size(); i++) {
            count += (nodes & bit(members.member(i))) == 0 ? 0 : 1;
        }
        return count;
    }

    /** {@return whether these nodes form both quorums of a configuration} */
    boolean formQuorums(Set<Integer> nodes, Configuration members) {
        return count(bitsOf(nodes), members)
                >= Math.max(members.quorums().phase1(), members.quorums().phase2());
    }

    boolean isInitialPhase1Quorum(Set<Integer> nodes) {
        Configuration members = deciding(1);
        return count(bitsOf(nodes), members) >= members.quorums().phase1();
    }

    private long bitsOf(Set<Integer> nodes) {
        return nodes.stream().mapToLong(this::bit).reduce(0, (all, one) -> all | one);
    }

    private Slot slot(long slot) {
        while (slots.size() < slot) {
            slots.add(new Slot());
        }
        return slots.get((int) slot - 1);
    }

    /**
     * Checks a record that became durable. The promised ballot on a disk must never decrease, and all votes for one
     * slot and ballot must have the same value.
     */
    void durable(DurableFacts facts, Record record) {
        disks.put(facts.node(), facts);
        if (record instanceof Record.Promised promise) {
            facts.promise(promise.ballot());
        } else if (record instanceof Record.Accepted vote) {
            facts.promise(vote.ballot());
            facts.voted(vote.slot(), vote.ballot());
            proposal(vote.slot(), vote.ballot(), vote.value()).votes |= bit(facts.node());
        } else if (record instanceof Record.ChosenUpTo prefix) {
            facts.chosenUpTo(prefix.slot());
        } else if (record instanceof Record.Installed installed) {
            facts.installed(installed.slot());
        } else if (record instanceof Record.Chosen choice) {
            checkChosen("node " + facts.node() + " learned", choice.slot(), choice.value());
        }
    }

    private Proposal proposal(long number, Ballot ballot, Value value) {
        Slot slot = slot(number);
        Proposal proposal = slot.at(ballot);
        if (proposal == null) {
            proposal = new Proposal(ballot, value);
            onProposed.accept(ballot, value);
            checkAllowed(number, slot, proposal);
            slot.proposals.add(proposal);
        }
        Value first = proposal.value;
        check(
                first.equals(value),
                () -> "one value for each slot and ballot: slot " + number + " at " + ballot + " is " + first + " and "
                        + value);
        return proposal;
    }

    /**
     * Checks the phase-1 rule for a new proposal. Some phase-1 quorum must have promised the proposal's ballot. If any
     * members of that quorum voted in this slot at a lower ballot, the vote with the highest such ballot must have been
     * for the proposed value.
     */
    private void checkAllowed(long number, Slot slot, Proposal fresh) {
        long promised = 0;
        for (DurableFacts disk : disks.values()) {
            promised |= disk.promised().isBelow(fresh.ballot) ? 0 : bit(disk.node());
        }
        Configuration members = deciding(number);
        int phase1 = members.quorums().phase1();
        boolean allowed = count(promised & ~slot.votesBetween(Ballot.ZERO, fresh.ballot), members) >= phase1;
        for (int i = slot.proposals.size() - 1; i >= 0 && !allowed; i--) { // A recent one usually allows it.
            Proposal older = slot.proposals.get(i);
            if (older.ballot.isBelow(fresh.ballot) && older.value.equals(fresh.value)) {
                long quorum = promised & ~slot.votesBetween(older.ballot, fresh.ballot);
                allowed = count(quorum, members) >= phase1 && (quorum & older.votes) != 0;
            }
        }
        boolean holds = allowed;
        check(
                holds,
                () -> "safe proposals: " + fresh.value + " is proposed in slot " + number + " at " + fresh.ballot
                        + ", but no phase-1 quorum's durable state allows this value");
    }

    /** Checks that a message is consistent with its sender's disk at the time of sending. */
    void checkSent(DurableFacts facts, Message message) {
        if (message instanceof Message.Accept accept) {
            checkUse(facts, accept.ballot(), 0);
            checkWatermark(facts.node(), accept.ballot(), accept.chosenUpTo());
            proposal(accept.slot(), accept.ballot(), accept.value());
        } else if (message instanceof Message.Accepted accepted) {
            accepted.slots()
                    .forEachWithin(
                            1, Long.MAX_VALUE - 1, slot -> checkVoted(facts.node(), slot, accepted.ballot(), accepted));
        } else if (message instanceof Message.Prepare prepare) {
            checkUse(facts, prepare.ballot(), prepare.fromSlot());
            checkPromised(facts, prepare.ballot(), message);
        } else if (message instanceof Message.Promise promise) {
            checkPromised(facts, promise.ballot(), message);
            checkReportsEveryVote(facts, promise);
        } else if (message instanceof Message.Heartbeat heartbeat) {
            checkUse(facts, heartbeat.ballot(), 0);
            checkWatermark(facts.node(), heartbeat.ballot(), heartbeat.chosenUpTo());
            opens(heartbeat);
        } else if (message instanceof Message.HeartbeatAck ack) {
            follows(facts.node(), ack);
            check(
                    !ack.ballot().isBelow(facts.promised()),
                    () -> "only the highest ballot is followed: node " + facts.node() + " sends " + message
                            + ", but its disk has promised " + facts.promised());
        }
    }

    private Deque<Round> roundsOf(int node) {
        return rounds.computeIfAbsent(node, leader -> new ArrayDeque<>());
    }

    private void opens(Message.Heartbeat heartbeat) {
        Deque<Round> open = roundsOf(heartbeat.ballot().node());
        Round last = open.peekLast();
        if (heartbeat.readRound() == 0
                || (last != null && last.ballot.equals(heartbeat.ballot()) && last.number >= heartbeat.readRound())) {
            return;
        }
        open.add(new Round(heartbeat.ballot(), heartbeat.readRound(), heartbeat.chosenUpTo()));
        if (open.size() > ROUNDS_KEPT) {
            open.removeFirst();
        }
    }

    /** Records an acknowledgement, which also counts for all earlier rounds of the same ballot. */
    private void follows(int node, Message.HeartbeatAck ack) {
        for (Round round : roundsOf(ack.ballot().node())) {
            if (round.ballot.equals(ack.ballot()) && round.number <= ack.readRound()) {
                round.followers |= bit(node);
            }
        }
    }

    /**
     * Checks a round of heartbeats that a leader relies on to serve reads. A phase-2 quorum that includes the leader
     * must have acknowledged the round, and must have done so after the leader noted the read index.
     */
    void confirmed(int node, Ballot ballot, long noted) {
        Configuration members = deciding(noted + 1);
        int phase2 = members.quorums().phase2();
        check(
                count(bit(node), members) >= phase2
                        || roundsOf(node).stream()
                                .anyMatch(round -> round.ballot.equals(ballot)
                                        && round.noted == noted
                                        && count(round.followers | bit(node), members) >= phase2),
                () -> "confirmed reads: node " + node + " reads at ballot " + ballot + " with read index " + noted
                        + ", but no phase-2 quorum acknowledged a round after the node noted that index");
    }

    /**
     * Checks a leader that holds a lease and knows the chosen slots up to {@code upTo}. The next slot must not have
     * been chosen at a lower ballot, because a read would then miss a command that an earlier leader may acknowledge.
     */
    void holdsLease(int node, Ballot ballot, long upTo) {
        if (upTo > executed || upTo >= slots.size()) {
            return;
        }
        Configuration members = deciding(upTo + 1);
        for (Proposal next : slot(upTo + 1).proposals) {
            check(
                    !next.ballot.isBelow(ballot)
                            || count(next.votes, members) < members.quorums().phase2(),
                    () -> "leases: node " + node + " holds a lease with ballot " + ballot
                            + ", but has not recovered slot " + (upTo + 1) + ", which was chosen at " + next.ballot);
        }
    }

    /** {@return whether any node is known to have proposed this value in the slot} */
    boolean isProposed(long number, Value value) {
        return slot(number).proposals.stream().anyMatch(proposal -> proposal.value.equals(value));
    }

    /**
     * Checks how a node uses ballots. The node's ballots must increase, and the node must never reuse a ballot, even
     * after a restart. All {@code Prepare} messages that the node sends for one ballot must be identical.
     */
    private void checkUse(DurableFacts facts, Ballot ballot, long fromSlot) {
        Used last = used.get(facts.node());
        boolean same = last != null && last.ballot.equals(ballot);
        check(
                last == null
                        || last.ballot.isBelow(ballot)
                        || (same
                                && last.incarnation == facts.bootCount()
                                && (fromSlot == 0 || last.fromSlot == 0 || last.fromSlot == fromSlot)),
                () -> "a ballot is never used again: node " + facts.node() + " uses " + ballot + " from slot "
                        + fromSlot + " in incarnation " + facts.bootCount() + ", after " + last);
        if (last == null
                || !same
                // a leader that is the only member sends no Prepare until members are added
                || (last.fromSlot == 0 && fromSlot != 0)) {
            used.put(facts.node(), new Used(ballot, facts.bootCount(), fromSlot));
        }
    }

    /**
     * Checks a leader's watermark. If the leader proposed a value in a slot up to the watermark at its current ballot,
     * that value must be the chosen value.
     */
    private void checkWatermark(int node, Ballot ballot, long upTo) {
        Watermark last = watermarks.get(node);
        long from = last != null && last.ballot.equals(ballot) ? last.upTo : 0;
        for (long number = from + 1; number <= upTo; number++) {
            Slot slot = slot(number);
            Proposal proposal = slot.at(ballot);
            long over = number;
            check(
                    proposal == null || proposal.value.equals(slot.executed),
                    () -> "no losing proposal is announced as chosen: the watermark of node " + node + " at " + ballot
                            + " covers slot " + over + ", where the chosen value differs from the node's proposal");
        }
        watermarks.put(node, new Watermark(ballot, Math.max(from, upTo)));
    }

    private static void checkPromised(DurableFacts facts, Ballot ballot, Message message) {
        check(
                !facts.promised().isBelow(ballot),
                () -> "durable before sent: node " + facts.node() + " sends " + message + ", but its disk has promised "
                        + facts.promised());
    }

    private void checkVoted(int node, long slot, Ballot ballot, Message message) {
        check(
                hasVoted(node, slot, ballot),
                () -> "durable before sent: node " + node + " sends " + message
                        + ", but its disk has no such vote for slot " + slot);
    }

    /**
     * Checks that a promise reports the node's votes correctly. For each vote at a ballot below the promised ballot,
     * the promise must either report the vote with the correct ballot or mark the slot as chosen. Every reported vote
     * must also exist on the node's disk.
     */
    private static void checkReportsEveryVote(DurableFacts facts, Message.Promise promise) {
        int next = 0;
        long from = Math.max(promise.coveredFrom(), promise.chosenUpTo() + 1);
        long to = Math.min(promise.coveredTo(), facts.lastVoted());
        List<Message.Entry> entries = promise.entries();
        for (long slot = from; slot <= to; slot++) {
            Ballot vote = facts.vote(slot);
            while (next < entries.size() && entries.get(next).slot() < slot) {
                next++;
            }
            Message.Entry reported =
                    next < entries.size() && entries.get(next).slot() == slot ? entries.get(next) : null;
            if ((reported != null && reported.chosen()) || isUnknown(promise, slot, vote)) {
                continue;
            }
            Ballot reportedAt = reported == null ? Ballot.ZERO : reported.ballot();
            long untrue = slot;
            check(
                    // a later vote is irrelevant to this promise
                    !vote.isBelow(promise.ballot()) || reportedAt.equals(vote),
                    () -> "a promise reports every vote: node " + facts.node() + " promises " + promise.ballot()
                            + " and reports for slot " + untrue + " a vote at " + reportedAt
                            + ", but its disk has a vote at " + vote);
        }
    }

    /**
     * {@return whether the promise reports that the given vote may have been lost} A promise lists ranges of slots
     * whose data was lost, each with an upper bound for the lost ballots. Such a range must include the slot, and its
     * bound must be at least the vote's ballot.
     */
    private static boolean isUnknown(Message.Promise promise, long slot, Ballot vote) {
        return promise.unknown().stream()
                .anyMatch(lost -> lost.first() <= slot
                        && slot <= lost.last()
                        && !lost.upTo().isBelow(vote));
    }

    /**
     * Checks a node that considers a slot chosen. {@code ballot} is the node's own ballot, or zero if the node has
     * none. The check applies only if the node proposed a value at that ballot and no node has executed the slot yet.
     * In that case, a phase-2 quorum must have voted at exactly that ballot.
     */
    void counted(int node, long number, Ballot ballot) {
        Proposal own = number > executed ? slot(number).at(ballot) : null;
        check(
                own == null
                        || count(own.votes, deciding(number))
                                >= deciding(number).quorums().phase2(),
                () -> "votes are counted for one ballot: node " + node + " considers slot " + number + " chosen at "
                        + ballot + ", but no phase-2 quorum has voted at that ballot");
    }

    /**
     * Checks a vote in a slot that the voting node has executed or is about to execute. Such a vote must be for the
     * chosen value.
     */
    void votesForChoice(int node, Record.Accepted vote) {
        Value chosen = slot(vote.slot()).executed;
        check(
                vote.value().equals(chosen),
                () -> "a choice stays: node " + node + " records " + vote + ", but knows that " + chosen
                        + " is chosen");
    }

    private void checkChosen(String subject, long number, Value value) {
        Slot slot = slot(number);
        if (value.equals(slot.executed)) {
            return;
        }
        Configuration members = deciding(number);
        boolean held = false;
        for (Proposal proposal : slot.proposals) {
            held |= count(proposal.votes, members) >= members.quorums().phase2() && proposal.value.equals(value);
        }
        check(
                held,
                () -> "chosen before executed: " + subject + " " + value + " in slot " + number
                        + ", but no phase-2 quorum has that value on disk");
    }

    /** Checks a value that a node considers chosen and is about to execute. */
    void executes(int node, long slot, Value value) {
        if (slot > executed) {
            checkChosen("node " + node + " executes", slot, value);
            choose(slot, value);
        } else {
            Value first = slot(slot).executed;
            check(
                    value.equals(first),
                    () -> "agreement: slot " + slot + " is " + first + ", node " + node + " has " + value);
        }
    }

    /**
     * Extends the chosen prefix by the slots that have durable votes from a phase-2 quorum. Call this instead of {@link
     * #executes} if the values that the members execute cannot be observed.
     */
    void countVotes() {
        while (executed < slots.size()) {
            Configuration members = deciding(executed + 1);
            Optional<Proposal> chosen = slot(executed + 1).proposals.stream()
                    .filter(proposal ->
                            count(proposal.votes, members) >= members.quorums().phase2())
                    .findFirst();
            if (chosen.isEmpty()) {
                return;
            }
            choose(executed + 1, chosen.get().value);
        }
    }

    private void choose(long slot, Value value) {
        slot(slot).executed = value;
        executed = slot;
        if (value instanceof Value.Reconfigure || value instanceof Value.Settled) {
            registers.put(slot, members(slot).after(slot, value));
        }
    }
}
