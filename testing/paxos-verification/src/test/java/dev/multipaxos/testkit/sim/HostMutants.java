package dev.multipaxos.testkit.sim;

import java.util.List;

/** Bugs in hosts. Each violates a rule of {@code docs/internals/hosts.md}. */
final class HostMutants {

    private static final String CATALOG = "testkit.sim.HostCatalogTest.";
    private static final String REST = "testkit.sim.HostQuiescenceTest.";
    private static final String SHARING = "testkit.sim.HostSharingTest.";
    private static final String SWEEP = "testkit.sim.HostJournalCompactionTest.";

    private HostMutants() {}

    static List<Mutant> catalog() {
        return List.of(
                Mutant.runtime(
                                "host/catalog/CatalogMachine",
                                "TWIN_HOST_VOTES",
                                "the catalog accepts a second storage id for a host",
                                "known.storageId() != host.storageId()",
                                "false")
                        .foundBy(CATALOG + "a_host_cannot_announce_a_second_storage_id"),
                Mutant.runtime(
                                "host/catalog/Catalog",
                                "GROUP_ID_USED_TWICE",
                                "a catalog that is restored from a snapshot reuses the id of a removed group",
                                "lastNumber = state.lastNumber();",
                                "")
                        .foundBy(CATALOG + "the_id_of_a_removed_group_is_not_reused_after_a_snapshot_is_restored"),
                Mutant.wire(
                                "catalog/GroupEntry",
                                "REMOVED_STILL_SERVES",
                                "a removed group's name can be reused while a quorum of that group still runs",
                                "2 * left.size() > change.smallest()",
                                "2 * left.size() > change.smallest() + 2")
                        .foundBy(CATALOG
                                + "a_group_name_stays_reserved_while_a_quorum_of_the_group_is_unaware_of_the_removal"),
                Mutant.runtime(
                                "host/catalog/CatalogMachine",
                                "EARLIER_MOVE_ENDS_A_LATER",
                                "a completion report for a group's earlier move also marks its current move as"
                                        + " complete",
                                "group.change().number() == report.number()",
                                "true")
                        .foundBy(CATALOG + "reporting_an_earlier_move_as_complete_does_not_complete_a_later_move"),
                Mutant.runtime(
                                "host/GroupReconciler",
                                "BEGUN_BY_A_LAGGING_CATALOG",
                                "a host with an outdated copy of the catalog recreates a replica that it had deleted",
                                "isCurrent && !unfounded.isEmpty()",
                                "!unfounded.isEmpty()")
                        .foundBy(CATALOG + "a_deleted_replica_does_not_reopen_when_the_catalog_lags_after_a_crash"),
                Mutant.runtime(
                                "host/journal/StorageJob",
                                "LEFT_GROUP_COMES_BACK",
                                "a restart revives a deleted replica from the records that remain in the journal",
                                "GroupTrim.GONE",
                                "0")
                        .foundBy(CATALOG + "a_deleted_replica_does_not_reopen_when_the_catalog_lags_after_a_crash"),
                Mutant.wire(
                                "catalog/GroupEntry",
                                "OLD_MEMBER_SPEAKS",
                                "a group that returns to a host reuses its previous member id",
                                "(moves + 1)",
                                "0")
                        .foundBy(CATALOG
                                + "a_group_that_returns_to_a_host_gets_a_new_member_id_and_a_new_part_of_the_journal"),
                Mutant.runtime(
                                "host/HostedGroup",
                                "RETURNED_MEMBER_REMEMBERS",
                                "successive replicas of a group on one host share the same part of the journal",
                                ".part(own.number())",
                                ".part(entry.id())")
                        .foundBy(CATALOG
                                + "a_group_that_returns_to_a_host_gets_a_new_member_id_and_a_new_part_of_the_journal"),
                Mutant.runtime(
                                "host/ReplicaMover",
                                "MOVE_UNDONE",
                                "a leader whose catalog lags carries out a move that has been superseded",
                                "lastChange(register) >=",
                                "lastChange(register) ==")
                        .foundBy(CATALOG + "a_leader_whose_catalog_lags_does_not_undo_a_later_move"),
                Mutant.runtime(
                                "host/ReplicaMover",
                                "MOVED_TOO_EARLY",
                                "a move deletes the old replica before the group's membership has changed",
                                "lastChange(register) ==",
                                "lastChange(register) <=")
                        .foundBy(CATALOG + "a_retired_host_keeps_its_replica_until_the_new_replica_has_taken_over"),
                Mutant.runtime(
                                "host/CatalogDriver",
                                "RETIRED_WITH_ITS_GROUPS",
                                "a retired host is removed while it still has replicas",
                                "host.catalog().leaving(one.id()) == 0",
                                "true")
                        .foundBy(CATALOG + "a_retired_host_keeps_its_replica_until_the_new_replica_has_taken_over"),
                Mutant.runtime(
                                "cluster/membership/MemberChanges",
                                "JOIN_WAITS_FOR_THE_DEAD",
                                "no host can join until the catalog's leader has had contact with every initial host,"
                                        + " even a dead one",
                                "parts.announcedStorage().applyAsLong(node)",
                                "0")
                        .foundBy(CATALOG + "a_dead_initial_host_can_be_replaced_after_all_other_hosts_have_restarted"),
                Mutant.runtime(
                                "host/HostCalls",
                                "LAGGING_CATALOG_SAYS_NO",
                                "a host rejects a call to a recreated group, because its outdated catalog still shows"
                                        + " the group as removed",
                                "waited && isPlacedHere(type, name)",
                                "waited")
                        .foundBy(CATALOG
                                + "a_call_that_waits_for_a_removed_group_reaches_the_new_group_with_the_same_name"),
                Mutant.runtime(
                                "replication/snapshot/SnapshotReceiver",
                                "CATALOG_FETCHED_LATE",
                                "a lagging host waits a second before it fetches a snapshot of the catalog, even if"
                                        + " the snapshot is small",
                                "group == BootstrapConfig.CATALOG",
                                "false")
                        .foundBy(CATALOG + "a_host_that_was_offline_fetches_a_small_catalog_snapshot_without_delay"),
                Mutant.wire(
                                "catalog/GroupEntry",
                                "REMOVAL_COUNTS_A_HOST_TWICE",
                                "a host dies while it replaces its replica. It then counts as two replicas, which"
                                        + " blocks the group's removal",
                                ".distinct().toList()",
                                ".toList()")
                        .foundBy(
                                CATALOG
                                        + "a_dead_host_whose_replica_is_being_recreated_does_not_block_the_removal_of_the_group"));
    }

    static List<Mutant> rest() {
        return List.of(
                Mutant.runtime(
                                "replication/peer/FeatureLevelUpgrade",
                                "TIMERS_WAIT_FOR_ALL_HOSTS",
                                "the timers of a new group do not fire while one of its hosts is offline",
                                ": ofOffline(other, known);",
                                ": FeatureLevels.NONE;")
                        .foundBy(REST + "timers_fire_in_a_group_that_was_created_while_one_of_its_hosts_was_offline"),
                Mutant.runtime(
                                "host/HostLoop",
                                "QUIET_GROUP_MISSES_ITS_LEADER",
                                "quiescent groups are not woken when a host becomes unreachable",
                                "wokenEpoch != peers.epoch()",
                                "false")
                        .foundBy(REST + "the_groups_of_a_killed_host_elect_new_leaders_promptly_and_without_a_call"),
                Mutant.runtime(
                                "host/Quiescence",
                                "NO_FIRST_HEIR",
                                "no member campaigns immediately when the leader's host dies",
                                "return first == replica.self();",
                                "return false;")
                        .foundBy(REST + "the_groups_of_a_killed_host_elect_new_leaders_promptly_and_without_a_call"),
                Mutant.runtime(
                                "host/Quiescence",
                                "ONE_DEAF_HOST_DEPOSES",
                                "a member that cannot hear the leader campaigns although the other members can still"
                                        + " reach the leader",
                                ".contains(without)",
                                ".contains(-1)")
                        .foundBy(
                                REST
                                        + "a_follower_host_that_receives_no_frames_causes_no_election_and_keeps_no_group_awake"),
                Mutant.runtime(
                                "host/Quiescence",
                                "LEADER_RESTS_WITHOUT_QUORUM",
                                "a quiescent leader that can no longer reach a quorum is not woken, so it never steps"
                                        + " down",
                                "&& hasQuorum(0)",
                                "")
                        .foundBy(REST + "a_leader_that_receives_no_frames_steps_down_and_is_replaced_without_a_call"),
                Mutant.runtime(
                                "host/LeaderAnnouncements",
                                "LOST_CLAIM_NOT_REPEATED",
                                "a host does not resend a lost announcement of the groups that it leads and their"
                                        + " commit indexes",
                                "heard.lacksClaims()",
                                "false")
                        .foundBy(
                                REST
                                        + "a_quiescent_member_learns_a_chosen_value_although_the_first_leader_announcement_was_lost"),
                Mutant.runtime(
                                "host/Quiescence",
                                "WOKEN_LEADER_TELLS_ONE",
                                "a leader becomes quiescent without telling its followers about the newly chosen slots",
                                "claimed.chosenUpTo() < replica.chosenUpTo()",
                                "false")
                        .foundBy(
                                REST
                                        + "a_quiescent_member_learns_a_chosen_value_although_the_first_leader_announcement_was_lost"),
                Mutant.runtime(
                                "host/Quiescence",
                                "CLAIM_NOT_WITHDRAWN",
                                "a host does not tell the other hosts when one of its leading replicas stops",
                                "sendToAll(new Claim(entry.id(), Ballot.ZERO, 0));",
                                "")
                        .foundBy(
                                SHARING
                                        + "a_state_machine_that_throws_stops_only_its_replica_and_another_replica_becomes_leader"),
                Mutant.runtime(
                                "host/Peers",
                                "LATE_HOST_GETS_NO_TIME",
                                "the timeout after which a host counts as unreachable does not grow when heartbeats"
                                        + " are often late",
                                "timeoutTicks + timeoutGrowth / REMEMBERED",
                                "timeoutTicks")
                        .foundBy(REST + "a_host_with_frequent_outages_gets_a_longer_timeout"),
                Mutant.runtime(
                                "host/TickScheduler",
                                "NO_ALARM",
                                "a quiescent group is not woken for its timer",
                                "alarms.add(place)",
                                "false")
                        .foundBy(REST + "a_quiescent_group_wakes_for_its_timer_even_an_hour_later"),
                Mutant.runtime(
                                "host/GroupEnvironment",
                                "HOLDING_SESSION_LAPSES",
                                "a host lets its idle session expire, although the state machine reacts to the end of"
                                        + " a session",
                                "LogEvents.handlesSessionEnd(config.stateMachine())",
                                "false")
                        .foundBy(REST + "a_host_renews_a_session_that_the_state_machine_tracks_until_the_host_dies"),
                Mutant.runtime(
                                "host/GroupEnvironment",
                                "IDLE_SESSION_RENEWED",
                                "a host renews every idle session, which keeps the session's group from becoming"
                                        + " quiescent",
                                "LogEvents.handlesSessionEnd(config.stateMachine())",
                                "true")
                        .foundBy(REST
                                + "an_untracked_session_expires_without_traffic_and_the_next_call_opens_a_new_one"),
                Mutant.runtime(
                                "host/LeaderBalancer",
                                "LEADERS_GO_BACK_AND_FORTH",
                                "load balancing transfers leadership even if the new host ends up busier than the old"
                                        + " one",
                                "other < MARGIN * load && other + weight <= load - weight",
                                "other < MARGIN * load")
                        .foundBy(REST + "leaders_are_rebalanced_after_a_rolling_restart_and_then_do_not_change"),
                Mutant.runtime(
                                "host/LeaderBalancer",
                                "HANDED_TO_AN_UNSTEADY_HOST",
                                "leadership is transferred to a host that has just come back, before the host has"
                                        + " proved stable",
                                "STEADY_ELECTIONS = 8",
                                "STEADY_ELECTIONS = 0")
                        .foundBy(REST + "a_preferred_host_regains_leadership_once_it_has_been_stable"));
    }

    static List<Mutant> sharing() {
        return List.of(
                Mutant.runtime(
                                "host/HostLoop",
                                "BEATS_BEHIND_WORK",
                                "host heartbeats are delayed until the end of a long event-loop iteration",
                                "(i + 1) % GROUPS_AT_ONCE == 0",
                                "false")
                        .foundBy(SHARING + "host_heartbeats_are_sent_in_the_middle_of_a_long_event_loop_iteration"),
                Mutant.runtime(
                                "host/HostedGroup",
                                "ONE_GROUP_STOPS_ALL",
                                "a state machine that throws stops its host",
                                "ignored -> fail(cause)",
                                "ignored -> loop.stop(cause)")
                        .foundBy(
                                SHARING
                                        + "a_state_machine_that_throws_stops_only_its_replica_and_another_replica_becomes_leader"),
                Mutant.runtime(
                                "host/HostedGroup",
                                "NOISY_GROUP_STARVES_OTHERS",
                                "one group can use the host's entire request budget",
                                "int SHARE = 4",
                                "int SHARE = 1")
                        .foundBy(SHARING + "an_overloaded_group_does_not_starve_other_groups"),
                Mutant.runtime(
                                "host/workers/NodeWork",
                                "SLOW_GROUP_KEEPS_ITS_THREAD",
                                "a busy state machine never yields its thread to other groups",
                                "SHARE_NANOS = 1_000_000",
                                "SHARE_NANOS = Long.MAX_VALUE")
                        .foundBy(SHARING + "a_slow_state_machine_yields_its_thread_to_other_groups"),
                Mutant.runtime(
                                "host/workers/WorkerPool",
                                "APPLIED_BY_TWO_THREADS",
                                "a group's task is queued again while a thread is running it, so two threads can enter"
                                        + " one state machine",
                                "int served = runRequests.get();",
                                "int served = 0; runRequests.set(0);")
                        .foundBy(SHARING
                                + "a_hung_state_machine_is_not_entered_by_a_second_thread_and_blocks_no_other_group"));
    }

    static List<Mutant> journal() {
        return List.of(
                Mutant.runtime(
                                "host/HostLoop",
                                "BRIEF_FULL_DISK_IS_PERMANENT",
                                "the disk is full so briefly that only a group notices, not its host. The group never"
                                        + " learns that space is free again",
                                "isSpaceLevelDisputed |= seen != spaceLevel;",
                                "")
                        .foundBy(
                                "testkit.sim.HostBriefFullDiskTest.a_group_that_became_quiescent_during_a_brief_lack_of_space_accepts_values_again"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "GROUPS_MIXED",
                                "the records of one group are written to another group's part of the journal",
                                "journal.append(number,",
                                "journal.append(number | 1,")
                        .foundBy(SWEEP + "each_group_recovers_its_own_votes_after_a_power_loss_on_all_hosts"),
                Mutant.runtime(
                                "host/journal/SharedJournal",
                                "TICKET_OF_ANOTHER_GROUP",
                                "one group's votes count as durable without an fsync of the shared journal",
                                "unsynced = true;",
                                "unsynced |= number != 2;")
                        .foundBy(SWEEP + "each_group_recovers_its_own_votes_after_a_power_loss_on_all_hosts"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "SWEEP_FORGETS_THE_PROMISE",
                                "journal compaction loses a group's promise, because it does not copy the promise out"
                                        + " of the old segments",
                                "write(new Record.Promised(promised))",
                                "0")
                        .foundBy(SWEEP + "a_quiescent_group_does_not_block_compaction_and_keeps_its_state_and_promise"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "SWEEP_FORGETS_THE_STATE",
                                "journal compaction loses a small snapshot that is stored in the journal",
                                "snapshots.restate()",
                                "0")
                        .foundBy(SWEEP + "a_quiescent_group_does_not_block_compaction_and_keeps_its_state_and_promise"),
                Mutant.runtime(
                                "host/journal/GroupSnapshots",
                                "STATE_BEFORE_ITS_SLOT",
                                "a small snapshot that is stored in the journal is labelled with a slot that is one"
                                        + " too high",
                                "new StateRecord(slot,",
                                "new StateRecord(slot + 1,")
                        .foundBy(SWEEP + "a_quiescent_group_does_not_block_compaction_and_keeps_its_state_and_promise"),
                Mutant.runtime(
                                "host/journal/SharedJournal",
                                "RESTATED_BEFORE_IT_IS_DURABLE",
                                "a small snapshot that is stored in the journal is treated as durable before its fsync",
                                "later(() -> awaiting.add(then));",
                                "then.run();")
                        .foundBy(SWEEP + "a_small_snapshot_completes_only_when_it_is_durable"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "STOPPED_GROUP_HOLDS_THE_JOURNAL",
                                "journal compaction does not copy a group's log, so a group without snapshots blocks"
                                        + " the deletion of old segments",
                                "return holds ? top : 0;",
                                "return 0;")
                        .foundBy(SWEEP + "a_stopped_group_does_not_block_compaction_and_keeps_its_log"),
                Mutant.runtime(
                                "host/journal/GroupSnapshots",
                                "REPEATED_SNAPSHOT_LOST",
                                "a second snapshot file for the same slot is discarded before it is committed",
                                "verify(reader);",
                                "verify(reader); reader.close();")
                        .foundBy(SWEEP + "a_large_snapshot_can_be_taken_twice_at_the_same_slot"),
                Mutant.runtime(
                                "host/journal/LogRelocation",
                                "COPY_LACKS_A_SLOT",
                                "when journal compaction copies a group's log, it omits the last slot",
                                "readTo, true)",
                                "readTo, false)")
                        .foundBy(SWEEP + "a_stopped_group_does_not_block_compaction_and_keeps_its_log"),
                Mutant.runtime(
                                "host/HostedType",
                                "GROUP_SNAPSHOT_NOT_TRIED",
                                "a host never tests whether a group's snapshot can be restored before the snapshot"
                                        + " replaces the log",
                                "int VERIFIED_SNAPSHOTS = 16",
                                "int VERIFIED_SNAPSHOTS = 0")
                        .foundBy(SWEEP + "a_snapshot_that_cannot_be_restored_does_not_replace_the_log"),
                Mutant.runtime(
                                "host/journal/SharedReplay",
                                "FILES_OUTLIVE_THEIR_GROUP",
                                "a restart does not delete the files of a deleted replica",
                                "gone.add(number);",
                                "")
                        .foundBy(SWEEP
                                + "the_files_of_a_removed_group_are_deleted_despite_a_power_loss_at_any_operation"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "LONG_LOG_NOT_READ_AGAIN",
                                "a log that does not fit into memory at startup is lost",
                                "readAgain(visitor);",
                                "")
                        .foundBy(SWEEP + "logs_that_exceed_the_replay_memory_limit_are_read_a_second_time"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "MARK_BEFORE_ITS_VOTES",
                                "at startup, a group reads the record that marks slots as chosen before it reads their"
                                        + " votes",
                                "Math.min(readTo, chosenUpTo)",
                                "chosenUpTo")
                        .foundBy(SWEEP + "logs_that_exceed_the_replay_memory_limit_are_read_a_second_time"));
    }
}
