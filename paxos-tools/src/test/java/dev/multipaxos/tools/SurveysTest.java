package dev.multipaxos.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatus.Role;
import dev.multipaxos.NodeStatusBuilder;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.ClusterSurvey.Entry;
import java.io.IOException;
import java.io.StringWriter;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/** Tests how the responses of the members are combined into a cluster status. */
class SurveysTest {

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

    private static Entry responding(int id, NodeStatusBuilder status) {
        return new Entry(id, "db" + id + ":7000", "db" + id + ":7001", false, status.build(), "");
    }

    private static Entry silent(int id, String failure) {
        return new Entry(id, "db" + id + ":7000", "db" + id + ":7001", false, null, failure);
    }

    private static ClusterSurvey of(Entry one, Entry two) {
        return new ClusterSurvey(List.of(one, two), 1, true);
    }

    private static boolean isHealthy(NodeStatusBuilder one, NodeStatusBuilder two) {
        return Surveys.isHealthy(of(responding(1, one), responding(2, two)));
    }

    @Test
    void a_cluster_is_healthy_when_each_member_is_ready_and_reaches_all_others() {
        assertThat(isHealthy(follower(1, 2), follower(2, 1))).isTrue();
        assertThat(isHealthy(follower(1, 2), follower(2)))
                .as("node 2 does not reach node 1")
                .isFalse();
        assertThat(isHealthy(follower(1, 2), follower(2, 1).rebuilding(true))).isFalse();
        assertThat(isHealthy(follower(1, 2), follower(2, 1).divergence("differs", true)))
                .isFalse();
        assertThat(isHealthy(follower(1, 2), follower(2, 1).leader(0))).isFalse();
        assertThat(Surveys.isHealthy(of(responding(1, follower(1, 2)), silent(2, "no"))))
                .isFalse();
    }

    @Test
    void the_json_status_keeps_its_field_names() throws IOException {
        ClusterSurvey survey = of(responding(1, follower(1, 2)), silent(2, "it \"sleeps\""));
        StringWriter out = new StringWriter();
        try (JsonGenerator json = new JsonFactory().createGenerator(ObjectWriteContext.empty(), out)) {
            StatusCommand.write(json, null, id -> id, survey);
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
        Entry down = silent(1, "the request timed out");

        ClusterSurvey found = Surveys.withRebuilding(of(down, responding(2, lost.node(2))), () -> others);
        assertThat(Surveys.ids(found)).containsExactly(1, 2, 3);
        assertThat(Surveys.isHealthy(found)).isFalse();

        Entry intact = responding(2, NodeStatus.builder().node(2));
        assertThat(Surveys.ids(Surveys.withRebuilding(of(down, intact), () -> others)))
                .containsExactly(1, 2);
    }
}
