package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.StateMachine.Context;
import dev.multipaxos.testkit.guide.Accounts.Deposit;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** Tests the digest example of {@code docs/guide/differing-copies.md}. */
class AccountsTest {

    private record At(long slot, Instant logTime) implements Context {}

    private static Context at(int turn) {
        return new At(turn + 1, Instant.ofEpochSecond(1_700_000_000L + 10L * turn));
    }

    @Test
    void changing_one_balance_of_a_restored_state_changes_exactly_one_digest() throws IOException {
        Accounts accounts = new Accounts();
        for (int account = 0; account < 100; account++) {
            accounts.apply(at(0), new Deposit(account, 7L * account));
        }
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        accounts.snapshot().writeTo(written);
        for (int account = 0; account < 100; account++) {
            Accounts copy = new Accounts();
            copy.restore(new ByteArrayInputStream(written.toByteArray()));
            copy.part(account).computeIfPresent(account, (number, balance) -> balance ^ 1L << 40);
            int others = 0;
            for (int turn = 0; turn < Accounts.PARTS; turn++) {
                others += copy.digest(at(turn)).equals(accounts.digest(at(turn))) ? 0 : 1;
            }
            assertThat(others).as("account %d", account).isEqualTo(1);
        }
    }
}
