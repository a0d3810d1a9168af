package dev.multipaxos.tools;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatus.Role;
import dev.multipaxos.NodeStatusBuilder;
import dev.multipaxos.tools.ClusterStatusProbe.Result;
import dev.multipaxos.transport.netty.MemberList;
import java.io.IOException;
import java.io.StringWriter;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests how the responses of the members are combined into a cluster status. */
class ClusterStatusProbeTest {

    private static NodeStatusBuilder follower(int node, Integer... connected) {
        return NodeStatus.builder()
                .node(node)
                .role(Role.FOLLOWER)
                .leader(1)
                .chosenUpTo(90)
                .knownUpTo(95)
                .executedSlot(90)
                .snapshotSlot(40)
                .snapshotTime(Instant.EPOCH)
                .connected(List.of(connected));
    }

    private static ClusterStatusProbe of(Result one, Result two) {
        MemberList list = new MemberList(Set.of(1, 2), Map.of(1, "db1:7001", 2, "db2:7001"), 1, true);
        return new ClusterStatusProbe(list, new TreeMap<>(Map.of(1, one, 2, two)));
    }

    private static ClusterStatusProbe of(NodeStatusBuilder one, NodeStatusBuilder two) {
        return of(new Result("db1:7001", one.build(), ""), new Result("db2:7001", two.build(), ""));
    }

    @Test
    void a_cluster_is_healthy_when_each_member_is_ready_and_reaches_all_others() {
        assertThat(of(follower(1, 2), follower(2, 1)).isHealthy()).isTrue();
        assertThat(of(follower(1, 2), follower(2)).isHealthy())
                .as("node 2 does not reach node 1")
                .isFalse();
        assertThat(of(follower(1, 2), follower(2, 1).rebuilding(true)).isHealthy())
                .isFalse();
        assertThat(of(follower(1, 2), follower(2, 1).leader(0)).isHealthy()).isFalse();
        assertThat(of(new Result("db1:7001", follower(1, 2).build(), ""), new Result("db2:7001", null, "no"))
                        .isHealthy())
                .isFalse();
    }

    @Test
    void the_json_status_keeps_its_field_names() throws IOException {
        ClusterStatusProbe clusterStatusProbe =
                of(new Result("db1:7001", follower(1, 2).build(), ""), new Result("db2:7001", null, "it \"sleeps\""));
        StringWriter out = new StringWriter();
        try (JsonGenerator json = new JsonFactory().createGenerator(out)) {
            StatusCommand.write(json, null, id -> id, clusterStatusProbe);
        }
        String expected = """
                {"members":[\
                {"id":1,"address":"db1:7001","answers":true,"role":"follower","leader":1,"ready":true,"problems":[],\
                "executedSlot":90,"knownUpToSlot":95,"rebuilding":false,\
                "snapshotSlot":40,"snapshotTime":"1970-01-01T00:00:00Z",\
                "disk":"PLENTY","diskUsableBytes":9223372036854775807,\
                "pendingCalls":0,"memoryBytes":0,"connected":[2],\
                "lagMillis":0,"peers":[],"slowdowns":[],"version":0},\
                {"id":2,"address":"db2:7001","answers":false,"trouble":"it \\"sleeps\\""}],\
                "leader":1,"settled":true,"whole":false}""";
        assertThat(out).hasToString(expected);
    }

    @Test
    void rebuilding_nodes_count_as_members_unless_a_member_with_its_data_responds() {
        NodeStatusBuilder lost = NodeStatus.builder().members(List.of(1), true).rebuilding(true);
        List<NonMembers.Node> others = List.of(
                new NonMembers.Node("c:1", lost.node(3).build()),
                new NonMembers.Node("d:1", NodeStatus.builder().node(4).build()));
        Result down = new Result("a:1", null, "the request timed out");

        ClusterStatusProbe found =
                of(down, new Result("b:1", lost.node(2).build(), "")).withRebuilding(() -> others);
        assertThat(found.results()).containsOnlyKeys(1, 2, 3);
        assertThat(found.isHealthy()).isFalse();

        Result intact = new Result("b:1", NodeStatus.builder().node(2).build(), "");
        assertThat(of(down, intact).withRebuilding(() -> others).results()).containsOnlyKeys(1, 2);
    }
}
