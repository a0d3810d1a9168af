package dev.multipaxos.testkit;

import static dev.multipaxos.testkit.Bank.Trait.BONUS;
import static dev.multipaxos.testkit.Bank.Trait.BONUS_FROM_VERSION_2;
import static dev.multipaxos.testkit.Bank.Trait.COMPARES_WITHOUT_CLOCK;
import static dev.multipaxos.testkit.Bank.Trait.NULL_AT_ODD;
import static dev.multipaxos.testkit.Bank.Trait.OTHER_WORDING;
import static dev.multipaxos.testkit.Bank.Trait.RESTORE_FORGETS;
import static dev.multipaxos.testkit.Bank.Trait.SHOWS_CLOCK;
import static dev.multipaxos.testkit.Bank.Trait.SNAPSHOT_SHARES;
import static dev.multipaxos.testkit.Bank.Trait.WAITS_FOR_CLOSE;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.testkit.Banks.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that a replay which gives other responses does not start. {@link ReplayFalseAlarmTest} has the converse. */
@Timeout(120)
class CheckedReplayTest {
    private static final String DIFFERS = "gives other responses than this member gave before";

    private static void restartWithBonusIsRefused(Kind kind) {
        try (Banks banks = new Banks(kind, 1)) {
            banks.depositThirty(1);

            assertThat(banks.refusal(1, BONUS))
                    .containsPattern("the replay of slots? \\d+")
                    .contains(DIFFERS, "responseFormat", "StateMachine.comparable")
                    .doesNotContain("snapshot", "balance");

            banks.start(1);
            assertThat(banks.deposit(1, 1)).isEqualTo("balance 31");
        }
    }

    @Test
    void a_node_refuses_a_release_that_changes_the_past_and_then_starts_with_the_previous_one() {
        restartWithBonusIsRefused(Kind.NODES);
    }

    @Test
    void a_host_refuses_a_release_that_changes_the_past_and_then_starts_with_the_previous_one() {
        restartWithBonusIsRefused(Kind.HOSTS);
    }

    @ParameterizedTest
    @EnumSource
    void a_refused_release_does_not_raise_the_cluster_version(Kind kind) {
        try (Banks banks = new Banks(kind, 1)) {
            banks.depositThirty(1);
            banks.version = 2;
            assertThat(banks.refusal(1, BONUS)).contains(DIFFERS);

            banks.version = 0;
            banks.start(1);
            assertThat(banks.deposit(1, 0)).isEqualTo("balance 30");

            banks.version = 2;
            banks.start(1, BONUS_FROM_VERSION_2);
            assertThat(banks.deposit(1, 1)).isEqualTo("balance 81");
        }
    }

    @Test
    void the_last_host_of_a_rollout_connects_only_after_its_replay() {
        try (Banks banks = new Banks(Kind.HOSTS, 3)) {
            banks.depositThirty(3);
            banks.version = 2;
            banks.start(1, BONUS_FROM_VERSION_2);
            banks.start(2, BONUS_FROM_VERSION_2);
            banks.awaitCurrent(1);
            banks.awaitCurrent(2);
            CompletableFuture<Boolean> mayReplay = new CompletableFuture<>();
            banks.beforeFactory = mayReplay::join;
            Banks.Member last = banks.start(3, BONUS);
            try {
                // The survey takes a round trip to each host, and host 3 would connect at once.
                PaxosHost first = requireNonNull(banks.member(1).host());
                assertThat(first.checkStopSafety(Duration.ofSeconds(1)).join().isSafeToStop(1))
                        .isFalse();
                assertThat(banks.deposit(1, 0)).isEqualTo("balance 30");
                assertThat(first.status().catalog().peers().connected()).containsExactly(2);
                assertThat(requireNonNull(last.host()).status().health().toString())
                        .contains("connects only when its groups have replayed")
                        .doesNotContain("unreachable");
            } finally {
                mayReplay.complete(true);
            }
            assertThat(last.failure().join()).hasMessageContainingAll("group \"bank\"", DIFFERS);

            banks.version = 0;
            banks.start(3);
            assertThat(banks.deposit(3, 0)).isEqualTo("balance 30");

            banks.version = 2;
            PaxosHost guarded =
                    requireNonNull(banks.start(3, BONUS_FROM_VERSION_2).host());
            Cluster.await(() -> guarded.status().catalog().membership().version() == 2);
            assertThat(banks.deposit(3, 1)).isEqualTo("balance 81");
        }
    }

    @Test
    void a_group_whose_replay_differs_halts_the_rollout_of_hosts_and_leaves_the_other_groups_running() {
        try (Banks banks = new Banks(Kind.HOSTS, 3)) {
            banks.depositThirty(1);
            requireNonNull(banks.member(1).host())
                    .create(banks.type(1, Set.of()), "unused", 3)
                    .join();

            Banks.Member upgraded = banks.start(1, BONUS);

            assertThat(upgraded.failure().join()).hasMessageContaining(DIFFERS);
            PaxosHost host = requireNonNull(upgraded.host());
            assertThat(host.group(banks.type(1, Set.of()), "unused").propose(0L).join())
                    .startsWith("balance");
            Cluster.await(() -> host.status().health().toString().contains(DIFFERS));
            assertThat(host.checkStopSafety(Cluster.LONG).join().isSafeToStop(2))
                    .isFalse();
        }
    }

    @ParameterizedTest
    @EnumSource
    void an_orderly_close_covers_the_last_command(Kind kind) {
        try (Banks banks = new Banks(kind, 1)) {
            banks.deposit(1, 10);

            assertThat(banks.refusal(1, BONUS)).contains(DIFFERS);
        }
    }

    @Test
    void a_crash_of_a_node_leaves_only_the_last_commands_unchecked() {
        crashAndExpectRefusal(Kind.NODES);
    }

    @Test
    void a_crash_of_a_host_leaves_only_the_last_commands_unchecked() {
        crashAndExpectRefusal(Kind.HOSTS);
    }

    private static void crashAndExpectRefusal(Kind kind) {
        try (Banks banks = new Banks(kind, 1)) {
            banks.depositThirty(1);
            banks.crash(1);

            assertThat(banks.refusal(1, BONUS)).contains(DIFFERS);
        }
    }

    @Test
    void the_close_of_a_node_covers_a_command_that_ends_after_the_event_loop() {
        closeDuringCommandAndExpectRefusal(Kind.NODES);
    }

    @Test
    void the_close_of_a_host_covers_a_command_that_ends_after_the_event_loop() {
        closeDuringCommandAndExpectRefusal(Kind.HOSTS);
    }

    private static void closeDuringCommandAndExpectRefusal(Kind kind) {
        try (Banks banks = new Banks(kind, 1, WAITS_FOR_CLOSE)) {
            CompletableFuture<String> unused = banks.member(1).group().propose(10L);
            Bank bank = banks.machine(1);
            Cluster.await(() -> bank.applied.get() == 1);

            assertThat(banks.refusal(1, BONUS)).contains(DIFFERS);
        }
    }

    @ParameterizedTest
    @EnumSource
    void the_commands_of_each_run_are_checked(Kind kind) {
        try (Banks banks = new Banks(kind, 1)) {
            banks.depositThirty(1);
            banks.snapshot(1);
            banks.start(1);
            banks.awaitCurrent(1);
            banks.start(1);
            banks.deposit(1, 10);
            banks.start(1);
            banks.awaitCurrent(1);

            assertThat(banks.refusal(1, BONUS)).contains(DIFFERS);
        }
    }

    @Test
    void a_restore_that_forgets_a_field_is_refused_and_the_next_start_replays_the_log() throws Exception {
        try (Banks banks = new Banks(Kind.NODES, 1)) {
            banks.depositThirty(1);
            long slot = banks.snapshot(1);
            banks.deposit(1, 10);

            assertThat(banks.refusal(1, RESTORE_FORGETS))
                    .contains(DIFFERS, "the snapshot of slot " + slot, "`restore` sets every field")
                    .contains("The next start skips this snapshot");

            banks.start(1, RESTORE_FORGETS);
            assertThat(banks.deposit(1, 1)).isEqualTo("balance 41");
            assertThat(banks.disk(1).snapshots().latest(1)).isNull();
            assertThat(banks.disk(1).trimmedUpTo(1)).isZero();
        }
    }

    @Test
    void an_unverified_snapshot_is_promoted_once_the_replay_after_it_has_agreed() throws Exception {
        try (Banks banks = new Banks(Kind.NODES, 1)) {
            banks.depositThirty(1);
            long slot = banks.snapshot(1);
            banks.deposit(1, 10);

            banks.start(1);

            assertThat(banks.disk(1).snapshots().latest(1))
                    .extracting(SnapshotStore.Id::slot)
                    .isEqualTo(slot);
        }
    }

    @Test
    void a_snapshot_that_shares_mutable_state_is_refused_and_skipped() throws InterruptedException {
        try (Banks banks = new Banks(Kind.NODES, 1, SNAPSHOT_SHARES)) {
            banks.depositThirty(1);
            CompletableFuture<Long> snapshot = banks.member(1).snapshot().get();
            banks.machine(1).captured.await();
            banks.deposit(1, 10);
            snapshot.join();

            assertThat(banks.refusal(1)).contains(DIFFERS, "`snapshot` copies every mutable object");

            banks.start(1);
            assertThat(banks.deposit(1, 1)).isEqualTo("balance 41");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_verified_snapshot_is_kept_for_a_corrected_restore(Kind kind) {
        try (Banks banks = new Banks(kind, 1)) {
            banks.retention = Retention.defaults().withUnverifiedSnapshotLogBytes(0);
            banks.start(1);
            banks.depositThirty(1);
            banks.snapshot(1);
            banks.deposit(1, 10);

            for (int attempt = 0; attempt < 2; attempt++) {
                assertThat(banks.refusal(1, RESTORE_FORGETS))
                        .contains(DIFFERS, "`restore` sets every field")
                        .doesNotContain("skips");
            }

            banks.start(1);
            assertThat(banks.deposit(1, 1)).isEqualTo("balance 41");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_new_format_is_checked_from_its_first_start_on(Kind kind) {
        try (Banks banks = new Banks(kind, 1)) {
            banks.depositThirty(1);
            assertThat(banks.refusal(1, OTHER_WORDING)).contains(DIFFERS);

            banks.responseFormat = 1;
            banks.start(1, OTHER_WORDING);
            banks.awaitCurrent(1);

            assertThat(banks.refusal(1, OTHER_WORDING, BONUS)).contains(DIFFERS);
        }
    }

    @ParameterizedTest
    @EnumSource
    void the_comparable_part_of_a_response_is_checked(Kind kind) {
        try (Banks banks = new Banks(kind, 1, SHOWS_CLOCK, COMPARES_WITHOUT_CLOCK)) {
            banks.depositThirty(1);

            assertThat(banks.refusal(1, SHOWS_CLOCK, COMPARES_WITHOUT_CLOCK, BONUS))
                    .contains(DIFFERS);
        }
    }

    @ParameterizedTest
    @EnumSource
    void the_commands_after_a_response_that_could_not_be_encoded_are_checked(Kind kind) {
        try (Banks banks = new Banks(kind, 1, NULL_AT_ODD)) {
            assertThatThrownBy(() -> banks.deposit(1, Bank.ODD)).hasMessageContaining("cannot encode");
            banks.depositThirty(1);

            assertThat(banks.refusal(1, NULL_AT_ODD, BONUS)).contains(DIFFERS);
        }
    }

    @Test
    void a_node_without_state_begins_with_a_verified_snapshot_although_the_log_is_there() {
        try (Banks banks = new Banks(Kind.NODES, 2)) {
            banks.depositThirty(1);
            for (int id : List.of(1, 2)) {
                banks.awaitCurrent(id);
                banks.snapshot(id);
                banks.start(id); // This promotes the snapshot.
            }
            banks.deposit(1, 1);

            banks.start(3);
            ((PaxosNode<?, ?>) banks.member(1).group())
                    .members()
                    .add(3)
                    .future()
                    .join();

            assertThat(banks.deposit(3, 1)).isEqualTo("balance 32");
            assertThat(banks.machine(3).applied).hasValue(2);
        }
    }

    @Test
    void a_new_replica_on_a_host_begins_with_a_snapshot_although_the_log_is_there() {
        try (Banks banks = new Banks(Kind.HOSTS, 3)) {
            banks.depositThirty(1);
            for (int id : List.of(1, 2, 3)) {
                banks.awaitCurrent(id);
                banks.snapshot(id);
            }

            requireNonNull(banks.member(1).host())
                    .group(banks.type(1, Set.of()), Banks.GROUP)
                    .move(3, 3)
                    .join();

            assertThat(banks.deposit(3, 1)).isEqualTo("balance 31");
            assertThat(banks.member(3)
                            .group()
                            .reader(Bank.class)
                            .read(Consistency.LINEARIZABLE, bank -> bank.applied.get())
                            .join())
                    .isEqualTo(1);
        }
    }
}
