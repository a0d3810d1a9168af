package dev.multipaxos.examples.kv.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.examples.kv.Kv;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the demo, which is the first program that many users try. */
@Timeout(300)
@Tag("extended")
class DemoIT {
    private final StringWriter output = new StringWriter();

    @Test
    void a_killed_leader_is_replaced_while_clients_write() {
        Path text = Path.of("src").toAbsolutePath();
        Path directory = Path.of("target", "kv-it").toAbsolutePath();
        PrintWriter out = new PrintWriter(output, true);
        String[] words = {"demo", "--writes", "2000", "--clients", "2", "--outstanding", "8"};
        int code = Kv.commandLine(out, out)
                .execute(Stream.concat(
                                Stream.of(words), Stream.of("--file", text.toString(), "--dir", directory.toString()))
                        .toArray(String[]::new));
        assertThat(code).as(output.toString()).isEqualTo(Kv.OK);
        assertThat(output.toString())
                .containsPattern("Watch them in a browser: http://127.0.0.1:[0-9]+/")
                .contains("Started server 4 with an empty directory, to replace server")
                .containsPattern("replaced +server [123] by 4 in .* waiting .*, catching up .*, proposed .*, settling ")
                .containsPattern("server 4 +revision")
                .contains("every acknowledged write is on all three, none twice");
        assertThat(Files.exists(Path.of(dataOf(output.toString()))))
                .as("the data is deleted")
                .isFalse();
    }

    private static String dataOf(String output) {
        String before = "their data is in ";
        int begin = output.indexOf(before) + before.length();
        return output.substring(begin, output.indexOf(System.lineSeparator(), begin));
    }
}
