package dev.multipaxos.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.HostStatus;
import dev.multipaxos.HostStatus.ReplicaSet;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatus.Role;
import dev.multipaxos.NodeStatusBuilder;
import dev.multipaxos.SecurityStatus;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.ClusterSurvey.Entry;
import dev.multipaxos.runtime.status.Verdict;
import dev.multipaxos.runtime.status.Verdict.Condition;
import dev.multipaxos.spi.DiskSpace;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Checks that the exit code of {@code paxos status} agrees with the verdict that it prints. */
class HealthyExitCodeTest {
    private static final List<Integer> MEMBERS = List.of(1, 2, 3);

    private static NodeStatusBuilder member(int id) {
        return NodeStatus.builder()
                .node(id)
                .role(id == 1 ? Role.LEADER : Role.FOLLOWER)
                .leader(1)
                .executedSlot(20_000)
                .members(MEMBERS, true)
                .quorums(2, 2)
                .connected(MEMBERS.stream().filter(other -> other != id).toList());
    }

    private static ClusterSurvey survey(UnaryOperator<NodeStatusBuilder> third) {
        List<Entry> entries = MEMBERS.stream()
                .map(id -> (id == 3 ? third.apply(member(id)) : member(id)).build())
                .map(status -> new Entry(status.node(), "", "db" + status.node() + ":7001", false, status, ""))
                .toList();
        return new ClusterSurvey(entries, 1, true);
    }

    private static HostStatus host(NodeStatus catalog, int unavailable) {
        return new HostStatus(
                catalog.node(),
                MEMBERS,
                catalog.peers().connected(),
                catalog.leader(),
                10,
                0,
                0,
                0,
                0,
                0,
                0,
                Duration.ZERO,
                List.of(),
                0,
                DiskSpace.PLENTY,
                true,
                null,
                SecurityStatus.NONE,
                catalog,
                HostStatus.Backlog.NONE,
                List.of(),
                List.of(new ReplicaSet(MEMBERS, 10, unavailable, 0)),
                List.of());
    }

    /** Surveys hosts whose statuses are healthy, except for replicas on host 3. */
    private static HostSurvey hosts(ClusterSurvey earlier, int unavailable) {
        Map<Integer, CompletableFuture<HostStatus>> statuses = MEMBERS.stream()
                .collect(Collectors.toMap(
                        id -> id,
                        id -> CompletableFuture.completedFuture(host(member(id).build(), id == 3 ? unavailable : 0))));
        return HostSurvey.of(earlier, statuses);
    }

    private static Condition condition(HostSurvey hosts) {
        return Verdict.ofHosts(hosts.statuses().values()).condition();
    }

    @Test
    void a_lagging_member_is_a_failure_although_it_serves() {
        assertThat(Surveys.isHealthy(survey(third -> third.executedSlot(19_000))))
                .isTrue();

        ClusterSurvey lagging = survey(third -> third.executedSlot(1));
        assertThat(Verdict.ofNodes(Surveys.statuses(lagging)).condition()).isEqualTo(Condition.DEGRADED);
        assertThat(Surveys.isHealthy(lagging)).isFalse();
    }

    @Test
    void a_replica_that_is_not_up_to_date_is_a_failure_before_its_host_warns() {
        HostSurvey hosts = hosts(survey(third -> third), 1);

        assertThat(condition(hosts)).isEqualTo(Condition.DEGRADED);
        assertThat(hosts.isHealthy()).isFalse();
    }

    @Test
    void hosts_that_recover_between_two_requests_are_judged_by_the_second() {
        HostSurvey hosts = hosts(survey(third -> third.leader(0).connected(List.of(1))), 0);

        assertThat(condition(hosts)).isEqualTo(Condition.HEALTHY);
        assertThat(hosts.isHealthy()).isTrue();
    }
}
