package dev.multipaxos.examples.bank;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("extended")
class BankIT {

    @Test
    void no_money_is_lost_when_the_leader_is_killed(@TempDir Path directory) {
        StringWriter output = new StringWriter();
        PrintWriter out = new PrintWriter(output, true);
        int code =
                Bank.commandLine(out, out).execute("--seconds", "9", "--clients", "4", "--dir", directory.toString());
        assertThat(code).as(output.toString()).isZero();
        assertThat(output.toString())
                .containsPattern("killed the leader, member [123]")
                .containsPattern("all members hold the same data: total 1000000 digest [0-9a-f]{8}");
    }
}
