package dev.multipaxos.examples.ledger;

import dev.multipaxos.Codec;
import dev.multipaxos.ranges.RangeStatus;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.Table;
import java.time.Duration;

/** Writes and reads two accounts on the three {@link HelloRanges}, in each of the ways that there are. */
public final class HelloRangesClient {

    private HelloRangesClient() {}

    public static void main(String[] args) {
        try (Ranges ranges = Ranges.connect("127.0.0.1:7201", "127.0.0.1:7202")) {
            Table<String, Long> accounts = ranges.table("accounts", Codec.utf8(), Codec.int64());
            accounts.put("alice", 100L);
            accounts.put("zoe", 100L);

            // Both writes or neither. The function runs again if another transaction was in the way.
            boolean paid = ranges.transact(tx -> {
                long balance = tx.get(accounts, "alice").orElse(0L);
                if (balance < 30) {
                    return false;
                }
                tx.put(accounts, "alice", balance - 30);
                tx.put(accounts, "zoe", tx.get(accounts, "zoe").orElse(0L) + 30);
                return true;
            });
            System.out.println("paid: " + paid);

            // One key, with all that was acknowledged before.
            long alice = accounts.get("alice").orElseThrow();
            System.out.println("alice: " + alice);

            // One snapshot of all ranges, which hinders no writer.
            long total = ranges.view(
                    view -> view.scan(accounts).mapToLong(Table.Entry::value).sum());
            System.out.println("total: " + total);

            // A snapshot that may be 5 s old, from the nearest copies. It may lack the writes above.
            long count = ranges.view(
                    Duration.ofSeconds(5), view -> view.scan(accounts).count());
            System.out.println("accounts a moment ago: " + count);

            // A value that may be 1 s old, from a cache in this process.
            Table<String, Long> cached = accounts.cached(Duration.ofSeconds(1));
            long zoe = cached.get("zoe").orElseThrow();
            System.out.println("zoe: " + zoe);

            // Ranges split by themselves when they are large or busy; this asks for a border.
            ranges.split(accounts, "m");
            for (RangeStatus range : ranges.status()) {
                System.out.printf(
                        "range %d from \"%s\": host %d leads%n", range.range(), range.start(), range.leader());
            }
        }
    }
}
