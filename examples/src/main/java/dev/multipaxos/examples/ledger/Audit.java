package dev.multipaxos.examples.ledger;

import dev.multipaxos.examples.ledger.Tally.Step;
import dev.multipaxos.ranges.RangeStatus;
import dev.multipaxos.ranges.Ranges;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** What must hold once the clients are gone. Used by one thread. */
final class Audit {
    private final Ranges client;
    private final Patience patience;
    private final PrintWriter out;
    private List<RangeStatus> ranges = List.of();

    Audit(Ranges client, Patience patience, PrintWriter out) {
        this.client = client;
        this.patience = patience;
        this.out = out;
    }

    /** Prints what holds. {@return what is wrong} */
    List<String> run(Books books, Tally tally) throws InterruptedException {
        List<String> wrong = new ArrayList<>();
        awaitRest(); // first: a transaction that meets what a dead client holds would clear it away
        Books.Closing closing = patience.get("the total by a transaction", () -> Optional.of(books.closing()));
        if (closing.total().addsUp()) {
            out.println("the total by a transaction: " + closing.total());
        } else {
            wrong.add("a transaction has the total " + closing.total());
        }
        List<String> differences = tally.differences(closing.counters());
        wrong.addAll(differences);
        if (differences.isEmpty()) {
            long counted =
                    closing.counters().values().stream().mapToLong(one -> one).sum();
            out.printf(
                    Locale.ROOT,
                    "%,d transfers were acknowledged, and each is there once; without effect: %d%n"
                            + "open at a kill: %d; outcome unknown: %d; of those, in the books: %d%n",
                    tally.count(Step.ACKNOWLEDGED),
                    tally.count(Step.FAILED),
                    tally.open(),
                    tally.count(Step.UNKNOWN),
                    counted - tally.count(Step.ACKNOWLEDGED));
        }
        if (Books.splits(ranges) > 0) {
            out.printf(
                    Locale.ROOT,
                    "the accounts have split by themselves into %d ranges; that of the hot one begins at \"%s\"%n",
                    Books.splits(ranges) + 1,
                    Books.hotRange(ranges).start());
        } else {
            wrong.add("the accounts are in one range");
        }
        return wrong;
    }

    private void awaitRest() throws InterruptedException {
        try {
            patience.await("all ranges to answer, with nothing held, decided or splitting", () -> {
                ranges = client.status();
                return ranges.stream().allMatch(Audit::rests);
            });
            out.println("nothing is held or left decided in any of the " + ranges.size() + " ranges");
        } catch (Wrong e) {
            throw new Wrong(e.getMessage() + "; not at rest: "
                    + ranges.stream().filter(range -> !rests(range)).toList());
        }
    }

    private static boolean rests(RangeStatus range) {
        return range.answers() && range.held() == 0 && range.decided() == 0 && !range.transferring();
    }
}
