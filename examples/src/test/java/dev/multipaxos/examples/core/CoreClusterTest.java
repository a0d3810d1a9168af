package dev.multipaxos.examples.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Quorums;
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
    void a_cluster_runs_with_the_parameters_of_the_guide() {
        Configuration members = Configuration.majority(1, 2, 3);
        Parameters parameters = new Parameters(
                64, // alpha: slots in flight
                128, // ring: slots in memory, at least 2 * alpha
                10, // heartbeatTicks
                100, // electionTicks
                1, // jitterSeed
                256 << 10, // chunkBytes
                8 << 20, // inFlightBytesMax
                16 << 20); // retainedBytesMax
        CoreCluster custom = new CoreCluster(members, parameters);

        custom.propose("a");

        assertThat(custom.running())
                .hasSize(3)
                .allSatisfy(node -> assertThat(node.commands()).containsExactly("a"));
    }

    @Test
    void two_of_five_members_choose_a_value_with_flexible_quorums() {
        Configuration members = new Configuration(new Quorums(5, 4, 2), 1, 2, 3, 4, 5);
        CoreCluster flexible = new CoreCluster(members, Parameters.DEFAULT);
        int leader = flexible.propose("a");
        members.nodes().stream().filter(id -> id != leader).limit(3).forEach(flexible::crash);

        flexible.propose("b");

        assertThat(flexible.running())
                .hasSize(2)
                .allSatisfy(node -> assertThat(node.commands()).containsExactly("a", "b"));
    }

    @Test
    void values_are_discarded_only_when_every_member_holds_them() {
        cluster.crash(3);
        cluster.propose("a");
        cluster.propose("b");
        cluster.run(100);
        assertThat(cluster.running()).extracting(CoreNode::keptValues).containsExactly(2, 2);

        CoreNode restarted = cluster.start(3);
        cluster.run(100);

        assertThat(restarted.commands()).containsExactly("a", "b");
        assertThat(cluster.running()).extracting(CoreNode::keptValues).containsExactly(0, 0, 0);
    }

    @Test
    void a_minority_elects_no_leader() {
        cluster.crash(1);
        cluster.crash(2);

        assertThatIllegalStateException().isThrownBy(() -> cluster.propose("a"));
    }
}
