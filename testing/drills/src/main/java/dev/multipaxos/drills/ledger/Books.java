package dev.multipaxos.drills.ledger;

import dev.multipaxos.Codec;
import dev.multipaxos.ranges.CheckFailedException;
import dev.multipaxos.ranges.RangeStatus;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.Table;
import dev.multipaxos.ranges.View;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The ledger's data, stored in the transactional map ({@link Ranges}). The data consists of the accounts and a transfer
 * counter for each teller (a client thread that makes transfers). Thread-safe.
 */
final class Books {
    static final int ACCOUNTS = 1_000;
    static final long BALANCE = 1_000;

    /** The account that is used far more often than any other. */
    static final int HOT = 500;

    /** A summary of all accounts at one point in time. */
    record Total(long accounts, long money, long lowest) {

        boolean addsUp() {
            return accounts == ACCOUNTS && money == ACCOUNTS * BALANCE && lowest >= 0;
        }

        @Override
        public String toString() {
            return addsUp()
                    ? String.format(Locale.ROOT, "%,d", money)
                    : String.format(
                            Locale.ROOT, "%,d in %,d accounts, with a lowest balance of %,d", money, accounts, lowest);
        }
    }

    /** The accounts' total and the tellers' counters at one point in time. */
    record Closing(Total total, Map<String, Long> counters) {}

    private final Ranges ranges;
    private final Table<String, Long> accounts;
    private final Table<String, Long> counters;

    Books(Ranges ranges) {
        this.ranges = ranges;
        this.accounts = ranges.table("accounts", Codec.utf8(), Codec.int64());
        this.counters = ranges.table("counters", Codec.utf8(), Codec.int64());
    }

    static String key(int account) {
        return String.format(Locale.ROOT, "%03d", account);
    }

    /** Creates the accounts. Idempotent. */
    void open() {
        ranges.transact(tx -> {
            if (tx.get(accounts, key(0)).isEmpty()) {
                for (int account = 0; account < ACCOUNTS; account++) {
                    tx.put(accounts, key(account), BALANCE);
                }
            }
            return true;
        });
        // Put the counters in their own range. A transfer changes two accounts and one counter, so every transfer then
        // spans at least two ranges.
        ranges.split(counters, "");
    }

    /**
     * Moves an amount and increments the teller's counter. The transaction reads nothing. Instead, the servers check
     * and change the balances during the commit.
     *
     * @return false if the balance is too low, in which case nothing has changed
     */
    boolean transfer(String teller, int from, int to, long amount) {
        try {
            return ranges.transact(tx -> {
                tx.require(accounts, key(from), amount);
                tx.add(accounts, key(from), -amount);
                tx.add(accounts, key(to), amount);
                tx.add(counters, teller, 1);
                return true;
            });
        } catch (CheckFailedException e) {
            if (e.reason() != CheckFailedException.Reason.TOO_LOW) {
                throw e;
            }
            return false;
        }
    }

    /** Has the effect of {@link #transfer}, but reads the balances first, and is retried if they change meanwhile. */
    boolean readAndTransfer(String teller, int from, int to, long amount) {
        return ranges.transact(tx -> {
            Map<String, Long> balances = tx.getAll(accounts, List.of(key(from), key(to)));
            long remaining = balances.getOrDefault(key(from), 0L) - amount;
            if (remaining < 0) {
                return false;
            }
            tx.put(accounts, key(from), remaining);
            tx.put(accounts, key(to), balances.getOrDefault(key(to), 0L) + amount);
            tx.add(counters, teller, 1);
            return true;
        });
    }

    long balance(int account) {
        return accounts.get(key(account)).orElseThrow();
    }

    /** {@return the total, read from a view (a consistent snapshot), so that the read does not block transfers} */
    Total total() {
        return ranges.view(this::total);
    }

    /** {@return the total and all counters, read in one transaction} */
    Closing closing() {
        return ranges.transact(tx -> new Closing(total(tx), counters(tx)));
    }

    /** {@return all counters, read from a view} */
    Map<String, Long> counters() {
        return ranges.view(this::counters);
    }

    private Map<String, Long> counters(View view) {
        return view.scan(counters).collect(Collectors.toMap(Table.Entry::key, Table.Entry::value));
    }

    private Total total(View view) {
        LongSummaryStatistics all =
                view.scan(accounts).mapToLong(Table.Entry::value).summaryStatistics();
        return new Total(all.getCount(), all.getSum(), all.getMin());
    }

    /** {@return the range that contains the hot account} */
    static RangeStatus hotRange(List<RangeStatus> all) {
        return all.stream()
                .filter(range -> range.start().compareTo("accounts/" + key(HOT)) <= 0)
                .reduce((lower, upper) -> upper)
                .orElseThrow();
    }

    /** {@return how many times a range of accounts has been split automatically} */
    static long splits(List<RangeStatus> all) {
        return all.stream()
                .filter(range -> !range.pinned() && range.start().startsWith("accounts/"))
                .count();
    }
}
