package peerbench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportTest {
    @Test
    void a_system_that_was_measured_in_two_versions_is_listed_with_the_parts_of_each(@TempDir Path directory)
            throws IOException {
        for (String part : List.of("remote", "embedded", "start", "minute", "failures", "ranges", "links", "fleet")) {
            Files.writeString(directory.resolve(part + ".txt"), "variant=etcd version=3.5\nvariant=paxos version=1\n");
        }
        Files.writeString(directory.resolve("remote.txt"), "variant=jraft version=1.3\n");
        Files.writeString(directory.resolve("start.txt"), "variant=jraft@embedded version=1.4\n");
        Files.writeString(directory.resolve("failures.txt"), "variant=jraft version=1.4\n");

        assertEquals(
                List.of("- `etcd` 3.5", "- `jraft` 1.3 in `remote`; 1.4 in `start`, `failures`"),
                Report.versions(new Published(directory)).stream()
                        .filter(line -> line.startsWith("- "))
                        .toList());
    }
}
