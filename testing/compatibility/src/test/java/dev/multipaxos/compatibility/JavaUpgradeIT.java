package dev.multipaxos.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the changelog's two rollouts from the last version for Java 17: first the JDK changes, and then the library.
 * Unlike in {@link UpgradeIT}, the earlier version has its own dependencies, so the second rollout also replaces Netty,
 * RocksDB, SQLite and Jackson. {@code bin/drill upgrade} builds that version, and runs this test.
 */
@EnabledIfSystemProperty(named = "release.target", matches = ".+", disabledReason = "bin/drill upgrade runs this test")
class JavaUpgradeIT {

    @Test
    @Timeout(value = 1200, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void every_service_moves_to_java_25_and_then_to_this_version_member_by_member_under_load(
            @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path place) throws IOException, SQLException {
        Path target = Path.of(System.getProperty("release.target"));
        Path programs = target.resolve("test-classes");
        List<Path> classPath = Stream.concat(
                        Stream.of(programs),
                        Stream.of(Files.readString(target.resolve("classpath")).split(File.pathSeparator))
                                .map(Path::of))
                .toList();
        Version onJava17 = new Version("release", classPath, Path.of(System.getProperty("release.jdk")), List.of());
        Version onJava25 = new Version("release", classPath, Version.THIS_JDK, List.of());
        Version today = Version.today(programs);

        MixedCluster cluster = new MixedCluster(place);
        try {
            cluster.bootstrap(3, onJava17, List.of(ServiceKind.values()));
            cluster.startClient("then", 2, onJava17);
            cluster.awaitMore();
            JdbcChecks jdbc = new JdbcChecks(cluster.addresses(ServiceKind.SQL));
            jdbc.createTrigger();

            rollOut(cluster, onJava25);
            cluster.startClient("now", 1, today);
            cluster.replace(1, today);
            cluster.snapshot(1); // A rollback must read the files that the new RocksDB and SQLite have written.
            cluster.replace(1, onJava25);
            rollOut(cluster, today);

            cluster.stopClientsAndVerify();
            jdbc.assertTriggerCountedEachStep();
        } finally {
            cluster.killAll();
        }
    }

    /** Member 1 restarts from its snapshots, and the others from their journals alone. */
    private static void rollOut(MixedCluster cluster, Version version) {
        cluster.awaitCaughtUp(1);
        cluster.snapshot(1);
        for (int id = 1; id <= 3; id++) {
            cluster.awaitCaughtUp(id % 3 + 1);
            String ids = cluster.member(id).ask("assigned ids");
            cluster.replace(id, version);
            assertThat(cluster.member(id).ask("assigned ids")).isEqualTo(ids);
        }
    }
}
