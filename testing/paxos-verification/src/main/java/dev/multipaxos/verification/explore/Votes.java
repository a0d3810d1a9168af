package dev.multipaxos.verification.explore;

import static dev.multipaxos.verification.explore.SafetyViolation.check;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;

/**
 * The votes for one slot that ever became durable on any node's disk. Votes that were later replaced are included,
 * because a value is chosen once a quorum <i>has voted</i> for it at one ballot. Each set of votes is represented by an
 * id, and id 0 is the empty set. Two kinds of votes can no longer matter and are dropped. The first kind is a vote for
 * the value that is already chosen. The second is a vote whose ballot can no longer reach a quorum, because too many
 * nodes have promised a higher ballot.
 */
final class Votes {

    /** A vote of one node, with the id of its value. */
    record Vote(int slot, long ballot, int value) {}

    /** All votes at one ballot, with a bit for each node. */
    private record Tally(long ballot, int value, int voters) {}

    private final Values values;
    private final List<List<Tally>> sets = new ArrayList<>(List.of(List.of()));
    private final Map<List<Tally>, Integer> numbers = new HashMap<>(Map.of(List.of(), 0));

    Votes(Values values) {
        this.values = values;
    }

    /** {@return the id of the set with one more vote} */
    int with(int set, int node, Vote vote) {
        List<Tally> more = new ArrayList<>();
        int voters = 1 << node;
        for (Tally tally : sets.get(set)) {
            if (tally.ballot() == vote.ballot()) {
                check(
                        tally.value() == vote.value(),
                        () -> "one value for each slot and ballot: node " + node + " votes for "
                                + values.value(vote.value()) + " in slot " + vote.slot()
                                + ", but another node voted for " + values.value(tally.value()));
                voters |= tally.voters();
            } else {
                more.add(tally);
            }
        }
        more.add(new Tally(vote.ballot(), vote.value(), voters));
        more.sort((one, other) -> Long.compare(one.ballot(), other.ballot()));
        return number(more);
    }

    /** Reports each value that a quorum has voted for at one ballot. */
    void chosen(int set, IntPredicate isQuorum, IntConsumer value) {
        for (Tally tally : sets.get(set)) {
            if (isQuorum.test(tally.voters())) {
                value.accept(tally.value());
            }
        }
    }

    /**
     * Drops the votes that can no longer matter.
     *
     * @param choice the chosen value, or 0
     * @param promised the durably promised ballot of each node, indexed from 1
     * @param mayChoose tests whether a set of nodes could be a quorum
     */
    int without(int set, int choice, long[] promised, IntPredicate mayChoose) {
        List<Tally> tallies = sets.get(set);
        for (int i = 0; i < tallies.size(); i++) {
            if (!canMatter(tallies.get(i), choice, promised, mayChoose)) {
                return number(tallies.stream()
                        .filter(tally -> canMatter(tally, choice, promised, mayChoose))
                        .toList());
            }
        }
        return set;
    }

    private static boolean canMatter(Tally tally, int choice, long[] promised, IntPredicate mayChoose) {
        if (tally.value() == choice) {
            return false;
        }
        int possible = tally.voters();
        for (int node = 1; node < promised.length; node++) {
            possible |= promised[node] <= tally.ballot() ? 1 << node : 0;
        }
        return mayChoose.test(possible);
    }

    private int number(List<Tally> set) {
        return numbers.computeIfAbsent(List.copyOf(set), fresh -> {
            sets.add(fresh);
            return sets.size() - 1;
        });
    }
}
