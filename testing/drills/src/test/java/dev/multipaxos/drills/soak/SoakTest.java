package dev.multipaxos.drills.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.examples.kv.Kv;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

class SoakTest {
    @Test
    void a_duration_that_is_out_of_range_is_reported() {
        StringWriter output = new StringWriter();
        PrintWriter out = new PrintWriter(output, true);

        assertThat(Soak.commandLine(out, out).execute("soak", "--seconds", "0")).isEqualTo(Kv.USAGE);
        assertThat(output.toString()).startsWith("kv: --seconds 0");
    }
}
