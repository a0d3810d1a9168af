package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.core;

import java.util.List;

/** Bugs in {@code dev.multipaxos.core}. Each violates a rule of {@code docs/internals/protocol.md}. */
final class CoreMutants {

    private CoreMutants() {}

    /** Bugs in how an acceptor stores and reports its promises and votes. */
    static List<Mutant> promisesAndVotes() {
        return List.of(
                core(
                        "Acceptor",
                        "ACCEPT_BELOW_PROMISED",
                        "an acceptor votes at a ballot below the one that it promised",
                        "if (ballot.isBelow(promised)) {",
                        "if (ballot.equals(Ballot.ZERO)) {"),
                core(
                        "Acceptor",
                        "ACCEPT_COMPARES_ROUNDS",
                        "an acceptor compares only rounds, so it votes at another node's lower ballot of"
                                + " the promised round",
                        "if (ballot.isBelow(promised)) {",
                        "if (ballot.round() < promised.round()) {"),
                core(
                        "Acceptor",
                        "PROMISE_NOT_RECORDED",
                        "a promise is sent but not appended to the journal",
                        "effects.append(new Record.Promised(promised));",
                        ""),
                core(
                        "Acceptor",
                        "PROMISE_NOT_REMEMBERED",
                        "a promise is written to the journal but not kept in memory",
                        "promised = message.ballot();\n            effects.append(new Record.Promised(promised));",
                        "effects.append(new Record.Promised(message.ballot()));"),
                core(
                        "Acceptor",
                        "VOTE_NOT_RECORDED",
                        "a vote is sent but not appended to the journal",
                        "effects.append(new Record.Accepted(slot, ballot, message.value()));",
                        ""),
                core(
                        "Acceptor",
                        "VOTE_IS_NO_PROMISE",
                        "a vote at a higher ballot does not raise the promised ballot",
                        "            promised = ballot;\n",
                        ""),
                core(
                        "Acceptor",
                        "VOTE_AT_AN_OLDER_BALLOT_COUNTS",
                        "when an acceptor votes for the same value at a higher ballot, it does not store the new vote",
                        "            log.accept(slot, promised, message.value());\n            effects.append(",
                        "boolean held = !log.isEmpty(slot) && log.value(slot).equals(message.value());"
                                + " log.accept(slot, ballot, message.value()); if (!held) effects.append("),
                core(
                        "Acceptor",
                        "VOTE_ABOVE_THE_RING",
                        "an acceptor votes in a slot that does not fit into its in-memory log, and does not store the"
                                + " vote",
                        "if (slot > log.end()) {",
                        "if (slot > log.end()) { vote(ballot, SlotRanges.of(slot, slot), effects);"),
                core(
                        "Acceptor",
                        "RING_OFF_BY_ONE",
                        "an acceptor accepts one slot more than fits into its in-memory log, and overwrites the oldest"
                                + " slot",
                        "if (slot > log.end()) {",
                        "if (slot > log.end() + 1) {"),
                core(
                        "Acceptor",
                        "PROMISE_SKIPS_FIRST_SLOT",
                        "a promise omits the acceptor's vote in the first slot after its chosen prefix",
                        "Math.max(coveredFrom, learner.chosenUpTo() + 1)",
                        "Math.max(coveredFrom, learner.chosenUpTo() + 2)"),
                core(
                        "Acceptor",
                        "PROMISE_CHUNK_SKIPS",
                        "a promise that is split into several messages omits one vote at each split",
                        "                    bytes = 0;\n                }",
                        "                    bytes = 0;\n                    continue;\n                }"),
                core(
                        "Acceptor",
                        "FIRST_CHUNK_COVERS_ALL",
                        "the first message of a split promise claims to be the whole promise",
                        "send(covered, slot - 1, chunk, unknown, more)",
                        "send(covered, Long.MAX_VALUE, chunk, unknown, more)"),
                core(
                        "Acceptor",
                        "ONE_BALLOT_FOR_TWO",
                        "a promise reports each vote with the promised ballot instead of the ballot of the vote",
                        "new Entry(slot, log.ballot(slot), value, log.isChosen(slot))",
                        "new Entry(slot, promised, value, log.isChosen(slot))"),
                core(
                        "Acceptor",
                        "ACCEPTED_TOLD_AS_CHOSEN",
                        "a promise reports accepted values as chosen",
                        "new Entry(slot, log.ballot(slot), value, log.isChosen(slot))",
                        "new Entry(slot, log.ballot(slot), value, true)"),
                core(
                        "Replay",
                        "PROMISE_NOT_REPLAYED",
                        "a restart recovers the promised ballot from votes only, and ignores promise records",
                        "promised = promised.max(promise.ballot());",
                        "{}"),
                core(
                        "Replay",
                        "VOTES_PROMISE_NOT_REPLAYED",
                        "a restart recovers the promised ballot from promise records only, and ignores votes at higher"
                                + " ballots",
                        "promised = promised.max(vote.ballot());",
                        ""),
                core(
                        "Replay",
                        "FIRST_VOTE_REPLAYED",
                        "a restart recovers the first vote for a slot instead of the last",
                        "entries.put(vote.slot(), new Entry(vote.slot(), vote.ballot()",
                        "entries.putIfAbsent(vote.slot(), new Entry(vote.slot(), vote.ballot()"));
    }

    /** Bugs in counting promises and votes, and in selecting the values to propose. */
    static List<Mutant> proposing() {
        return List.of(
                core(
                        "VoterSet",
                        "PHASE_1_QUORUM_ONE_SHORT",
                        "a candidate is elected with one promise less than a quorum",
                        "Long.bitCount(votes & mask) >= quorums.phase1()",
                        "Long.bitCount(votes & mask) >= Math.max(1, quorums.phase1() - 1)"),
                core(
                        "VoterSet",
                        "PHASE_2_QUORUM_ONE_SHORT",
                        "a value is chosen with one vote less than a quorum",
                        "Long.bitCount(votes & mask) >= quorums.phase2()",
                        "Long.bitCount(votes & mask) >= Math.max(1, quorums.phase2() - 1)"),
                core(
                        "Proposer",
                        "REPEATED_VOTE_COUNTS_TWICE",
                        "a leader that receives the same vote twice counts the duplicate as another member's vote",
                        "votes[at(slot)] |= bit;",
                        "votes[at(slot)] |= (votes[at(slot)] & bit) == 0 ? bit : bit << 1;"),
                core(
                        "Proposer",
                        "VOTES_OF_ANOTHER_SLOT",
                        "when a leader reuses an entry of its ring buffer, the old slot's votes count for the new slot",
                        "votes[at(slot)] = 0;",
                        ""),
                core(
                        "Proposer",
                        "OWN_VOTE_NOT_AWAITED",
                        "a leader counts its own vote when it proposes, before the vote is durable",
                        "votes[at(slot)] = 0;",
                        "votes[at(slot)] = members.bit(self);"),
                core(
                        "Replica",
                        "PROMISES_OF_AN_OLDER_BALLOT",
                        "a candidate counts promises for its earlier ballot",
                        "if (proposer.isIdle() || !message.ballot().equals(proposer.ballot())) {",
                        "if (proposer.isIdle()) {"),
                core(
                        "Recovery",
                        "LOWEST_BALLOT_WINS",
                        "a new leader proposes the value with the lowest ballot instead of the highest",
                        "one.ballot().isBelow(other.ballot()) ? other : one",
                        "one.ballot().isBelow(other.ballot()) ? one : other"),
                core(
                        "Recovery",
                        "CLEARED_IS_EMPTY",
                        "a promise omits the votes in chosen slots. The new leader wrongly concludes that the acceptor"
                                + " never voted there",
                        "if ((complete & 1L << i) != 0 && chosenUpTo[i] < slot && knows(i, slot)) {",
                        "if ((complete & 1L << i) != 0 && knows(i, slot)) {"),
                core(
                        "Recovery",
                        "INCOMPLETE_PROMISE_COUNTS",
                        "a promise that is split into several messages counts towards the quorum before all of them"
                                + " have arrived",
                        "if (reportedSlots[index].containsAll(firstOpen(index), Long.MAX_VALUE)) {",
                        "if (!covered[index].isEmpty()) {"),
                core(
                        "Recovery",
                        "FRESH_VALUE_OVER_A_VOTE",
                        "a leader proposes new values in slots for which a promise reported votes",
                        "            top = Math.max(top, entry.slot());\n",
                        ""),
                core(
                        "Proposer",
                        "VOTES_REPLACED_BY_NO_OPS",
                        "a new leader proposes no-ops instead of the values that the promises reported",
                        "propose(slot, entry == null ? Value.NO_OP : entry.value(), effects);",
                        "propose(slot, Value.NO_OP, effects);"),
                core(
                                "Proposer",
                                "HOLE_LEFT",
                                "a new leader does not fill a gap in the log with a no-op",
                                "} else if (mayPropose(slot)) {",
                                "} else if (entry != null && mayPropose(slot)) {")
                        .foundBy(
                                "core.ReplicaRegressionTest.a_leader_that_learns_a_chosen_slot_after_a_hole_fills_the_hole"),
                core(
                        "Proposer",
                        "PROPOSED_AGAIN_FROM_A_LATE_PROMISE",
                        "a leader proposes a second value in the same slot and ballot, because a late promise reports"
                                + " that value",
                        "if (log.isChosen(slot) || log.isVotedAt(slot, ballot)) {",
                        "Entry late = merging.entry(slot);\n            if (log.isChosen(slot) || (log.isVotedAt(slot, ballot)\n"
                                + "                    && (late == null || late.value().equals(log.value(slot))))) {"),
                core(
                        "Election",
                        "BALLOT_USED_TWICE",
                        "a candidate reuses its previous ballot",
                        "Math.max(promised.round(), seenRound)) + 1",
                        "promised.node() == self ? promised.round() - 1 : Math.max(promised.round(), seenRound)) + 1"));
    }

    /** Bugs in learning, retaining and reading chosen values. */
    static List<Mutant> learning() {
        return List.of(
                core(
                        "Learner",
                        "WATERMARK_OF_ANY_BALLOT",
                        "a follower treats its values up to the leader's commit index as chosen, even those from"
                                + " another ballot",
                        "if (log.isVotedAt(slot, ballot)) {",
                        "if (!log.isEmpty(slot)) {"),
                core(
                        "Learner",
                        "LEARNED_OVER_ANOTHER_VOTE",
                        "a node that fetches a chosen value keeps the different value that it had accepted",
                        "} else if (!log.isEmpty(slot) && log.value(slot).equals(value)) {",
                        "} else if (!log.isEmpty(slot)) {"),
                core(
                        "Learner",
                        "LEARNED_NOT_RECORDED",
                        "a fetched value is not appended to the journal",
                        "effects.append(new Record.Chosen(slot, value));",
                        ""),
                core(
                        "Learner",
                        "PREFIX_RECORDED_TOO_LONG",
                        "the journal records a chosen prefix that is one slot too long",
                        "new Record.ChosenUpTo(chosenUpTo)",
                        "new Record.ChosenUpTo(chosenUpTo + 1)"),
                core(
                        "CatchUp",
                        "CATCH_UP_SENDS_ACCEPTED",
                        "catch-up sends accepted values as if they were chosen",
                        "long last = Math.min(message.toSlot(), learner.chosenUpTo());",
                        "long last = learner.chosenUpTo(); while (last < log.end() && !log.isEmpty(last + 1)) { last++; }"),
                core(
                        "Compaction",
                        "HOLDS_BEFORE_IT_IS_RECORDED",
                        "a node reports slots as stored without first recording in its journal that they are chosen",
                        "            learner.recordChosenUpTo(effects);\n",
                        ""),
                core(
                        "Compaction",
                        "HOLDS_BEFORE_IT_IS_EXECUTED",
                        "a node reports that it has stored and executed slots that are chosen but not yet executed",
                        "long executed = learner.executed();",
                        "long executed = learner.chosenUpTo();"),
                core(
                        "ReadBarrier",
                        "READ_WITHOUT_A_QUORUM",
                        "a leader serves a read without confirming its leadership with a quorum",
                        "confirmed.atLeast(pending.getFirst().number())",
                        "confirmed.atLeast(0)"),
                core(
                        "ReadBarrier",
                        "READ_JOINS_A_ROUND",
                        "a read is confirmed by a heartbeat round that began before the read arrived",
                        "waiting.add(token);",
                        "(pending.isEmpty() ? waiting : pending.getLast().reads()).add(token);"),
                core(
                        "Replica",
                        "READ_BEFORE_RECOVERED",
                        "a new leader serves reads before it has recovered the values that earlier leaders chose",
                        "proposer.isRecovered() && reads.begin(",
                        "reads.begin("),
                core(
                        "Replica",
                        "OLD_LEADER_ACKNOWLEDGED",
                        "a heartbeat below the promised ballot is acknowledged",
                        "if (message.ballot().isBelow(acceptor.promised())) {",
                        "if (message.ballot().equals(Ballot.ZERO)) {"));
    }

    /** Liveness bugs: the cluster stops making progress. */
    static List<Mutant> standingStill() {
        return List.of(
                core(
                        "Campaign",
                        "NO_RETRANSMISSION",
                        "a leader never retransmits lost proposals",
                        "            proposer.resend(effects);\n",
                        ""),
                core(
                        "Campaign",
                        "NO_HEARTBEATS",
                        "an idle leader sends no heartbeats",
                        "            sendHeartbeats(lease.wanted(), effects);\n            proposer.resend(effects);",
                        "            proposer.resend(effects);"),
                core(
                        "Replica",
                        "NO_ANSWER_TO_PRE_VOTES",
                        "members do not respond to pre-vote requests",
                        "effects.send(from, election.respond(message, acceptor.promised(), learner.chosenUpTo(), lease.bars(from)));",
                        ""),
                core(
                        "Fetch",
                        "NOBODY_IS_ASKED",
                        "a lagging node never requests the missing slots",
                        "if (--countdown <= 0) {",
                        "if (--countdown == Integer.MIN_VALUE) {"),
                core(
                        "CatchUp",
                        "CATCH_UP_FROM_MEMORY_ONLY",
                        "catch-up does not fall back to the journal for slots that are no longer in memory",
                        "effects.readLog(from, first, Math.min(last, log.base()), bytesMax);",
                        ""),
                core(
                        "Compaction",
                        "MEMORY_NEVER_FREED",
                        "slots that all members hold are never removed from memory, so the ring buffer fills up",
                        "while (log.base() < held",
                        "while (log.base() < held && held < 0"));
    }

    /** Bugs that only a rare schedule reveals. */
    static List<Mutant> rarelyNeeded() {
        return List.of(
                core(
                                "Replica",
                                "VOTES_OF_AN_OLDER_BALLOT",
                                "a leader counts votes for its earlier ballot",
                                "if (!proposer.isIdle() && message.ballot().equals(proposer.ballot())) {",
                                "if (!proposer.isIdle()) {")
                        .foundBy("core.ReplicaTest.a_vote_for_an_earlier_ballot_of_the_same_leader_does_not_count"),
                core(
                                "Recovery",
                                "LATE_PROMISES_NOT_MERGED",
                                "a leader counts a promise that arrives after the election, but ignores the votes that"
                                        + " the promise reports",
                                "for (Entry entry : message.entries()) {",
                                "for (Entry entry : message.entries()) {\n"
                                        + "            if (2 * Long.bitCount(complete) > covered.length) {\n                break;\n            }")
                        .foundBy("core.UnknownSlotsTest"
                                + ".only_a_chosen_value_or_a_vote_with_no_lower_ballot_makes_up_for_a_lost_vote"),
                core(
                        "Replica",
                        "NO_STEP_DOWN",
                        "a leader keeps leading after it learns that another value was chosen instead of its proposal",
                        "campaign.stepDown(effects); // Step down before any further message is sent at that ballot.",
                        ""),
                core(
                        "ReadBarrier",
                        "READ_BY_ANOTHER_ROUND",
                        "a leader confirms its leadership for a read with acknowledgements of an earlier heartbeat"
                                + " round",
                        "confirm(from, message.readRound(), effects);",
                        "confirm(from, lastRound, effects);"),
                core(
                                "Acceptor",
                                "CHOSEN_VALUE_OVERWRITTEN",
                                "an acceptor votes for a value other than the one that it knows to be chosen",
                                "slot <= log.base() || isOtherwiseChosen(slot, message.value())",
                                "slot <= log.base()")
                        .foundBy(
                                "core.ReplicaRegressionTest.an_old_leaders_proposal_for_a_learned_slot_gets_no_vote_and_does_not_stop_the_node"));
    }
}
