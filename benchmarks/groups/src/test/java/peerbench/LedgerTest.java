package peerbench;

import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class LedgerTest {
    @Test
    void onlyCommandsInDoubtMayBeThereOrNot() {
        Ledger ledger = new Ledger(2);
        ledger.add(new long[] {2, 3}, new long[] {0, 1});
        ledger.add(new long[] {3, 4}, new long[] {0, 0});

        ledger.check(new long[] {5, 7});
        ledger.check(new long[] {5, 8});
        for (long[] wrong : new long[][] {{4, 8}, {6, 7}, {5, 6}, {5, 9}}) {
            assertThrows(IllegalStateException.class, () -> ledger.check(wrong));
        }
    }
}
