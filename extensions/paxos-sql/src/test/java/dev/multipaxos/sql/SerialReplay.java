package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.Observation.End;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Checks that concurrent transactions were strictly serializable, by replaying them one at a time on plain SQLite.
 *
 * <p>Every transaction that changes the database also appends its id to the table {@code journal}. That table gives the
 * order of these transactions, and shows whether a transaction with an unknown outcome has committed. The other
 * transactions were read-only, failed or were rolled back. Each of them is placed at the earliest suitable point in
 * that order. A point is suitable if it is consistent with the transaction's start and end time, and SQLite gives the
 * same outcomes there.
 */
final class SerialReplay {
    private final ReferenceDatabase reference;
    private final List<Observation> unplaced = new ArrayList<>(); // sorted by start
    private final Map<Long, List<String>> lastMismatch = new HashMap<>();

    private SerialReplay(ReferenceDatabase reference) {
        this.reference = reference;
    }

    /**
     * Replays the transactions, and returns the contents that the database must have.
     *
     * @param journal the ids in the table {@code journal}, in order
     */
    static List<String> check(Collection<Observation> observations, List<Long> journal) throws SQLException {
        assertThat(journal).as("the transactions that were applied").doesNotHaveDuplicates();
        try (ReferenceDatabase reference = new ReferenceDatabase()) {
            SerialReplay replay = new SerialReplay(reference);
            Map<Long, Observation> applied = new HashMap<>();
            for (Observation one : observations) {
                boolean isApplied = journal.contains(one.plan().id());
                if (one.end() != End.UNKNOWN) {
                    assertThat(isApplied).as("whether the journal has %s", one).isEqualTo(one.isAcknowledged());
                }
                if (isApplied) {
                    applied.put(one.plan().id(), one);
                }
                if (isApplied || one.end() == End.COMPLETE) {
                    replay.unplaced.add(one);
                }
            }
            replay.unplaced.sort(Comparator.comparingLong(Observation::startNanos));
            for (long id : journal) {
                replay.apply(Objects.requireNonNull(applied.get(id)));
                replay.placeReaders();
            }
            replay.unplaced.stream().findFirst().ifPresent(one -> replay.fail(one, "the end"));
            return reference.contents();
        }
    }

    private void apply(Observation next) throws SQLException {
        for (Observation other : unplaced) {
            if (other.precedes(next)) {
                fail(other, "transaction " + next.plan().id() + ", which started after it had ended");
            }
        }
        unplaced.remove(next);
        List<String> expected = reference.run(next);
        assertThat(expected).as("SQLite's outcomes for %s", next).endsWith(Outcomes.COMMITTED);
        assertThat(next.outcomes())
                .as("the outcomes of %s", next.plan())
                .isEqualTo(
                        next.end() == End.UNKNOWN
                                ? expected.subList(0, next.outcomes().size())
                                : expected);
    }

    private void placeReaders() throws SQLException {
        List<Observation> skipped = new ArrayList<>();
        for (Observation one : List.copyOf(unplaced)) {
            if (skipped.stream().anyMatch(other -> other.precedes(one))) {
                return;
            } else if (one.end() == End.COMPLETE && !one.isAcknowledged() && matches(one)) {
                unplaced.remove(one);
            } else {
                skipped.add(one);
            }
        }
    }

    private boolean matches(Observation reader) throws SQLException {
        List<String> expected = reference.runOnCopy(reader);
        lastMismatch.put(reader.plan().id(), expected);
        return expected.equals(reader.outcomes());
    }

    private void fail(Observation one, String limit) {
        throw new AssertionError(one + "\nhas no place in the serial order before " + limit
                + ". At the last possible place, SQLite's outcomes are\n  "
                + String.join("\n  ", lastMismatch.getOrDefault(one.plan().id(), List.of())));
    }
}
