package dev.multipaxos.examples.ledger;

import dev.multipaxos.Codec;
import dev.multipaxos.ranges.RangeStatus;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.Table;
import java.time.Duration;

/** Writes two accounts on the three {@link HelloRanges} servers, and reads them with each kind of read. */
public final class HelloRangesClient {

    private HelloRangesClient() {}

    public static void main(String[] args) {
        try (Ranges ranges = Ranges.connect("127.0.0.1:7201", "127.0.0.1:7202")) {
            Table<String, Long> accounts = ranges.table("accounts", Codec.utf8(), Codec.int64());
            accounts.put("alice", 100L);
            accounts.put("zoe", 100L);

            // Both writes commit or neither does. The function is retried if it conflicts with another transaction.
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

            // Read one key. The result reflects all previously acknowledged writes.
            long alice = accounts.get("alice").orElseThrow();
            System.out.println("alice: " + alice);

            // Read one snapshot of all ranges, without blocking writers.
            long total = ranges.view(
                    view -> view.scan(accounts).mapToLong(Table.Entry::value).sum());
            System.out.println("total: " + total);

            // Read a snapshot that is up to 5 s old from the nearest replicas. It may lack the writes above.
            long count = ranges.view(
                    Duration.ofSeconds(5), view -> view.scan(accounts).count());
            System.out.println("accounts a moment ago: " + count);

            // Read a value that is up to 1 s old from a cache in this process.
            Table<String, Long> cached = accounts.cached(Duration.ofSeconds(1));
            long zoe = cached.get("zoe").orElseThrow();
            System.out.println("zoe: " + zoe);

            // Ranges split automatically when they are large or busy. This requests a split at a given key.
            ranges.split(accounts, "m");
            for (RangeStatus range : ranges.status()) {
                System.out.printf(
                        "range %d from \"%s\": host %d leads%n", range.range(), range.start(), range.leader());
            }
        }
    }
}
