package dev.multipaxos.rocksdb;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.rocksdb.Machine.Kind;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * The base of the tests that execute the remedies that error messages and the manual recommend. Each test provokes a
 * fault on a {@link GrownCluster}, checks the advice, follows it, and checks that the members are ready and have all
 * the data. The fault usually hits machine 1, because it is the only initial member. All subclasses share the clusters.
 */
@Timeout(600)
@Tag("extended")
@ResourceLock("grown clusters")
abstract class RemedyTestBase {
    private static final Map<Kind, GrownCluster> CLUSTERS = new EnumMap<>(Kind.class);
    private static final Map<Kind, Path> DIRECTORIES = new EnumMap<>(Kind.class);

    /** JUnit closes the values in the root context's store after the last test class. */
    @RegisterExtension
    static final BeforeAllCallback CLEANUP =
            context -> context.getRoot().getStore(Namespace.GLOBAL).getOrComputeIfAbsent(RemedyTestBase.class, key ->
                    (AutoCloseable) RemedyTestBase::deleteClusters);

    /** {@return a cluster whose machines are stopped} */
    static GrownCluster grown(Kind kind) throws IOException {
        GrownCluster cluster = CLUSTERS.get(kind);
        if (cluster == null) {
            Path directory = Files.createTempDirectory("grown-");
            DIRECTORIES.put(kind, directory);
            cluster = new GrownCluster(kind, directory);
            CLUSTERS.put(kind, cluster);
        }
        cluster.reset();
        return cluster;
    }

    /** {@return the number that the first group of a pattern finds in a message} */
    static long suggested(String message, String pattern) {
        assertThat(message).containsPattern(pattern);
        return Long.parseLong(Pattern.compile(pattern)
                .matcher(message)
                .results()
                .findFirst()
                .orElseThrow()
                .group(1));
    }

    /** Raises a host's {@code snapshotEveryBytes}, and checks that the same load then causes no snapshot. */
    static void raiseSnapshotInterval(GrownCluster cluster, Machine host, Machine writer) {
        writeUntilSnapshot(writer, host);

        host.stop();
        host.retention = host.retention.withSnapshotEveryBytes(1L << 30);
        cluster.start(host.id);
        GrownCluster.eventually(() -> assertThat(host.health().isReady()).isTrue());
        List<String> old = snapshotFiles(host);
        writeUntilSnapshot(writer, writer);
        writeUntilSnapshot(writer, writer);
        assertThat(snapshotFiles(host)).isSubsetOf(old);
    }

    private static void writeUntilSnapshot(Machine writer, Machine host) {
        List<String> old = snapshotFiles(host);
        GrownCluster.eventually(() -> {
            GrownCluster.pad(writer);
            assertThat(snapshotFiles(host)).anyMatch(name -> !old.contains(name));
        });
    }

    private static List<String> snapshotFiles(Machine host) {
        return Stream.of(requireNonNull(host.data.toFile().list()))
                .filter(name -> name.endsWith(".snap"))
                .toList();
    }

    @AfterEach
    void stop() {
        CLUSTERS.values().forEach(GrownCluster::stopAll);
    }

    private static void deleteClusters() throws IOException {
        CLUSTERS.clear();
        for (Path directory : DIRECTORIES.values()) {
            Directories.delete(directory);
        }
    }
}
