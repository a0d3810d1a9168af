package dev.multipaxos.examples.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.multipaxos.Codec;
import dev.multipaxos.StateMachine;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.testkit.sim.Place;
import dev.multipaxos.testkit.sim.Simulation;
import dev.multipaxos.testkit.sim.SimulationConfig;
import dev.multipaxos.testkit.sim.Workload;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("scaled")
class MetadataTest {

    /** Random requests. RocksDB is configured to start a background compaction after every two flushes. */
    record Requests() implements Workload<String, String> {
        @Override
        public StateMachine<String, String> stateMachine(Place place) {
            return new Metadata(RocksStore.at(place.directory())
                    .withFamilyOptions((family, options) -> options.setLevel0FileNumCompactionTrigger(2)));
        }

        @Override
        public StateMachine<String, String> stateMachine() {
            throw new UnsupportedOperationException("this state machine needs a Place");
        }

        @Override
        public Codec<String> commands() {
            return Codec.utf8();
        }

        @Override
        public Codec<String> answers() {
            return Codec.utf8();
        }

        @Override
        public String command(SplittableRandom random) {
            String verb =
                    List.of("create", "create", "update", "rename", "delete").get(random.nextInt(5));
            return verb + " /" + random.nextInt(20) + (verb.equals("delete") ? "" : " /" + random.nextInt(20));
        }

        @Override
        public String query(SplittableRandom random) {
            return List.of("get /", "list /", "count /").get(random.nextInt(3)) + random.nextInt(3);
        }
    }

    static LongStream seeds() {
        long first = Long.getLong("metadata.first", 1);
        return LongStream.range(
                first, first + Long.getLong("metadata.seeds", Boolean.getBoolean("test.quick") ? 1 : 2));
    }

    @ParameterizedTest
    @Tag("extended")
    @MethodSource("seeds")
    void nodes_survive_the_simulated_faults(long seed) {
        assertThatCode(() -> new Simulation(seed, SimulationConfig.DEFAULT, new Requests()).run(2_000))
                .doesNotThrowAnyException();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("extended")
    void hosted_groups_survive_the_simulated_faults(long seed) {
        assertThatCode(() -> new Simulation(seed, SimulationConfig.DEFAULT.withGroups(2, 2), new Requests()).run(2_000))
                .doesNotThrowAnyException();
    }

    @Test
    void a_rename_onto_an_existing_path_changes_nothing(@TempDir Path directory) {
        String server = Ports.freeAddresses(1).get(0);
        try (var node = MetadataService.serve(directory, List.of(server), server)) {
            assertThat(node.propose("create /a size=1", Duration.ofMinutes(1)).join())
                    .isEqualTo("ok");
            assertThat(node.propose("create /b size=2").join()).isEqualTo("ok");
            assertThat(node.propose("rename /a").join()).startsWith("error: expected");

            assertThat(MetadataService.send(server, "rename", "/a", "/b")).isEqualTo("error: the path exists");
            assertThat(MetadataService.send(server, "rename", "/a", "/c")).isEqualTo("ok");

            assertThat(MetadataService.send(server, "list", "/")).isEqualTo("/b\n/c");
            assertThat(MetadataService.send(server, "get", "/c")).isEqualTo("= size=1");
        }
    }
}
