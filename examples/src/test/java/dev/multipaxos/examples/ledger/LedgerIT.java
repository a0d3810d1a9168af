package dev.multipaxos.examples.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(900)
class LedgerIT {

    @Test
    void balances_stay_correct_while_ranges_split_and_a_host_and_a_client_are_killed(@TempDir Path directory) {
        StringWriter output = new StringWriter();
        PrintWriter out = new PrintWriter(output, true);
        int code = Ledger.commandLine(out, out).execute("--seconds", "1", "--dir", directory.toString());
        assertThat(code).as(output.toString()).isZero();
        assertThat(output.toString())
                .containsSubsequence(
                        "Watch the ranges at http://127.0.0.1:",
                        "has split automatically",
                        "kill -9 client-1",
                        "kill -9 host-",
                        "restarts",
                        "no held keys or pending decisions remain",
                        "the total read by a transaction: 1,000,000",
                        "each is there once",
                        "OK");
        assertThat(directory).isEmptyDirectory();
        assertThat(ProcessHandle.current().children())
                .noneMatch(child -> child.info().commandLine().orElse("").contains("examples.ledger"));
    }
}
