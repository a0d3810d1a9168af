package peerbench;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TransfersTest {
    @TempDir
    Path folder;

    @Test
    void a_transfer_succeeds_only_if_the_balance_is_sufficient() throws Exception {
        try (Bank bank = new SqliteBank(folder, false)) {
            bank.open(3, 100, 1);

            assertEquals(new Bank.Outcome(true, 0), bank.transfer(0, 2, 1, 70));
            assertEquals(new Bank.Outcome(false, 0), bank.transfer(0, 2, 0, 31));
            assertEquals(new Bank.Outcome(true, 0), bank.transfer(0, 1, 0, 170));

            assertArrayEquals(new long[] {270, 0, 30}, bank.balances().get(0));
        }
    }

    @Test
    void balances_match_the_acknowledged_transfers_of_many_clients() throws Exception {
        try (Bank bank = new SqliteBank(folder, false)) {
            bank.open(5, 100, 8);
            Transfers transfers = new Transfers(bank, 5, 100);

            transfers.run(8, 0, 0);
            transfers.check();
            transfers.run(2, 0, 0);
            transfers.check();
        }
    }

    @Test
    void a_node_that_lost_money_is_reported() throws Exception {
        Transfers transfers = new Transfers(new LeakingBank(2), 2, 100);
        transfers.check();

        transfers.run(1, 0, 0);

        IOException complaint = assertThrows(IOException.class, transfers::check);
        assertTrue(complaint.getMessage().startsWith("node 1 has "), complaint.getMessage());
    }

    @Test
    void every_transfer_of_the_hot_workload_uses_account_0() throws Exception {
        LeakingBank bank = new LeakingBank(50);
        Transfers transfers = new Transfers(bank, 50, 100);

        for (int run = 0; run < 50; run++) { // Each run makes at least one transfer.
            transfers.run(Workload.HOT, 1, 0, 0);
        }

        assertTrue(bank.pairs.stream().anyMatch(pair -> pair.get(0) == 0), "account 0 never paid");
        assertTrue(bank.pairs.stream().anyMatch(pair -> pair.get(1) == 0), "account 0 was never paid");
        assertTrue(bank.pairs.stream().allMatch(pair -> pair.contains(0)), bank.pairs.toString());
    }

    /** A broken bank that debits the sender but never credits the receiver. */
    private static final class LeakingBank implements Bank {
        final Set<List<Integer>> pairs = new HashSet<>();
        private final long[] balances;

        LeakingBank(int accounts) {
            balances = new long[accounts];
            Arrays.fill(balances, 100);
        }

        @Override
        public void open(int accounts, long balance, int clients) {}

        @Override
        public Outcome transfer(int client, int from, int to, long amount) {
            pairs.add(List.of(from, to));
            balances[from] -= amount;
            return new Outcome(true, 0);
        }

        @Override
        public List<long[]> balances() {
            return List.of(balances);
        }

        @Override
        public String version() {
            return "1";
        }

        @Override
        public void close() {}
    }
}
