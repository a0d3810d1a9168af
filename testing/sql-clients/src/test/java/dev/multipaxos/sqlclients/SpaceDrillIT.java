package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.util.Directories;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs {@link SpaceDrillMain} against three member processes. All four have heaps of 256 MiB. {@code bin/drill space}
 * sets {@code drill.mib}, the size of the database, and {@code drill.rowBytes}.
 */
@Tag("extended")
class SpaceDrillIT {
    private static final int MEBIBYTES = Integer.getInteger("drill.mib", 4);
    private static final int ROW_BYTES = Integer.getInteger("drill.rowBytes", 250);

    @Test
    @Timeout(value = 3, unit = TimeUnit.HOURS) // Each wait has its own limit.
    void the_files_and_a_backup_shrink_after_half_of_the_rows_are_deleted() throws Exception {
        Path directory = Deployment.newDirectory("space");
        // The optimizing compiler pays off only in a long run.
        List<String> options = List.of("-Xmx256m", "-XX:TieredStopAtLevel=" + (MEBIBYTES > 64 ? 4 : 1));
        MemberProcesses members = new MemberProcesses(directory, options.toArray(String[]::new));
        try {
            members.awaitLeader();
            String addresses = members.url().substring(members.url().indexOf("//") + 2);
            JavaProcess client = new JavaProcess(
                    directory.resolve("client.log"),
                    options,
                    SpaceDrillMain.class,
                    List.of(directory.toString(), addresses, Integer.toString(MEBIBYTES), Integer.toString(ROW_BYTES)));
            try {
                client.process().forEachLine(System.out::println);
                assertThat(client.process().awaitExit())
                        .as("the exit code; see %s", client.log)
                        .isZero();
            } finally {
                client.kill();
            }
        } finally {
            members.all().forEach(JavaProcess::kill);
        }
        for (Path entry : Directories.list(directory)) {
            if (!entry.toString().endsWith(".log")) {
                Directories.delete(entry);
            }
        }
    }
}
