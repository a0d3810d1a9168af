package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.GrownCluster.eventually;
import static dev.multipaxos.rocksdb.Machine.Kind.NODE_WITH_STORE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.SystemTools;
import dev.multipaxos.rocksdb.Machine.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Executes the remedies for a process that lacks permissions, file descriptors, memory or files of its own. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs setpriv and prlimit")
class ProcessRemediesTest extends RemedyTestBase {
    private static final String RAISE = "Raise the limit (ulimit -n), and restart this member";

    /** A mode stands for the access that a process has to the files of another owner. */
    @ParameterizedTest
    @EnumSource(names = {"NODE_WITH_STORE", "HOST"})
    void permissions_are_corrected_and_the_limit_of_open_files_is_raised(Kind kind) throws IOException {
        SystemTools.assumeSucceeds("prlimit", "--version");
        List<String> launcher = SystemTools.obeyingPermissions();
        GrownCluster cluster = grown(kind);
        cluster.start(2, 3);
        cluster.assertWhole(2, 3);
        try (MachineProcess process = new MachineProcess(cluster, launcher, Map.of())) {
            Machine first = cluster.machine(1);
            for (Path directory : List.of(first.data, first.store)) {
                for (String mode : List.of("---------", "r-x------", "r--------")) {
                    assertRefused(process, kind, directory, "", mode);
                }
            }
            for (String part : List.of("IDENTITY", "MANIFEST", "journal-")) {
                assertRefused(process, kind, first.data, part, "---------");
            }
            for (String part : List.of("CURRENT", "MANIFEST-", ".sst")) {
                assertRefused(process, kind, first.store, part, "---------");
            }
            assertServes(cluster, process.start(kind));

            process.limitOpenFiles(3);
            eventually(() -> {
                GrownCluster.pad(cluster.machine(2));
                assertThat(process.condition()).contains(RAISE);
            });
            assertThat(process.start(kind)).contains(RAISE);
            cluster.trimJournals();

            process.limitOpenFiles(1_000);
            assertServes(cluster, process.start(kind));
        }
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    /** Checks a start while the paths whose names contain a text have a mode, and then corrects their modes. */
    private static void assertRefused(MachineProcess process, Kind kind, Path directory, String part, String mode)
            throws IOException {
        TreeMap<Path, Set<PosixFilePermission>> original = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.toList()) {
                if (String.valueOf(path.getFileName()).contains(part)) {
                    original.put(path, Files.getPosixFilePermissions(path));
                }
            }
        }
        try {
            for (Path path : original.descendingKeySet()) {
                Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
            }
            assertThat(process.start(kind))
                    .contains(directory.toString())
                    .containsOnlyOnce("Correct the owner and permissions of its files")
                    .doesNotContain("away", "corrupt");
            process.stop();
        } finally {
            for (var entry : original.entrySet()) {
                Files.setPosixFilePermissions(entry.getKey(), entry.getValue());
            }
        }
    }

    @Test
    void a_process_gets_a_larger_heap_a_library_directory_an_intact_jar_and_a_larger_stack() throws IOException {
        GrownCluster cluster = grown(NODE_WITH_STORE);
        cluster.start(2, 3);
        String missing = "-Djava.io.tmpdir=" + cluster.path("missing");
        try (MachineProcess process = new MachineProcess(cluster, Map.of(), missing)) {
            assertThat(process.start(NODE_WITH_STORE, 256 << 20)).contains("start Java with a larger heap (-Xmx)");
            assertThat(process.start(NODE_WITH_STORE)).contains("set the environment variable ROCKSDB_SHAREDLIB_DIR");
        }

        Map<String, String> environment =
                Map.of("ROCKSDB_SHAREDLIB_DIR", cluster.path("").toString());
        try (MachineProcess process = new MachineProcess(cluster, environment, missing, "-Xmx512m")) {
            assertServes(cluster, process.start(NODE_WITH_STORE, 256 << 20));

            for (Machine machine : cluster.running()) { // No snapshot is then due that would cover the next command.
                machine.node().snapshot().join();
            }
            process.replaceJar();
            cluster.machine(2).node().propose("recurse").join();
            eventually(() -> assertThat(process.condition())
                    .contains("NoClassDefFoundError", "restart the member from a complete jar"));
        }

        String deep = "-D" + Recursion.DEPTH + "=200000";
        try (MachineProcess process = new MachineProcess(cluster, environment, deep)) {
            assertThat(process.start(NODE_WITH_STORE))
                    .contains("StackOverflowError", "larger heap or stack (-Xmx, -Xss)");
        }
        try (MachineProcess process = new MachineProcess(cluster, environment, deep, "-Xss64m")) {
            assertServes(cluster, process.start(NODE_WITH_STORE));
        }
    }

    private static void assertServes(GrownCluster cluster, String data) {
        assertThat(data).isEqualTo(GrownCluster.data(cluster.machine(2)));
        cluster.assertWhole(2, 3);
    }
}
