package dev.multipaxos.runtime.host.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.CursorStatus;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupStatus.State;
import dev.multipaxos.HostStatus;
import dev.multipaxos.HostStatus.AffectedGroups;
import dev.multipaxos.HostStatus.ReplicaSet;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.runtime.state.divergence.Disagreement;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests how host 1 judges the health of its groups. It reaches hosts 2, 3 and 4, but not host 5. */
class GroupSurveyTest {

    /** Describes a group that has been idle for a day. */
    private static final class Group {
        String name = "a";
        GroupEntry entry = new GroupEntry(
                1,
                "t",
                "a",
                List.of(1, 2, 3),
                List.of(new Placement(1, 1, false), new Placement(2, 1, false), new Placement(3, 1, false)),
                0,
                false);
        State state = State.RESTING;
        long leaderless;
        long executing;
        long behind;
        long lag;
        long age = 86_400;
        long move = 86_400;
        boolean isRecovered = true;
        boolean awaitsData;
        List<CursorStatus> cursors = List.of();
        String lostData = "";
        boolean isCopyingLog;
        String commitObstacle = "";
        Disagreement disagreement = Disagreement.NONE;
    }

    private static HostStatus survey(int count, Consumer<Group> change) {
        GroupSurvey survey = new GroupSurvey(NodeStatus.builder()
                .leader(1)
                .members(List.of(1, 2, 3, 4, 5), true)
                .connected(List.of(2, 3, 4))
                .build());
        for (int i = 0; i < count; i++) {
            Group one = new Group();
            one.name = "g" + i;
            change.accept(one);
            int leader = one.leaderless > 0 || one.state == State.OPENING ? 0 : 2;
            GroupStatus status = new GroupStatus(
                    one.name,
                    "t",
                    one.state,
                    one.entry.hosts(),
                    one.entry.isMoving(),
                    leader,
                    Duration.ofSeconds(one.leaderless),
                    7,
                    one.behind,
                    0,
                    Duration.ofSeconds(one.executing),
                    null,
                    one.entry.hosts().size(),
                    one.entry.hosts().size(),
                    1);
            survey.add(new GroupSample(
                    status,
                    one.entry,
                    one.lag,
                    one.age,
                    one.move,
                    one.isRecovered,
                    one.awaitsData,
                    one.lostData,
                    one.isCopyingLog,
                    one.cursors,
                    one.commitObstacle,
                    one.disagreement));
        }
        return survey.status(2, 0, List.of());
    }

    private static List<Reason> reasons(Consumer<Group> change) {
        return survey(1, change).affected().stream().map(AffectedGroups::reason).toList();
    }

    @Test
    void a_host_is_not_ready_if_no_group_can_commit_or_all_lag_or_rebuild() {
        List<Consumer<Group>> faults =
                List.of(one -> one.commitObstacle = "no quorum", one -> one.lag = 10, one -> one.lostData = "a store");
        for (Consumer<Group> fault : faults) {
            assertThat(survey(12, fault).health().has(Reason.NO_GROUP_SERVES)).isTrue();
        }
        assertThat(survey(12, one -> one.leaderless = 1).health().isReady())
                .as("during an election")
                .isTrue();
    }

    @Test
    void a_host_stays_ready_if_one_group_lags_and_the_others_are_only_briefly_behind() {
        assertThat(survey(4, one -> one.lag = one.name.equals("g0") ? 10 : 3)
                        .health()
                        .isReady())
                .isTrue();
    }

    @Test
    void a_group_that_cannot_commit_is_not_said_to_have_no_leader() {
        Consumer<Group> blocked = one -> one.commitObstacle = "the leader hangs";

        assertThat(survey(1, blocked).health().toString())
                .contains("1 group is unable to commit")
                .doesNotContain("recover");
        assertThat(reasons(blocked.andThen(one -> one.executing = 9))).containsExactly(Reason.GROUPS_HANGING);
    }

    @Test
    void an_outvoted_replica_causes_a_warning_and_is_not_counted() {
        HostStatus status = survey(1, one -> one.disagreement = new Disagreement("differs", List.of(2, 3), true));

        assertThat(status.health().has(Reason.REPLICAS_DIFFER)).isTrue();
        assertThat(status.health().isReady()).isTrue();
        assertThat(status.replicaSets().get(0).unavailable()).isOne();
    }

    @Test
    void cursors_of_many_groups_give_one_warning_and_a_bounded_list() {
        AtomicInteger groups = new AtomicInteger();
        HostStatus status = survey(100, one -> {
            int group = groups.incrementAndGet();
            one.cursors = List.of(
                    new CursorStatus("mail", group, group, 100, false),
                    new CursorStatus("own-" + group, 0, 0, 100, false));
        });
        assertThat(status.catalog().log().cursors())
                .hasSize(64)
                .contains(new CursorStatus("mail", 100, 100, 100, false));
        assertThat(status.affected()).singleElement().satisfies(some -> {
            assertThat(some.reason()).isEqualTo(Reason.CURSOR_LAGGING);
            assertThat(some.count()).isEqualTo(26);
        });
        assertThat(status.health().isReady()).isTrue();
        assertThat(status.health().toString()).containsOnlyOnce("cursor \"mail\" is 100 slots behind");
        assertThat(status.withoutGroupNames().toString()).doesNotContain("mail");
    }

    @Test
    void a_replica_that_is_rebuilding_counts_as_unavailable_before_it_shows_any_lag() {
        assertThat(survey(1, one -> one.lostData = "").replicaSets()).allMatch(set -> set.unavailable() == 0);
        assertThat(survey(1, one -> one.lostData = "its store").replicaSets())
                .singleElement()
                .matches(set -> set.unavailable() == 1);
        assertThat(reasons(one -> one.lostData = "its store")).containsExactly(Reason.GROUPS_REBUILDING);
        assertThat(reasons(one -> one.isCopyingLog = true)).containsExactly(Reason.GROUPS_REBUILDING);
    }

    @Test
    void idle_groups_and_brief_troubles_are_healthy() {
        HostStatus idle = survey(20_000, group -> {});
        assertThat(idle.affected()).isEmpty();
        assertThat(idle.replicaSets()).containsExactly(new ReplicaSet(List.of(1, 2, 3), 20_000, 0, 0));

        Consumer<Group> brief = group -> {
            group.leaderless = 4;
            group.executing = 4;
            group.lag = 9;
        };
        assertThat(reasons(brief)).isEmpty();
        assertThat(survey(1, brief).replicaSets()).containsExactly(new ReplicaSet(List.of(1, 2, 3), 1, 1, 0));
    }

    @Test
    void lasting_troubles_are_counted_and_the_worst_groups_are_named() {
        assertThat(reasons(group -> group.leaderless = 5)).containsExactly(Reason.GROUPS_LEADERLESS);
        assertThat(reasons(group -> group.lag = 10)).containsExactly(Reason.GROUPS_LAGGING);

        assertThat(survey(100, group -> group.behind = 9_990 + Long.parseLong(group.name.substring(1)))
                        .affected())
                .containsExactly(new AffectedGroups(
                        Reason.GROUPS_LAGGING,
                        89,
                        List.of("g99", "g98", "g97", "g96", "g95"),
                        "10089 slots and 0 s behind"));
    }

    @Test
    void stalled_groups_make_the_host_unready_only_if_they_occupy_all_apply_threads() {
        Consumer<Group> allButOne = group -> group.executing = group.name.equals("g0") ? 0 : 5;

        assertThat(reasons(group -> group.executing = 5)).containsExactly(Reason.GROUPS_HANGING);
        assertThat(survey(2, allButOne).health().isReady()).isTrue();
        assertThat(survey(3, allButOne).health().isReady()).isFalse();
    }

    @Test
    void groups_that_are_still_opening_make_the_host_unready_only_for_a_minute_after_a_restart() {
        Consumer<Group> opening = group -> group.state = State.OPENING;
        Consumer<Group> recent = opening.andThen(group -> group.age = 59);

        assertThat(reasons(recent)).containsExactly(Reason.GROUPS_OPENING);
        Consumer<Group> added = recent.andThen(group -> group.isRecovered = false);
        Consumer<Group> besideAnother =
                added.andThen(group -> group.state = group.name.equals("g0") ? State.RESTING : group.state);
        assertThat(survey(2, besideAnother).affected()).isEmpty();
        assertThat(reasons(added.andThen(group -> group.age = 4))).isEmpty();
        assertThat(reasons(added)).as("no other group serves").containsExactly(Reason.GROUPS_HANGING);
        assertThat(reasons(opening)).containsExactly(Reason.GROUPS_HANGING);
    }

    @Test
    void a_new_group_that_does_not_open_is_no_reason_to_be_ready_while_the_others_hang_or_lag() {
        Consumer<Group> lastIsNew = group -> {
            if (group.name.equals("g1")) {
                group.state = State.OPENING;
                group.isRecovered = false;
                group.age = 20;
                group.executing = 0;
                group.lag = 0;
            }
        };
        List<Consumer<Group>> faults = List.of(group -> group.executing = 20, group -> group.lag = 20);

        for (Consumer<Group> fault : faults) {
            assertThat(survey(2, fault.andThen(lastIsNew)).health().has(Reason.NO_GROUP_SERVES))
                    .isTrue();
        }
        assertThat(survey(2, lastIsNew).health().has(Reason.NO_GROUP_SERVES)).isFalse();
    }

    @Test
    void a_move_is_stuck_sooner_if_its_destination_is_unreachable() {
        Consumer<Group> toFour = group -> group.entry = group.entry.movingTo(List.of(1, 2, 4), 2);
        Consumer<Group> toFive = group -> group.entry = group.entry.movingTo(List.of(1, 2, 5), 2);

        assertThat(reasons(toFour.andThen(group -> group.move = 599))).isEmpty();
        assertThat(reasons(toFour)).containsExactly(Reason.MOVES_STUCK);
        assertThat(reasons(toFive.andThen(group -> group.move = 60)))
                .containsExactly(Reason.GROUPS_UNDER_REPLICATED, Reason.MOVES_STUCK);
        assertThat(survey(1, toFour).replicaSets()).containsExactly(new ReplicaSet(List.of(1, 2, 3, 4), 1, 0, 1));
    }

    @Test
    void a_group_stays_under_replicated_until_its_move_from_an_unreachable_host_is_complete() {
        GroupEntry leaving =
                GroupEntry.bootstrapped(1, "t", "a", List.of(1, 2, 5), 3).movingTo(List.of(1, 2, 3), 2);
        Consumer<Group> recently = group -> group.move = 1;

        assertThat(reasons(recently.andThen(group -> group.entry = leaving)))
                .containsExactly(Reason.GROUPS_UNDER_REPLICATED);
        assertThat(reasons(group -> group.entry = leaving.settled())).isEmpty();
    }

    @Test
    void a_replica_that_waits_for_a_restore_is_reported_at_once_and_never_as_hanging() {
        for (long age : new long[] {0, 86_400}) {
            assertThat(reasons(group -> {
                        group.state = State.OPENING;
                        group.awaitsData = true;
                        group.age = age;
                    }))
                    .containsExactly(Reason.GROUPS_AWAITING_RESTORE);
        }
    }

    @Test
    void a_group_whose_data_is_only_on_unreachable_hosts_is_reported_even_while_it_moves() {
        GroupSurvey survey = new GroupSurvey(NodeStatus.builder()
                .node(1)
                .leader(1)
                .members(List.of(1, 2, 3), true)
                .connected(List.of(2))
                .build());

        survey.addCatalog(List.of(
                GroupEntry.bootstrapped(1, "t", "down", List.of(3), 1),
                GroupEntry.bootstrapped(2, "t", "leaving", List.of(3), 1).movingTo(List.of(2), 4),
                GroupEntry.bootstrapped(3, "t", "up", List.of(2, 3), 2)));

        assertThat(survey.status(2, 0, List.of()).affected())
                .containsExactly(new AffectedGroups(
                        Reason.GROUPS_UNREACHABLE, 2, List.of("down", "leaving"), "its data is on hosts [3]"));
    }
}
