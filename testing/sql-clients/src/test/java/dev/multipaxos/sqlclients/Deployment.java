package dev.multipaxos.sqlclients;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.context.support.GenericApplicationContext;

/** A cluster of three members, and the way in which an application connects to it. */
interface Deployment {

    /** Configures the data source of an application. */
    void connect(GenericApplicationContext application);

    /** {@return a data source without a pool} The settings have the form {@code key=value&key=value}. */
    DataSource dataSource(String settings);

    /** Waits until all members run and follow one leader. */
    void awaitHealthy();

    /**
     * Deposes the leader. Call {@link #awaitHealthy} first. This method may return before the next leader is elected.
     */
    void deposeLeader();

    /** {@return the deployments that all tests share} They run until the JVM exits. */
    static List<Deployment> all() {
        return List.of(ProcessCluster.SHARED, EmbeddedCluster.SHARED);
    }

    /** {@return a new directory for the data and logs of a cluster} {@code mvn clean} deletes the directory. */
    static Path newDirectory(String prefix) {
        Path clusters = Path.of(System.getProperty("basedir", "."), "target", "clusters");
        try {
            return Files.createTempDirectory(Files.createDirectories(clusters), prefix);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
