package dev.multipaxos.drills.ledger;

import dev.multipaxos.drills.ledger.Tally.Step;
import dev.multipaxos.ranges.RangeStatus;
import dev.multipaxos.ranges.Ranges;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Checks the invariants after the clients have exited. Used by one thread. */
final class Audit {
    private final Ranges client;
    private final ConditionPoller conditionPoller;
    private final PrintWriter out;
    private List<RangeStatus> ranges = List.of();

    Audit(Ranges client, ConditionPoller conditionPoller, PrintWriter out) {
        this.client = client;
        this.conditionPoller = conditionPoller;
        this.out = out;
    }

    /** Prints the checks that pass, and returns the violations. */
    List<String> run(Books books, Tally tally) throws InterruptedException {
        List<String> wrong = new ArrayList<>();
        // First check that no key is still locked by a killed client's transaction. The transaction below would release
        // such a lock, and would thereby hide the problem.
        awaitIdle();
        Books.Closing closing =
                conditionPoller.get("a transaction to read the total", () -> Optional.of(books.closing()));
        if (closing.total().addsUp()) {
            out.println("the total read by a transaction: " + closing.total());
        } else {
            wrong.add("a transaction read the total " + closing.total());
        }
        List<String> differences = tally.differences(closing.counters());
        wrong.addAll(differences);
        if (differences.isEmpty()) {
            long counted =
                    closing.counters().values().stream().mapToLong(one -> one).sum();
            out.printf(
                    Locale.ROOT,
                    "%,d transfers were acknowledged, and each is there once%n%,d were declined for lack of money,"
                            + " and %d failed without effect%n%d were in flight when their client was killed,"
                            + " and %d had an unknown outcome; %d of these two kinds were committed%n",
                    tally.count(Step.ACKNOWLEDGED),
                    tally.count(Step.DECLINED),
                    tally.count(Step.FAILED),
                    tally.open(),
                    tally.count(Step.UNKNOWN),
                    counted - tally.count(Step.ACKNOWLEDGED));
        }
        return wrong;
    }

    /** Checks that {@link #run} found the accounts in more than one range, and returns the violations. */
    List<String> checkSplit() {
        List<String> wrong = new ArrayList<>();
        if (Books.splits(ranges) > 0) {
            out.printf(
                    Locale.ROOT,
                    "the accounts have split automatically into %d ranges; the hot account's range begins"
                            + " at \"%s\"%n",
                    Books.splits(ranges) + 1,
                    Books.hotRange(ranges).start());
        } else {
            wrong.add("the accounts are still in one range");
        }
        return wrong;
    }

    private void awaitIdle() throws InterruptedException {
        try {
            conditionPoller.await("all ranges to respond, with no held keys, pending decisions or splits", () -> {
                ranges = client.status();
                return ranges.stream().allMatch(Audit::isIdle);
            });
            out.println("no held keys or pending decisions remain in any of the " + ranges.size() + " ranges");
        } catch (LedgerFailure e) {
            throw new LedgerFailure(e.getMessage() + "; ranges that are not idle: "
                    + ranges.stream().filter(range -> !isIdle(range)).toList());
        }
    }

    private static boolean isIdle(RangeStatus range) {
        return range.answers() && range.held() == 0 && range.decided() == 0 && !range.transferring();
    }
}
