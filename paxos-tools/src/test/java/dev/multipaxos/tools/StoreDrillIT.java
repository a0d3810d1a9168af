package dev.multipaxos.tools;

import static org.junit.jupiter.api.Assertions.assertAll;

import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rehearses a disaster of hosts whose data is in stores, with real processes and the packaged {@code paxos} command.
 * The same steps run for groups in RocksDB and for ranges on disk:
 *
 * <ol>
 *   <li>One host takes rows and trims its journal. The cluster grows to three hosts, and takes more rows.
 *   <li>A backup runs under steady writes. It outlasts the hosts' timers and their journals.
 *   <li>Two hosts are lost, and the survivor is killed.
 *   <li>One new cluster is recovered from the survivor, and another is restored from the backup. Every row of both is
 *       compared with a {@link RowModel}.
 * </ol>
 *
 * <p>{@code bin/drill stores} runs this test with 4 GiB. See {@link DrillSize} for the properties that set the size.
 * {@code -Ddrill.kinds=ranges} runs only one kind.
 */
@Tag("extended")
class StoreDrillIT {

    @Test
    void a_slow_backup_stays_small_and_every_row_is_recovered_and_restored(
            @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        DrillSize size = DrillSize.CHOSEN;
        // A small run mostly waits for its backups, so the kinds overlap. In a large run they would disturb each other.
        ExecutorService threads = Executors.newFixedThreadPool(size.isLarge() ? 1 : 2);
        List<Future<Map<String, String>>> runs = new ArrayList<>();
        List<String> kinds =
                List.of(System.getProperty("drill.kinds", "groups,ranges").split(",", -1));
        for (String kind : kinds) {
            runs.add(threads.submit(
                    () -> run(DrillTable.Kind.valueOf(kind.toUpperCase(Locale.ROOT)), size, directory.resolve(kind))));
        }
        threads.shutdown();
        assertAll("the data and logs are in " + directory, runs.stream().map(run -> run::get));

        List<Map<String, String>> columns = new ArrayList<>();
        for (Future<Map<String, String>> run : runs) {
            columns.add(run.get());
        }
        printLine("", kinds.stream());
        for (String name : columns.get(0).keySet()) {
            printLine(name, columns.stream().map(column -> column.get(name)));
        }
    }

    private static Map<String, String> run(DrillTable.Kind kind, DrillSize size, Path directory) throws Exception {
        try {
            return new StoreDrill(kind, size, Files.createDirectory(directory)).run();
        } catch (Exception | AssertionError e) {
            printEndsOfLogs(directory);
            throw e;
        }
    }

    private static void printEndsOfLogs(Path directory) throws IOException {
        for (Path file : Directories.list(directory)) {
            if (file.toString().endsWith(".log")) {
                List<String> lines = Files.readAllLines(file);
                System.out.println("== " + file);
                lines.subList(Math.max(0, lines.size() - 10), lines.size()).forEach(System.out::println);
            }
        }
    }

    private static void printLine(String name, Stream<String> cells) {
        System.out.printf("%-32s%s%n", name, cells.map("%12s"::formatted).collect(Collectors.joining()));
    }
}
