package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
@Isolated // The test changes a system property.
class TraceHashTest {

    @ParameterizedTest
    @CsvSource({"'nodes=3,faults=none', 2000", "'nodes=3,faults=none,groups=1', 11000"})
    void the_hash_of_members_that_compare_their_replicas_does_not_depend_on_the_class_path(
            String config, long events, @TempDir Path classes) throws IOException {
        long seed = LongStream.iterate(-1, each -> each - 2)
                .filter(each -> Swarm.intervalMillis(each) > 0)
                .findFirst()
                .orElseThrow();
        Supplier<Result> run = () -> new Simulation(seed, SimulationConfig.parse(config))
                .freezing(null)
                .run(events);
        Result first = run.get();

        Files.writeString(classes.resolve("Other.class"), "other");
        String classPath = System.getProperty("java.class.path");
        System.setProperty("java.class.path", classPath + File.pathSeparator + classes);
        try {
            assertThat(run.get()).isEqualTo(first);
        } finally {
            System.setProperty("java.class.path", classPath);
        }
    }
}
