package dev.multipaxos.drills.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(900)
@Tag("extended")
class LedgerIT {

    @Test
    void balances_stay_correct_while_ranges_split_and_a_host_and_a_client_are_killed(@TempDir Path directory) {
        assertThat(run(directory, "--seconds=1", "--rate=100"))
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
    }

    @Test
    void data_on_disk_survives_a_kill_of_all_hosts_and_is_restored_onto_one_host(@TempDir Path directory) {
        assertThat(run(directory, "--size=1MiB", "--rate=40"))
                .containsSubsequence(
                        "kill -9 of all hosts",
                        "intact after the restart",
                        "each is there once",
                        "intact after the restore",
                        "the restored total: 1,000,000",
                        "peak RSS of a host",
                        "OK");
    }

    private static String run(Path directory, String mode, String rate) {
        StringWriter output = new StringWriter();
        PrintWriter out = new PrintWriter(output, true);
        int code = Ledger.commandLine(out, out).execute(mode, rate, "--dir", directory.toString());
        assertThat(code).as(output.toString()).isZero();
        assertThat(directory).isEmptyDirectory();
        assertThat(ProcessHandle.current().children())
                .noneMatch(child -> child.info().commandLine().orElse("").contains("drills.ledger"));
        return output.toString();
    }
}
