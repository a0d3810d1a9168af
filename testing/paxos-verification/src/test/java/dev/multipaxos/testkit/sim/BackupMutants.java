package dev.multipaxos.testkit.sim;

import java.util.List;

/** Bugs in the backup and restore of hosts. Each violates a rule of {@code docs/decisions/0061}. */
final class BackupMutants {
    private static final String BACKUP = "testkit.HostBackupTest.";
    private static final String RESTORE = "testkit.HostRestoreTest.";

    private BackupMutants() {}

    private static Mutant operator(String type, String name, String breaks, String original, String replacement) {
        String file = "paxos-core/node/src/main/java/dev/multipaxos/operator/" + type + ".java";
        return new Mutant(name, breaks, file, original, replacement, "", "");
    }

    static List<Mutant> all() {
        return List.of(
                operator(
                                "backup/GroupCursor",
                                "IDLE_MINORITY_CONFIRMS",
                                "a backup trusts a single idle replica, instead of a quorum, about where a group's log"
                                        + " ends",
                                "agreeing >= one.idleQuorum()",
                                "agreeing >= 1")
                        .foundBy("operator.backup.GroupCursorTest.a_single_replica_cannot_confirm_the_end_of_the_log"),
                Mutant.runtime(
                                "host/backup/PositionReport",
                                "VOTER_REPORTS_IDLE",
                                "a replica tells a backup that the log ends at a chosen slot, although it has voted in"
                                        + " a later one",
                                "replica.top() <= replica.chosenUpTo()",
                                "true")
                        .foundBy("runtime.host.backup.PositionReportTest"
                                + ".a_replica_with_a_vote_after_its_last_chosen_slot_is_not_idle"),
                Mutant.runtime(
                                "host/journal/LogTail",
                                "BACKUP_GETS_AN_OLD_VOTE",
                                "a continuous backup receives a slot's first vote instead of its last",
                                "latest.put(",
                                "latest.putIfAbsent(")
                        .foundBy("runtime.host.journal.LogTailTest.the_last_vote_in_a_slot_replaces_an_earlier_vote"),
                operator(
                                "backup/ConsistentCut",
                                "CUT_OF_CHANGING_GROUPS",
                                "a backup is declared consistent across groups although their logs grew between its"
                                        + " last two rounds of copying",
                                "after.equals(before)",
                                "true")
                        .foundBy("operator.backup.ConsistentCutTest"
                                + ".no_consistent_state_is_found_while_a_log_grows_in_every_round"),
                Mutant.runtime(
                                "replication/snapshot/SnapshotExporter",
                                "LEASE_KEEPS_NO_LOG",
                                "the log after a snapshot is trimmed while a backup copies that snapshot",
                                "lease.holdsLog() ? id.slot() + 1 : Long.MAX_VALUE",
                                "Long.MAX_VALUE")
                        .foundBy(
                                "testkit.BackupLeaseTest.a_consistent_backup_copies_a_busy_group_once_and_then_its_log"),
                operator(
                                "restore/BackupScan",
                                "GAP_COUNTS_AS_COMPLETE",
                                "a point-in-time restore succeeds although the backup lacks part of the log before that"
                                        + " time",
                                "group != null && group.isCutOff ?",
                                "false ?")
                        .foundBy(
                                "testkit.HostFollowTest.a_backup_that_resumes_after_a_compaction_continues_from_a_snapshot_and_refuses_times_in_the_gap"),
                operator(
                                "restore/HostRestore",
                                "DIFFERENT_RESTORES_MIX",
                                "hosts that were restored from different data form one cluster",
                                "target.id(fingerprint(restored, catalog, target))",
                                "target.id(\"\")")
                        .foundBy(RESTORE + "hosts_that_are_restored_from_different_data_belong_to_different_clusters"),
                operator(
                                "restore/HostRestore",
                                "CATALOG_BEFORE_GROUPS",
                                "a host starts from a restore that wrote the catalog but not the groups",
                                "writeGroups(target, record, catalog, journal);",
                                "catalog.write(journal.catalog(), record); writeGroups(target, record, catalog, journal);")
                        .foundBy(RESTORE + "a_host_does_not_start_from_a_restore_that_failed_at_any_step"),
                Mutant.runtime(
                                "host/GroupReconciler",
                                "RESTORED_GROUP_VOTES_EARLY",
                                "a restored group opens before the catalog has recorded its host's storage id",
                                "host.catalog().host(host.self()) != null",
                                "true")
                        .foundBy(RESTORE + "restored_groups_do_not_open_before_all_hosts_have_connected"),
                Mutant.runtime(
                                "host/HostedGroup",
                                "UNSEEDED_GROUP_OPENS",
                                "a group that is being restored opens before its data has arrived",
                                "return slot > 0",
                                "return false")
                        .foundBy(
                                RESTORE
                                        + "a_group_that_is_restored_into_a_running_cluster_serves_nothing_until_it_has_its_data"),
                operator(
                                "restore/HostRestore",
                                "LOST_GROUP_IS_EMPTIED",
                                "a group without a surviving replica is recovered as an empty group",
                                "group.report().state() != State.LOST",
                                "true")
                        .foundBy(BACKUP
                                + "a_recovery_takes_each_group_from_its_best_replica_and_names_the_lost_groups"));
    }
}
