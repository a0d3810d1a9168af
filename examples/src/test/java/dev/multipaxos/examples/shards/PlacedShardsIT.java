package dev.multipaxos.examples.shards;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Launcher;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlacedShardsIT {
    @Test
    void a_shard_moves_with_all_its_rows_and_keeps_them_across_a_restart(@TempDir Path directory) {
        long first = run(directory);
        assertThat(first).isGreaterThanOrEqualTo(200);
        assertThat(run(directory)).isGreaterThanOrEqualTo(first + 200);
    }

    private static long run(Path directory) {
        try (ChildProcess example = Launcher.java(PlacedShards.class)
                .options(Launcher.SHORT_RUN)
                .options("--enable-native-access=ALL-UNNAMED")
                .directory(directory)
                .timeout(Duration.ofSeconds(90))
                .start()) {
            String written = example.awaitOutput("north has (\\d+) rows on hosts \\[3, 4, 5]")
                    .group(1);
            assertThat(example.awaitOutput("host 5 has (\\d+) rows").group(1)).isEqualTo(written);
            return Long.parseLong(written);
        }
    }
}
