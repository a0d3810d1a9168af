package dev.multipaxos.tools;

import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupType;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands against real hosts. */
class HostCommandsTest {
    private static final GroupType<Counter, Long, Long> COUNTER =
            GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());

    /** A group name that contains the Unicode right-to-left override character, which must not reach a terminal. */
    private static final String NAME = "a \"b\" \u00e9" + Character.toString(0x202e) + "c";

    private static final String QUOTED = "\"a \\\"b\\\" \u00e9\\u202ec\"";

    private final Path directory;
    private final Path keys;
    private final List<String> addresses = Ports.freeAddresses(4);
    private final List<PaxosHost> hosts = new ArrayList<>();

    HostCommandsTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        this.keys = Files.writeString(directory.resolve("keys"), "old " + "1".repeat(64) + "\n");
    }

    @AfterEach
    void close() {
        hosts.forEach(PaxosHost::close);
    }

    private PaxosHost.Builder builder(int id) {
        return PaxosHost.builder()
                .storage(FileStorage.at(directory.resolve("host-" + id), StorageKeys.file(keys))
                        .withSegmentBytes(128 << 10))
                .transport(NettyTransport.tcp())
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                .types(COUNTER);
    }

    private void startHosts() {
        Membership members = Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1), "3=" + addresses.get(2));
        for (int id = 1; id <= 3; id++) {
            hosts.add(builder(id).member(id, members).start());
        }
        await(() -> hosts.stream().allMatch(host -> host.status().catalogLeader() != 0));
    }

    private void create(String name) {
        hosts.get(0)
                .create(COUNTER, name)
                .thenCompose(group -> group.propose(1L))
                .join();
    }

    private CommandOutput run(String... words) {
        return paxos(Stream.concat(Stream.of(words), Stream.of("--at", addresses.get(0), "--timeout", "60"))
                .toArray(String[]::new));
    }

    private String succeed(String... words) {
        CommandOutput result = run(words);
        assertThat(result.code()).as(result.out() + result.err()).isZero();
        return result.out();
    }

    /** Repeats a command until it exits with code 0, because the hosts may need time to catch up. */
    private String eventually(String... words) {
        return eventually(out -> true, words);
    }

    /**
     * Repeats a command until it exits with code 0 and its output meets the condition. The exit code alone may not be
     * enough, because a command can succeed while no leader is known.
     */
    private String eventually(Predicate<String> condition, String... words) {
        String[] out = new String[1];
        await(() -> {
            CommandOutput result = run(words);
            out[0] = result.out();
            return result.code() == 0 && condition.test(result.out());
        });
        return out[0];
    }

    private void assertFails(int code, String message, String... words) {
        CommandOutput result = run(words);
        assertThat(result.out() + result.err()).contains(message);
        assertThat(result.code()).isEqualTo(code);
    }

    /** Waits until every host's status shows that the host has applied the commands of a group. */
    private void awaitOnAllHosts(String name) {
        for (PaxosHost host : hosts) {
            await(() -> host.groups().stream().anyMatch(group -> group.name().equals(name) && group.chosenUpTo() > 0));
            host.group(COUNTER, name)
                    .read(Consistency.LINEARIZABLE, counter -> true)
                    .join();
        }
    }

    private int leaderOf(String name) {
        return hosts.get(0).groups().stream()
                .filter(group -> group.name().equals(name))
                .mapToInt(GroupStatus::leader)
                .sum();
    }

    @Test
    @Tag("slow")
    void status_snapshot_and_key_rotation_cover_the_hosts_and_their_groups() throws IOException {
        startHosts();
        create(NAME);
        create("7");
        hosts.get(0).create(COUNTER, "unused").join();
        awaitOnAllHosts("unused");
        awaitOnAllHosts(NAME);
        awaitOnAllHosts("7");

        assertThat(eventually(out -> out.contains(", tolerates 1 more failure"), "status"))
                .startsWith("Cluster \"")
                .containsPattern("\nHOST +ADDRESS +STATE +CATALOG +LEADER +SLOT +LAG +GROUPS +LEADING\n")
                .containsPattern("\n1 +" + addresses.get(0) + " +ready +(leader|follower) +[123] +\\d+ +\\d+ +3 ");
        assertThat(eventually("status", "--json"))
                .contains("\"groups\":3", "\"whole\":true", "\"groupsWithProblems\":[]");
        assertThat(eventually("status", "--groups").lines().dropWhile(line -> !line.startsWith("GROUP ")))
                .hasSize(4)
                .anyMatch(line -> line.startsWith(QUOTED + "  counter  [1, 2, 3]  "));
        assertThat(eventually(out -> out.contains(": healthy"), "status", "--group", NAME))
                .startsWith("Group " + QUOTED + ": healthy, tolerates 1 more failure\n")
                .contains("leader", "follower", addresses.get(2));
        assertThat(eventually("status", "--group", "7", "--json"))
                .startsWith("{\"group\":\"7\",\"members\":[{\"id\":1,");
        assertThat(succeed("members").lines()).hasSize(3);

        // Rotate the keys before taking snapshots. A host keeps its journal for a while after an operator's snapshot,
        // which would delay the rotation.
        Files.writeString(keys, "new " + "2".repeat(64) + "\n", StandardOpenOption.APPEND);
        assertThat(succeed("rotate-keys", "2")).contains("the journal and snapshot files are encrypted with key 'new'");

        assertThat(succeed("snapshot", "2", "--group", NAME))
                .startsWith("host 2 has a snapshot of group " + QUOTED + " up to slot");
        assertThat(succeed("snapshot", "2", "--group", "unused"))
                .startsWith("host 2 has a snapshot of group \"unused\" up to slot");
        assertThat(succeed("snapshot").lines())
                .hasSize(3)
                .allMatch(line -> line.endsWith("has snapshots of the catalog and of 3 groups"));

        assertFails(1, "there is no group named \"bo\\u000ab\"", "status", "--group", "bo\nb");
        assertFails(2, "is not a group", "status", "--group", "x".repeat(256));
        assertFails(2, "omit --group", "safe-to-stop", "--group", "7");
        assertFails(2, "members retire", "members", "remove", "3");
        assertFails(2, "only the catalog changes", "members", "add", "4", "--group", "7");

        assertThat(eventually("safe-to-stop")).startsWith("safe to stop one more of the members [1, 2, 3]");
        assertFails(1, "NOT SAFE", "safe-to-stop", "1,2");
        hosts.get(0).create(COUNTER, "single", 1).join();
        await(() -> run("safe-to-stop").out().contains("would lose their majority"));
        // The next command makes the state machine throw. Let host 1 lead, because another leader could stop at that
        // command before host 1 learns that the command is chosen.
        eventually("transfer", "1", "--group", "7");

        hosts.get(0)
                .group(COUNTER, "7")
                .propose(-1L)
                .handle((sum, failure) -> 0)
                .join();
        await(() -> run("status").out().contains("stopped on host 1"));
        assertFails(1, "\"7\"    counter  [1, 2, 3]", "status");
        await(() -> run("status").out().contains("\": partly unavailable\n"));
        assertFails(1, "java.lang.IllegalArgumentException (details in the member's log)", "status");
        assertThat(run("status").out()).doesNotContain("cannot be decremented");
        assertFails(1, "no snapshot of \"7\": a failure has stopped the group on host 1", "snapshot", "1");
        hosts.get(2).close();
        assertFails(1, "host 3 does not respond", "status", "--groups");
    }

    @Test
    @Tag("extended")
    void an_operator_can_transfer_leadership_move_replicas_and_retire_a_host() {
        startHosts();
        IntStream.range(0, 6).forEach(i -> create("g" + i));
        hosts.get(0).group(COUNTER, "g0").prefer(1).join();
        hosts.get(0).group(COUNTER, "g1").prefer(1).join();
        hosts.get(0).group(COUNTER, "g2").prefer(3).join();
        await(() -> leaderOf("g0") == 1 && leaderOf("g1") == 1 && leaderOf("g2") == 3);

        // Host 1 is the preferred leader of g0 and g1. An operator transfers g0 to host 2, and host 2 must remain its
        // leader. For g1, the preference changes to host 2 and back, and the leadership follows.
        assertThat(eventually("transfer", "2", "--group", "g0")).contains("host 2 is the leader of group \"g0\"");
        assertThat(eventually("transfer", "--from", "3")).contains("host 3 leads no group");
        hosts.get(0).group(COUNTER, "g1").prefer(2).join();
        await(() -> leaderOf("g1") == 2);
        hosts.get(0).group(COUNTER, "g1").prefer(1).join();
        await(() -> leaderOf("g1") == 1);
        assertThat(leaderOf("g0")).isEqualTo(2);
        assertThat(hosts.get(2).status().leading()).isZero();
        succeed("transfer", "--from", "3", "--for", "0");
        await(() -> leaderOf("g2") == 3);
        assertFails(1, "host 9 has no replica of group \"g0\"", "transfer", "9", "--group", "g0");

        assertFails(2, "specify --group", "members", "move", "1", "2");
        assertFails(1, "there is no host 9", "members", "retire", "9");
        assertFails(1, "the hosts are [1, 2, 3]", "members", "move", "1", "9", "--group", "g3");
        // A rebuild is refused while another host seems to be unreachable.
        assertThat(eventually("members", "move", "2", "2", "--group", "g3")).startsWith("done");
        assertThat(eventually("status", "--group", "g3"))
                .contains("\n2     " + addresses.get(1))
                .doesNotContain("10002");
        assertFails(1, "must be between 1 and", "members", "replicas", "1000", "--group", "g4");
        eventually("members", "replicas", "2", "--group", "g4");
        // The removed replica may have been the leader. Until the next one is known, the list ends with a warning.
        assertThat(eventually(out -> out.contains("leads") && !out.contains("not settled"), "members", "--group", "g4")
                        .lines())
                .hasSize(2);
        assertThat(succeed("members", "cancel", "--group", "g4")).contains("nothing was cancelled");
        succeed("members", "spread");

        hosts.add(builder(4)
                .join(new Member(4, addresses.get(3)), addresses.get(0))
                .start());
        await(() -> hosts.get(0).status().hosts().contains(4)
                && hosts.get(0).status().inTouch().contains(4));
        hosts.get(2).close();
        assertThat(eventually("members", "retire", "3")).startsWith("done: host 3 is retired");
        assertThat(eventually("status", "--groups")).contains("  [1, 2, 4]").doesNotContain("3]");
    }

    @Test
    @Tag("slow")
    void a_group_is_created_on_named_hosts_and_moved_to_others() {
        startHosts();
        succeed("members", "create", "3", "1", "--group", "a", "--type", "counter");
        assertThat(succeed("members", "create", "2", "--group", "a", "--type", "counter"))
                .contains("is on hosts [1, 3], where it existed before");
        assertThat(eventually("status", "--groups")).contains("placed on [1, 3]");
        assertFails(1, "it has the placed groups [\"a\"]", "members", "retire", "3");

        assertThat(succeed("members", "place", "2,1", "--group", "a")).contains("is placed on hosts [1, 2]");
        assertThat(hosts.get(2).group(COUNTER, "a").hosts().join()).containsExactly(1, 2);
        assertThat(eventually("status", "--groups", "--json")).containsPattern("\"placed\" ?: ?true");
        assertFails(2, "specify --group", "members", "place", "1");
        assertFails(2, "[1, 1]", "members", "place", "1", "1", "--group", "a");
        assertFails(1, "nobody", "members", "place", "1", "--group", "nobody");
    }

    @Test
    void options_for_hosts_are_rejected_for_nodes() {
        try (Cluster nodes = new Cluster(1).overTcp().startAll()) {
            for (String line :
                    List.of("status --group alice", "status --groups", "transfer --from 1", "members retire 1")) {
                CommandOutput result = paxos((line + " --timeout 60 --at " + nodes.address(1)).split(" ", -1));
                assertThat(result.err()).as(line).contains("standalone nodes");
                assertThat(result.code()).isEqualTo(CommandFailed.USAGE);
            }
        }
    }
}
