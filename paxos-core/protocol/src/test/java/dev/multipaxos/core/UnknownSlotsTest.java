package dev.multipaxos.core;

import static dev.multipaxos.core.Cluster.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.multipaxos.core.Message.Accept;
import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.Message.Prepare;
import dev.multipaxos.core.Message.Promise;
import dev.multipaxos.core.Message.Unknown;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests an acceptor that has lost a vote ({@code docs/internals/protocol.md} §12). The slot of such a vote is called
 * unknown. The acceptor still knows an upper bound on the ballot of the lost vote.
 */
class UnknownSlotsTest {

    private static final Ballot OLD = new Ballot(1, 1);

    private final Cluster cluster = Cluster.of(1, 2, 3);

    /** Lets nodes 1 and 3 choose a value in slot 1. Then node 1 crashes, and node 3 loses its vote. */
    private void choose() {
        cluster.elect(1);
        cluster.settle();
        cluster.propose(1, "chosen");
        cluster.deliverAll(flight -> flight.to() != 2 && !(flight.message() instanceof Message.Heartbeat));
        assertThat(cluster.node(1).executed).containsEntry(1L, value("chosen"));
        cluster.network.clear();
        cluster.crash(1);
        cluster.crash(3);
        cluster.damage(3, record -> record instanceof Record.Accepted);
        cluster.restart(3);
    }

    @Test
    void a_promise_reports_lost_slots_as_unknown_rather_than_empty() {
        choose();
        assertThat(cluster.replica(3).isUnknown(1)).isTrue();
        cluster.step(3, new Input.Received(2, new Prepare(new Ballot(9, 2), 1)));
        assertThat(cluster.network).hasSize(1);
        Promise promise = (Promise) cluster.network.get(0).message();
        assertThat(promise.unknown()).containsExactly(new Unknown(1, 1, cluster.node(1).durablePromise));
        assertThat(promise.coveredFrom()).isEqualTo(2);
    }

    @Test
    void the_chunks_of_a_promise_cover_every_slot_but_the_lost_ones() {
        List<Unknown> lost = List.of(new Unknown(3, 4, OLD), new Unknown(7, 7, OLD));
        LoneReplica node = new LoneReplica(
                Configuration.majority(1, 2, 3), Parameters.DEFAULT, new Durable(OLD, 0, 0, 0, List.of(), lost));

        node.receive(2, new Prepare(new Ballot(9, 2), 1));

        assertThat(node.sent(Promise.class))
                .extracting(Promise::coveredFrom, Promise::coveredTo, Promise::unknown)
                .containsExactly(
                        tuple(1L, 2L, List.of()),
                        tuple(5L, 6L, lost.subList(0, 1)),
                        tuple(8L, Long.MAX_VALUE, lost.subList(1, 2)));
    }

    @Test
    void a_lost_vote_blocks_proposals_and_reads_until_the_other_voter_is_back() {
        choose();
        cluster.tickAll(20 * cluster.parameters.electionTicks());
        assertThat(cluster.choices).containsOnlyKeys(1L);
        for (int node = 2; node <= 3; node++) {
            assertThat(cluster.replica(node).chosenUpTo()).isZero();
            cluster.step(node, new Input.Read(node));
        }
        cluster.settle();
        assertThat(cluster.node(2).readyReads).isEmpty();
        assertThat(cluster.node(3).readyReads).isEmpty();
        cluster.restart(1);
        cluster.tickAll(20 * cluster.parameters.electionTicks());
        for (int node = 1; node <= 3; node++) {
            assertThat(cluster.node(node).executed).containsEntry(1L, value("chosen"));
        }
    }

    /** The other member's vote has at least the ballot of the lost vote. */
    @Test
    void an_unknown_slot_is_recovered_from_the_vote_of_another_member() {
        cluster.elect(1);
        cluster.settle();
        cluster.propose(1, "chosen");
        cluster.deliverAll(flight -> !(flight.message() instanceof Message.Heartbeat));
        cluster.network.clear();
        cluster.crash(1);
        cluster.crash(3);
        cluster.damage(3, record -> record instanceof Record.Accepted);
        cluster.restart(3);
        cluster.tickAll(10 * cluster.parameters.electionTicks());
        assertThat(cluster.node(3).executed).containsEntry(1L, value("chosen"));
        assertThat(cluster.replica(3).isUnknown(1)).isFalse();
        cluster.crash(3);
        cluster.restart(3);
        assertThat(cluster.replica(3).isUnknown(1))
                .as("the newer vote is on the disk")
                .isFalse();
    }

    @Test
    void a_lost_vote_is_harmless_if_the_two_other_members_report_on_the_slot() {
        cluster.elect(1);
        cluster.settle();
        cluster.propose(1, "lost with its leader");
        cluster.deliverAll(flight -> flight.to() == 3 && flight.message() instanceof Accept);
        cluster.network.clear();
        cluster.crash(3);
        cluster.damage(3, record -> record instanceof Record.Accepted);
        cluster.restart(3);
        cluster.tickAll(10 * cluster.parameters.electionTicks());
        assertThat(cluster.choices).isNotEmpty();
        assertThat(cluster.node(3).executed).isEqualTo(cluster.choices);
    }

    /**
     * The promise of the member that lost the vote counts only if another promise reports the chosen value, or a vote
     * with at least the ballot of the lost vote.
     */
    @Test
    void only_a_chosen_value_or_a_vote_with_no_lower_ballot_makes_up_for_a_lost_vote() {
        Configuration three = Configuration.majority(1, 2, 3);
        Ballot ballot = new Ballot(9, 2);
        Ballot lost = new Ballot(5, 1);
        Recovery recovery = new Recovery(3, 1);
        recovery.onPromise(
                2, new Promise(ballot, 1, 3, Long.MAX_VALUE, List.of(), 0, 0, List.of(new Unknown(1, 2, lost))));
        assertThat(recovery.complete()).isEqualTo(0b100);
        assertThat(recovery.top()).as("there may have been a vote").isEqualTo(2);
        recovery.onPromise(
                1,
                new Promise(
                        ballot,
                        1,
                        1,
                        Long.MAX_VALUE,
                        List.of(new Entry(1, new Ballot(4, 3), value("old"), false)),
                        0,
                        0));
        assertThat(three.isPhase1Quorum(recovery.complete())).isTrue();
        assertThat(recovery.decides(1, InitialMembers.voterSet(three)))
                .as("an older vote")
                .isFalse();
        assertThat(recovery.decides(2, InitialMembers.voterSet(three)))
                .as("no vote")
                .isFalse();
        assertThat(recovery.decides(3, InitialMembers.voterSet(three)))
                .as("not lost")
                .isTrue();
        Recovery other = new Recovery(recovery.state());
        assertThat(other.state()).isEqualTo(recovery.state());
        recovery.onPromise(
                1, new Promise(ballot, 1, 1, Long.MAX_VALUE, List.of(new Entry(1, lost, value("new"), false)), 0, 0));
        assertThat(recovery.decides(1, InitialMembers.voterSet(three)))
                .as("a vote at least as high")
                .isTrue();
        other.onPromise(
                1,
                new Promise(ballot, 1, 1, Long.MAX_VALUE, List.of(new Entry(2, Ballot.ZERO, value("x"), true)), 0, 0));
        assertThat(other.decides(2, InitialMembers.voterSet(three)))
                .as("a chosen value")
                .isTrue();
    }

    /** {@return the response that a node with the given durable state sends to a Prepare} */
    private static List<Promise> answers(List<Entry> entries, List<Unknown> lost) {
        Parameters wide = new Parameters(8_192, 16_384, 1, 5, 0, 1 << 20, 1 << 20, 1 << 20);
        LoneReplica node = new LoneReplica(
                Configuration.majority(1, 2, 3), wide, new Durable(new Ballot(8, 1), 0, 0, 0, entries, lost));
        node.receive(2, new Prepare(new Ballot(9, 2), 1));
        return new ArrayList<>(node.sent(Promise.class));
    }

    @Test
    @Tag("long")
    @Tag("slow")
    void three_thousand_lost_slots_with_votes_between_them_are_all_reported() {
        List<Unknown> lost = new ArrayList<>();
        List<Entry> votes = new ArrayList<>();
        for (long slot = 1; slot < 6_000; slot += 2) {
            lost.add(new Unknown(slot, slot, OLD));
            votes.add(new Entry(slot + 1, OLD, value("v" + slot), false));
        }
        List<Promise> chunks = answers(votes, lost);
        assertThat(chunks).allMatch(chunk -> chunk.unknown().size() <= Promise.UNKNOWN_MAX);
        assertThat(chunks.stream().mapToInt(chunk -> chunk.unknown().size()).sum())
                .as("each range is sent once; repeating all in 3,000 chunks would take 100 MB")
                .isEqualTo(3_000);
        Collections.shuffle(chunks, new Random(5));
        Recovery recovery = new Recovery(3, 1);
        for (Promise chunk : chunks) {
            assertThat(recovery.complete())
                    .as("the promise is incomplete before the last chunk")
                    .isZero();
            recovery.onPromise(2, chunk);
        }
        assertThat(recovery.complete()).isEqualTo(0b100);
        assertThat(recovery.state().unknown().get(2)).isEqualTo(lost);
        assertThat(recovery.state().merged()).isEqualTo(votes);
        Recovery restored = new Recovery(recovery.state());
        assertThat(restored.complete()).isEqualTo(0b100);
    }

    @Test
    @Tag("long")
    void three_thousand_adjacent_lost_slots_are_all_reported_with_high_enough_ballots() {
        List<Unknown> lost = new ArrayList<>();
        for (long slot = 1; slot <= 3_000; slot++) {
            lost.add(new Unknown(slot, slot, new Ballot(1 + slot % 7, 1)));
        }
        List<Promise> chunks = answers(List.of(), lost);
        assertThat(chunks).allMatch(chunk -> chunk.unknown().size() <= Promise.UNKNOWN_MAX);
        Recovery recovery = new Recovery(3, 1);
        chunks.forEach(chunk -> recovery.onPromise(2, chunk));
        assertThat(recovery.complete()).isEqualTo(0b100);
        UnknownSlots reported = new UnknownSlots(recovery.state().unknown().get(2));
        assertThat(lost).allMatch(range -> {
            Ballot upTo = reported.upTo(range.first());
            return upTo != null && !upTo.isBelow(range.upTo());
        });
        assertThat(reported.upTo(3_001)).isNull();
    }

    @Test
    void a_state_with_unknown_slots_is_equal_after_a_restore() {
        choose();
        ReplicaState state = cluster.replica(3).state();
        assertThat(state.durable().unknown()).hasSize(1);
        Replica restored = Replica.restore(3, cluster.configuration, cluster.parameters, state);
        assertThat(restored.state()).isEqualTo(state);
        cluster.step(3, new Input.Received(2, new Accept(new Ballot(9, 2), 1, value("again"), 0)));
        assertThat(cluster.replica(3).state().durable().unknown()).isEmpty();
    }

    @Test
    void unknown_ranges_can_be_merged_split_and_intersected() {
        Ballot high = new Ballot(7, 2);
        UnknownSlots slots = UnknownSlots.NONE
                .with(new Unknown(5, 9, OLD))
                .with(new Unknown(8, 12, high))
                .with(new Unknown(1, 4, OLD));
        assertThat(slots.ranges()).containsExactly(new Unknown(1, 7, OLD), new Unknown(8, 12, high));
        assertThat(slots.with(new Unknown(6, 20, OLD)).ranges())
                .containsExactly(new Unknown(1, 7, OLD), new Unknown(8, 12, high), new Unknown(13, 20, OLD));
        assertThat(slots.without(7).without(1).without(10).ranges())
                .containsExactly(new Unknown(2, 6, OLD), new Unknown(8, 9, high), new Unknown(11, 12, high));
        assertThat(slots.within(7, 8).ranges()).containsExactly(new Unknown(7, 7, OLD), new Unknown(8, 8, high));
        assertThat(slots.upTo(13)).isNull();
        assertThat(slots.upTo(8)).isEqualTo(high);
    }
}
