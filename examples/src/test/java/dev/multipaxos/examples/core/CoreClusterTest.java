package dev.multipaxos.examples.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.multipaxos.fixtures.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CoreClusterTest {
    private final CoreCluster cluster = new CoreCluster();

    @Test
    void the_program_prints_what_the_guide_shows() throws IOException {
        String output = Launcher.java(CoreCluster.class)
                .options(Launcher.SHORT_RUN)
                .run()
                .assertCode(0);
        List<String> lines =
                output.lines().filter(line -> line.startsWith("node ")).toList();

        assertThat(lines).hasSize(2).last().asString().endsWith("has caught up: [a, b, c, d]");
        assertThat(Files.readString(Path.of("..", "docs", "guide", "core.md"))).contains(lines);
    }

    @Test
    void chosen_commands_survive_a_crash_of_all_nodes() {
        cluster.propose("a");
        int leader = cluster.propose("b");
        Stream.of(1, 2, 3).forEach(cluster::crash);

        List<CoreNode> others = Stream.of(1, 2, 3)
                .filter(id -> id != leader)
                .map(cluster::start)
                .toList();
        cluster.propose("c");

        assertThat(others).allSatisfy(node -> assertThat(node.commands()).containsExactly("a", "b", "c"));
    }

    @Test
    void a_restarted_node_fetches_slots_that_have_left_the_memory_of_the_others() {
        List<String> commands =
                IntStream.range(0, 2_500).mapToObj(number -> "c" + number).toList();
        cluster.crash(3);
        commands.forEach(cluster::propose);

        CoreNode restarted = cluster.start(3);
        cluster.run(200);

        assertThat(restarted.commands()).isEqualTo(commands);
    }

    @Test
    void a_minority_elects_no_leader() {
        cluster.crash(1);
        cluster.crash(2);

        assertThatIllegalStateException().isThrownBy(() -> cluster.propose("a"));
    }
}
