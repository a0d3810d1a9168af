package dev.multipaxos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.spi.CertificateStatus;
import dev.multipaxos.spi.CertificateStatus.Certificate;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.EncryptionStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StopSafetyTest {
    private final Map<Integer, NodeStatusBuilder> responding = new TreeMap<>();

    private void cluster(int size, int... down) {
        List<Integer> members = IntStream.rangeClosed(1, size).boxed().toList();
        responding.clear();
        for (int id : members) {
            responding.put(
                    id,
                    NodeStatus.builder()
                            .node(id)
                            .leader(1)
                            .executedSlot(20_000)
                            .members(members, true)
                            .quorums(size / 2 + 1, size / 2 + 1)
                            .connected(members));
        }
        IntStream.of(down).forEach(responding::remove);
    }

    private NodeStatusBuilder member(int id) {
        return responding.getOrDefault(id, NodeStatus.builder());
    }

    private void all(Consumer<NodeStatusBuilder> change) {
        responding.values().forEach(change);
    }

    private StopSafety safety() {
        return StopSafety.of(
                responding.values().stream().map(NodeStatusBuilder::build).toList());
    }

    @Test
    void a_majority_must_remain_after_the_stop() {
        for (int size = 1; size <= 7; size++) {
            for (int down = 0; down < size; down++) {
                cluster(
                        size,
                        IntStream.range(size - down, size)
                                .map(index -> index + 1)
                                .toArray());
                assertThat(safety().isSafe()).as("%d of %d down", down, size).isEqualTo(size - down - 1 > size / 2);
            }
        }
    }

    @Test
    void a_member_that_is_few_slots_but_many_seconds_behind_is_unavailable() {
        cluster(3);
        member(3).executedSlot(19_990).lag(Duration.ofMillis(300));
        assertThat(safety().isSafe()).isTrue();

        member(3).lag(Duration.ofSeconds(3));
        assertThat(safety().isSafeToStop(2)).isFalse();
        assertThat(safety().toString()).contains("3 s behind");

        member(3).lag(Duration.ZERO); // Its link is slow, so only the others know.
        member(1).lags(Map.of(3, Duration.ofSeconds(4)));
        assertThat(safety().isSafeToStop(2)).isFalse();

        member(3).executedSlot(20_000); // It has caught up since its last report.
        assertThat(safety().isSafe()).isTrue();
    }

    @Test
    void stopping_is_safe_for_a_member_that_is_down_but_not_for_an_unknown_id() {
        cluster(3, 3);
        assertThat(safety().isSafeToStop(3)).isTrue();
        assertThat(safety().isSafeToStop(4)).isFalse();
        assertThat(safety().toString()).contains("not safe to stop any of [1, 2]", "member 3 is unavailable");
    }

    @Test
    void stopping_is_unsafe_if_no_member_responds() {
        assertThat(safety().isSafe()).isFalse();
    }

    @Test
    void with_flexible_quorums_the_larger_quorum_must_remain_after_the_stop() {
        cluster(5, 5);
        all(status -> status.quorums(4, 2));
        assertThat(safety().isSafe()).isFalse();
        all(status -> status.quorums(2, 4));
        assertThat(safety().isSafe()).isFalse();
    }

    @Test
    void quorums_count_zones_instead_of_members() {
        cluster(5, 5);
        all(status ->
                status.zones(Map.of(1, "a", 2, "a", 3, "a", 4, "b", 5, "c")).quorums(2, 2));
        assertThat(safety().unsafe()).containsOnlyKeys(4);
    }

    @Test
    void the_last_member_with_a_state_machine_must_not_be_stopped() {
        cluster(3);
        member(2).ownVersion(Integer.MAX_VALUE);
        member(3).ownVersion(Integer.MAX_VALUE);
        assertThat(safety().unsafe()).containsExactly(Map.entry(1, "only witnesses would remain"));
    }

    @Test
    void a_member_is_unavailable_if_it_is_lagging_is_rebuilding_or_has_a_full_disk() {
        List<Consumer<NodeStatusBuilder>> faults = List.of(
                status -> status.executedSlot(5),
                status -> status.rebuilding(true),
                status -> status.leader(0),
                status -> status.disk(new DiskSpace(DiskSpace.Level.FULL, 0)));
        for (Consumer<NodeStatusBuilder> fault : faults) {
            cluster(3);
            fault.accept(member(3));
            assertThat(safety().unavailable()).containsOnlyKeys(3);
            assertThat(safety().unsafe()).containsOnlyKeys(1, 2);
        }
    }

    @Test
    void a_member_must_not_be_stopped_if_the_other_two_members_are_connected_only_to_it() {
        cluster(3);
        member(3).connected(List.of(1));
        assertThat(safety().unsafe()).containsOnlyKeys(1);
    }

    @Test
    void stopping_any_member_is_unsafe_while_only_one_member_has_applied_a_membership_change() {
        cluster(5);
        member(2).executedSlot(20_001).members(List.of(1, 2, 3, 4), false).quorums(3, 3);
        assertThat(safety().unsafe()).containsOnlyKeys(1, 2, 3, 4).containsValue("a membership change is in progress");
    }

    @Test
    void members_of_an_earlier_version_count_as_available_if_one_member_reports_the_quorum_sizes() {
        cluster(3);
        all(status -> status.quorums(0, 0));
        assertThat(safety().toString()).contains("quorum system is unknown");
        member(3).quorums(2, 2).executedSlot(19_999);
        assertThat(safety().isSafe()).isTrue();
    }

    /**
     * If a member lacks an encryption key, stopping that member is unsafe. If its certificate has expired, stopping any
     * member is unsafe.
     */
    @Test
    void a_missing_key_or_an_expired_certificate_makes_stopping_unsafe() {
        cluster(3);
        EncryptionStatus missing = new EncryptionStatus("a", 0, 0, List.of("a"), "key 'a' is gone");
        member(2).security(new SecurityStatus(CertificateStatus.NONE, missing, Instant.EPOCH));
        assertThat(safety().unsafe()).containsOnlyKeys(2);

        CertificateStatus expired = new CertificateStatus(List.of(new Certificate("CN=b", 0, 1)), "");
        member(2).security(new SecurityStatus(expired, EncryptionStatus.NONE, Instant.ofEpochMilli(2)));
        assertThat(safety().unsafe()).containsOnlyKeys(1, 2, 3);
    }
}
