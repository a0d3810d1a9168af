package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Lists and changes the members of a running three-node cluster. */
@Timeout(120)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class MembersCommandTest {

    private static final String LONG = "60";

    @TempDir
    private static Path directory;

    private static Cluster cluster;

    @BeforeAll
    static void start() {
        cluster = new Cluster(3).overTcp().onFiles(directory).startAll();
        cluster.node(1).propose(1L, Duration.ofSeconds(60)).join(); // Waits for a leader.
    }

    @AfterAll
    static void end() {
        cluster.close();
    }

    private static CommandOutput members(String... more) {
        String[] all = new String[more.length + 5];
        System.arraycopy(more, 0, all, 1, more.length);
        all[0] = "members";
        all[more.length + 1] = "--at";
        all[more.length + 2] = cluster.address(1);
        all[more.length + 3] = "--timeout";
        all[more.length + 4] = LONG;
        return paxos(all);
    }

    @Test
    void any_member_lists_the_ids_and_addresses_of_all_members() {
        CommandOutput result = members();
        assertThat(result.code()).as(result.err()).isZero();
        for (int id = 1; id <= 3; id++) {
            assertThat(result.out()).contains(id + "  " + cluster.address(id));
        }
        assertThat(members("--json").out())
                .startsWith("{\"members\":[{\"id\":1,\"address\":\"" + cluster.address(1) + "\"},")
                .endsWith(",\"settled\":true}\n");
    }

    @Test
    void the_at_option_accepts_a_pasted_member_list_with_a_dead_member() {
        String dead = Ports.freeAddresses(1).get(0);
        CommandOutput result =
                paxos("members", "--at", " 9=" + dead + " , 2=" + cluster.address(2) + " ", "--timeout", LONG);
        assertThat(result.code()).as(result.err()).isZero();
        assertThat(result.out()).contains("2  " + cluster.address(2));
    }

    @Test
    void the_addresses_can_come_from_a_settings_file() throws IOException {
        Path file = directory.resolve("my settings.txt");
        Files.writeString(file, "\uFEFF# ours\r\n At = " + cluster.address(3) + " \r\ntimeout: 1m\r\n");
        CommandOutput result = paxos("members", "--config", file.toString());
        assertThat(result.code()).as(result.err()).isZero();
        assertThat(result.out()).contains("3  " + cluster.address(3));
    }

    @Test
    void the_list_of_unreachable_members_states_why_each_is_unreachable() {
        List<String> dead = Ports.freeAddresses(2);
        CommandOutput result = paxos("members", "--at", String.join(",", dead), "--timeout", "300ms");
        assertThat(result.code()).isEqualTo(3);
        assertThat(result.out()).isEmpty();
        assertThat(result.err())
                .startsWith("paxos: no member responded within 300 ms:")
                .contains("  " + dead.get(0) + ": ", "  " + dead.get(1) + ": ", "--at");
    }

    @Test
    void an_impossible_change_is_rejected_and_the_error_explains_why() {
        CommandOutput result = members("remove", "9");
        assertThat(result.code()).isEqualTo(1);
        assertThat(result.err()).contains("node 9 is not a member");
        assertThat(members("replace", "3", "3").code()).isEqualTo(2);
        assertThat(members("add", "4", "--quorums", "3").code()).isEqualTo(2);
    }

    /** Runs last, because the other tests need the original three members. */
    @Test
    @Order(Integer.MAX_VALUE)
    void a_member_is_replaced() {
        cluster.join(4, cluster.address(1), cluster.address(2), cluster.address(3));
        CommandOutput result = members("replace", "3", "4", "--json", "--again", "77");
        assertThat(result.code()).as(result.err()).isZero();
        assertThat(result.out().strip()).isEqualTo("{\"change\":77,\"members\":[1,2,4]}");
        assertThat(members("replace", "3", "4", "--again", "77").out())
                .as("a retry of the completed change succeeds")
                .contains("the members are 1, 2, 4");
    }
}
