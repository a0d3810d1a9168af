package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Launcher;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plants a bug in the leader, and checks that the history test reports the lost commit. The bug is not among those of
 * {@code paxos-verification}, because that module would then have to wait for this one in every build.
 */
class LostCommitPlantTest {
    private static final String SOURCE = "src/main/java/dev/multipaxos/sql/leader/Transaction.java";
    private static final String ORIGINAL = "return number() == step.write.getTransaction()";

    /** An old copy of a transaction takes any step for its next one, whatever the step's term and number. */
    private static final String PLANTED = "return completedSteps == step.write.getStep() || number() < 0";

    @Test
    @Tag("extended")
    void the_history_test_catches_an_old_copy_that_confirms_a_commit(@TempDir Path directory) throws IOException {
        String source = Files.readString(Path.of(System.getProperty("basedir"), SOURCE));
        assertThat(source).containsOnlyOnce(ORIGINAL);
        Path mutant = Files.writeString(directory.resolve("Transaction.java"), source.replace(ORIGINAL, PLANTED));
        String classPath = System.getProperty("java.class.path");
        String[] options = {"-proc:none", "-cp", classPath, "-d", directory.toString(), mutant.toString()};
        assertThat(ToolProvider.findFirst("javac").orElseThrow().run(System.out, System.err, options))
                .isZero();

        Launcher.Result history = Launcher.java(LostCommitPlantTest.class)
                .options(Launcher.SHORT_RUN)
                .classPath(directory + File.pathSeparator + classPath)
                .arguments(directory.resolve("cluster").toString())
                .run();

        assertThat(history.assertCode(1)).contains("whether the journal has transaction");
    }

    @SuppressWarnings("JUnitMethodInvoked") // The test must run in a JVM that has the planted bug.
    public static void main(String[] arguments) throws SQLException {
        new DifferentialTest()
                .transactions_are_strictly_serializable_if_the_leadership_leaves_and_returns_at_once(
                        Path.of(arguments[0]));
    }
}
