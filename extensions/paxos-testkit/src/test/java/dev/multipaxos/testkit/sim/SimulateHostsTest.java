package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the command {@code simulate} with hosts. */
class SimulateHostsTest {

    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);

    private String output() {
        return printed.toString(StandardCharsets.UTF_8);
    }

    @Test
    @Tag("slow")
    void setting_a_number_of_groups_makes_the_command_simulate_hosts() {
        String[] arguments = {"--config", "groups=2,faults=KILL", "--first", "1", "--seeds", "1", "--events", "500"};

        assertThat(Simulate.run(arguments, out, out)).isZero();
        assertThat(output()).contains("1 seeds", "no violation", "MOVE_GROUP").doesNotContain("TWIN");
    }

    @Test
    void a_fault_that_needs_hosts_cannot_be_forced_on_standalone_nodes() {
        assertThat(Simulate.run(new String[] {"--config", "force=RETIRE_HOST"}, out, out))
                .isEqualTo(2);
        assertThat(output()).contains("needs hosts");
    }

    @Test
    void a_failure_on_hosts_is_shrunk_to_one_group_and_reported(@TempDir Path reports) throws IOException {
        String[] arguments = {
            "--config", "nodes=3,groups=4,faults=none", "--first", "1", "--events", "2000", "--out", reports.toString()
        };

        int status = Simulate.run(arguments, out, out, of -> new Simulation(of.seed(), of.config(), new Throwing()));

        assertThat(status).isEqualTo(1);
        assertThat(output())
                .containsPattern("shrunk, in \\d+ runs: seed=1 config=\\S*groups=1\\b.*apply must not throw");
        assertThat(Files.readString(reports.resolve("seed-1.md"))).contains("apply must not throw", "HostSwarm");
        assertThat(Files.readString(reports.resolve("seed-1.svg"))).contains("<svg");
    }

    /** A workload whose state machine throws for every command. */
    private static final class Throwing implements GroupWorkload<Long, Long> {
        @Override
        public GroupType<?, Long, Long> type() {
            return GroupType.of("throwing", name -> new Machine(), Codec.int64(), Codec.int64());
        }

        @Override
        public Long command(SplittableRandom random) {
            return 1L;
        }
    }

    private static final class Machine implements StateMachine<Long, Long> {
        @Override
        public Long apply(Context at, Long command) {
            throw new IllegalStateException("a planted failure");
        }

        @Override
        public Snapshot snapshot() {
            return target -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }
}
