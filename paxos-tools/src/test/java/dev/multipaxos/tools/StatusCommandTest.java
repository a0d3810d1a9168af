package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Cluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the status, safe-to-stop, transfer and snapshot commands against three running members. */
@Timeout(120)
class StatusCommandTest {

    @TempDir
    private Path directory;

    private Cluster cluster;

    @BeforeEach
    void start() {
        cluster = new Cluster(3).overTcp().onFiles(directory).startAll();
        cluster.node(1).propose(1L, Duration.ofSeconds(60)).join(); // Waits for a leader.
    }

    @AfterEach
    void end() {
        cluster.close();
    }

    private CommandOutput ask(String... words) {
        return paxos(Stream.concat(Stream.of(words), Stream.of("--at", cluster.address(1), "--timeout", "60"))
                .toArray(String[]::new));
    }

    private int leader() {
        return cluster.node(1)
                .propose(1L)
                .thenApply(sum -> cluster.node(1).status().leader())
                .join();
    }

    @Test
    @Tag("slow")
    void one_of_three_members_is_safe_to_stop_and_a_second_is_not() {
        CommandOutput result = ask("safe-to-stop");
        while (result.code() == 1) { // Retries until all members have caught up.
            result = ask("safe-to-stop");
        }
        assertThat(result.out()).startsWith("safe to stop one more of the members [1, 2, 3]");
        assertThat(ask("safe-to-stop", "1,2").code()).isEqualTo(1);
        assertThat(ask("safe-to-stop", "9").err()).contains("node 9 is not a member");

        cluster.node(3).close();
        result = ask("safe-to-stop", "2");
        assertThat(result.code()).isEqualTo(1);
        assertThat(result.out()).contains("NOT SAFE", "2 must not be stopped", "3 is unavailable");
        assertThat(ask("safe-to-stop", "--json").out()).startsWith("{\"safe\":false,\"unsafe\":[{\"id\":1,");
    }

    @Test
    @Tag("slow")
    void a_membership_command_without_a_quorum_gives_up_after_the_timeout() {
        cluster.node(2).close();
        cluster.node(3).close();
        CommandOutput result =
                paxos("members", "remove", "3", "--at", cluster.address(1), "--timeout", "2", "--within", "1h");
        assertThat(result.code()).isEqualTo(3);
        assertThat(result.err()).contains("no leader was found", "--again");
    }

    @Test
    void transfer_snapshot_and_status_work_against_running_members() {
        int leader = leader();
        int other = leader % 3 + 1;
        CommandOutput result = ask("transfer", String.valueOf(other));
        while (result.code() == 1) { // A transfer may time out on a busy machine.
            result = ask("transfer", String.valueOf(other));
        }
        assertThat(result).isEqualTo(new CommandOutput(0, "member " + other + " is the leader\n", ""));

        Cluster.await(() -> cluster.nodes.values().stream()
                .allMatch(node -> node.status().log().executedSlot() > 0));
        CommandOutput taken = ask("snapshot", "2,3", "--json");
        assertThat(taken.code()).as(taken.err()).isZero();
        assertThat(taken.out().lines()).hasSize(2).first().asString().startsWith("{\"member\":2,\"slot\":");
        assertThat(cluster.node(2).status().snapshot().slot()).isPositive();

        assertThat(ask("snapshot", "9").err()).contains("node 9 is not a member; the members are [1, 2, 3]");
        assertThat(ask("transfer", "9").code()).isEqualTo(1);

        cluster.node(3).close();
        result = ask("status");
        assertThat(result.code()).isEqualTo(1);
        assertThat(result.out().lines())
                .anySatisfy(line -> assertThat(line).matches("1   " + cluster.address(1) + " .* [1-9][0-9]* .*"))
                .anySatisfy(line -> assertThat(line).startsWith("member 3: does not respond: "));
        assertThat(ask("status", "--json").out())
                .contains("{\"id\":1,\"address\":\"" + cluster.address(1) + "\",\"answers\":true,\"role\":")
                .contains("\"address\":\"" + cluster.address(3) + "\",\"answers\":false,\"trouble\":");
    }
}
