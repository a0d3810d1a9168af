package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.GrownCluster.eventually;
import static dev.multipaxos.rocksdb.Machine.Kind.HOST;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.rocksdb.Machine.Kind;
import dev.multipaxos.rocksdb.Tally.Bug;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Executes the remedies for mistakes in the application's code. */
class ApplicationRemediesTest extends RemedyTestBase {

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void a_state_machine_that_throws_is_corrected_on_all_members(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        List.of(1, 2, 3).forEach(id -> cluster.machine(id).bug = Bug.APPLY);
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
        var tally = requireNonNull(cluster.machine(1).groups().get("tally"));
        // Another leader could stop at the command before machine 1 learns that it is chosen.
        eventually(() -> assertThat(tally.transferLeadership(1))
                .succeedsWithin(GrownCluster.LONG)
                .isEqualTo(1));
        assertThatThrownBy(() -> tally.propose("increment rarely").join())
                .hasStackTraceContaining("a bug in the application");
        assertThat(cluster.awaitFailure(1)).contains("correct apply on all members", "nothing is lost");

        cluster.stopAll();
        List.of(1, 2, 3).forEach(id -> cluster.machine(id).bug = Bug.NONE);
        cluster.start(1, 2, 3);
        cluster.expectIncrement("tally");
        cluster.assertWhole(1, 2, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void a_broken_restore_and_a_broken_codec_are_corrected(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        cluster.start(2, 3);
        Machine first = cluster.machine(1);
        first.bug = Bug.RESTORE;
        assertThat(cluster.failedStart(1)).contains("`restore` failed", "Correct that, and start");

        first.bug = Bug.CODEC;
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
        for (Machine machine : cluster.running()) { // No snapshot is then due that would cover the next command.
            requireNonNull(machine.groups().get("tally")).snapshot().join();
        }
        first.stop();
        requireNonNull(cluster.machine(2).groups().get("tally"))
                .propose("increment rarely")
                .join();
        cluster.expectIncrement("tally");
        assertThat(cluster.failedStart(1)).contains("a version of the application that can decode it");

        first.bug = Bug.NONE;
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "HOST"})
    void a_downgraded_member_is_started_with_the_later_version(Kind kind) throws IOException {
        GrownCluster cluster = grown(kind);
        List.of(1, 2, 3).forEach(id -> cluster.machine(id).version = 2);
        cluster.start(1, 2, 3);
        Machine first = cluster.machine(1);
        eventually(() -> assertThat(first.status().membership().version()).isEqualTo(2));
        cluster.assertWhole(1, 2, 3);
        first.stop();
        first.version = 1;
        assertThat(cluster.failedStart(1)).contains("start it with version 2");

        first.version = 2;
        cluster.start(1);
        cluster.assertWhole(1, 2, 3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_replica_that_has_stopped_on_one_host_is_rebuilt_by_a_move(boolean isLogCorrupt) throws IOException {
        GrownCluster cluster = grown(HOST);
        Machine first = cluster.machine(1);
        first.bug = Bug.APPLY;
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
        cluster.machine(2).group("tally").propose("increment rarely").join();
        cluster.expectIncrement("tally");
        eventually(() -> assertThat(first.health().toString()).contains("from the other hosts with move(1, 1)"));
        if (isLogCorrupt) {
            assertThat(corruptLog(first, "increment rarely", cluster.machine(2)))
                    .contains("group \"tally\"", "cannot be trimmed", "with move(…) from this host to itself");
        }

        first.bug = Bug.NONE;
        Cluster.await(GrownCluster.LONG, () -> rebuild(first));
        cluster.assertWhole(1, 2, 3);
        if (isLogCorrupt) {
            cluster.trimJournals();
        }
    }

    /** Rebuilds a host's tally. Returns false if the host refuses because a peer seems to be unreachable. */
    private static boolean rebuild(Machine host) {
        try {
            host.group("tally").move(host.id, host.id).join();
            return true;
        } catch (CompletionException e) {
            assertThat(e).hasMessageContaining("refuses to delete its replica");
            return false;
        }
    }

    /** Corrupts a command of a stopped replica, and returns the warning of the compaction that has to copy it. */
    private static String corruptLog(Machine host, String command, Machine writer) {
        String fault = "no snapshot covers it";
        try (Warnings warnings = new Warnings()) {
            eventually(() -> {
                Corruption.corruptRecordsWhileRunning(host, command);
                writer.group("table").propose("pad " + "x".repeat(100_000)).join();
                assertThat(warnings.has(fault)).isTrue();
            });
            return warnings.await(fault);
        }
    }

    @Test
    void a_missing_group_type_is_added() throws IOException {
        GrownCluster cluster = grown(HOST);
        cluster.machine(1).hasTableType = false;
        assertThat(cluster.failedStart(1)).contains("add it with types(…)");

        cluster.machine(1).hasTableType = true;
        cluster.start(1, 2, 3);
        cluster.assertWhole(1, 2, 3);
    }
}
