package dev.multipaxos.testkit.sim;

import java.util.List;

/** Bugs in hosts. Each violates a rule of {@code docs/internals/hosts.md}. */
final class HostMutants {

    private static final String CATALOG = "testkit.sim.HostCatalogTest.";
    private static final String REST = "testkit.sim.HostRestTest.";
    private static final String SHARING = "testkit.sim.HostSharingTest.";
    private static final String SWEEP = "testkit.sim.HostSweepTest.";

    private HostMutants() {}

    static List<Mutant> catalog() {
        return List.of(
                Mutant.runtime(
                                "host/catalog/CatalogMachine",
                                "TWIN_HOST_VOTES",
                                "the catalog accepts a second storage id for a host",
                                "known.storageId() != host.storageId()",
                                "false")
                        .foundBy(CATALOG + "a_host_cannot_announce_a_second_storage"),
                Mutant.runtime(
                                "host/catalog/Catalog",
                                "GROUP_ID_USED_TWICE",
                                "a snapshot of the catalog forgets the ids of removed groups",
                                "lastNumber = state.lastNumber();",
                                "")
                        .foundBy(CATALOG + "the_id_of_a_removed_group_does_not_return_after_a_snapshot"),
                Mutant.runtime(
                                "host/catalog/CatalogMachine",
                                "REMOVED_STILL_SERVES",
                                "the name of a removed group is released while a quorum of the group still" + " runs",
                                "hosts < group",
                                "hosts <= group")
                        .foundBy(CATALOG
                                + "a_name_is_not_free_while_a_quorum_of_its_group_has_not_heard_of_the_removal"),
                Mutant.runtime(
                                "host/catalog/CatalogMachine",
                                "EARLIER_MOVE_ENDS_A_LATER",
                                "the completion of an earlier move also completes the latest move",
                                "group.newest().number() == report.number()",
                                "true")
                        .foundBy(CATALOG + "the_report_of_an_earlier_move_does_not_end_a_later_one"),
                Mutant.runtime(
                                "host/Groups",
                                "BEGUN_BY_A_LAGGING_CATALOG",
                                "an empty replica is bootstrapped before the host's catalog is up to date",
                                "isCurrent && !unfounded.isEmpty()",
                                "!unfounded.isEmpty()")
                        .foundBy(
                                CATALOG + "a_deleted_member_does_not_open_again_though_the_catalog_lags_after_a_crash"),
                Mutant.runtime(
                                "host/journal/StorageJob",
                                "LEFT_GROUP_COMES_BACK",
                                "a restart opens the remaining records of a deleted replica",
                                "GroupTrim.GONE",
                                "0")
                        .foundBy(
                                CATALOG + "a_deleted_member_does_not_open_again_though_the_catalog_lags_after_a_crash"),
                Mutant.wire(
                                "GroupEntry",
                                "OLD_MEMBER_SPEAKS",
                                "a group that returns to a host reuses its previous member id",
                                "(newest().moves() + 1)",
                                "0")
                        .foundBy(
                                CATALOG + "a_group_that_comes_back_is_another_member_with_another_part_of_the_journal"),
                Mutant.runtime(
                                "host/HostedGroup",
                                "RETURNED_MEMBER_REMEMBERS",
                                "successive replicas of a group on one host share the same part of the" + " journal",
                                ".part(own.number())",
                                ".part(entry.id())")
                        .foundBy(
                                CATALOG + "a_group_that_comes_back_is_another_member_with_another_part_of_the_journal"),
                Mutant.runtime(
                                "host/Moves",
                                "MOVE_UNDONE",
                                "a leader whose catalog lags carries out a move that has been superseded",
                                "lastChange(register) >=",
                                "lastChange(register) ==")
                        .foundBy(CATALOG + "a_leader_whose_catalog_lags_does_not_undo_a_later_move"),
                Mutant.runtime(
                                "host/Moves",
                                "MOVED_TOO_EARLY",
                                "the old replica is deleted before the membership has changed",
                                "lastChange(register) ==",
                                "lastChange(register) <=")
                        .foundBy(CATALOG + "a_retired_host_and_its_member_stay_until_the_new_one_has_taken_over"),
                Mutant.runtime(
                                "host/CatalogDuties",
                                "RETIRED_WITH_ITS_GROUPS",
                                "a retired host is removed while it still has replicas",
                                "host.catalog().leaving(one.id()) == 0",
                                "true")
                        .foundBy(CATALOG + "a_retired_host_and_its_member_stay_until_the_new_one_has_taken_over"),
                Mutant.runtime(
                                "MemberChanges",
                                "JOIN_WAITS_FOR_THE_DEAD",
                                "no member can be added until the leader has had contact with every initial"
                                        + " member",
                                "parts.announcedStorage().applyAsLong(node)",
                                "0")
                        .foundBy(CATALOG + "a_dead_founder_is_replaced_though_all_others_have_restarted_since"),
                Mutant.runtime(
                                "host/HostCalls",
                                "LAGGING_CATALOG_SAYS_NO",
                                "a call is rejected because the local catalog does not list its group yet",
                                "waited && isPlacedHere(type, name)",
                                "waited")
                        .foundBy(CATALOG + "a_call_that_waits_for_a_removed_group_reaches_its_successor"),
                Mutant.runtime(
                                "snapshot/SnapshotReceiver",
                                "CATALOG_FETCHED_LATE",
                                "a host waits a second before it fetches a small catalog",
                                "group == FoundingRecord.CATALOG",
                                "false")
                        .foundBy(CATALOG + "a_host_that_was_away_fetches_a_small_snapshot_of_the_catalog_at_once"),
                Mutant.runtime(
                                "host/catalog/CatalogMachine",
                                "REMOVAL_COUNTS_A_HOST_TWICE",
                                "a dead host with two replicas of a group is counted twice and blocks the"
                                        + " removal of the group",
                                ".distinct().count()",
                                ".count()")
                        .foundBy(CATALOG + "a_dead_host_that_was_to_get_a_group_anew_does_not_hold_up_its_removal"));
    }

    static List<Mutant> rest() {
        return List.of(
                Mutant.runtime(
                                "host/Vigil",
                                "TIMERS_WAIT_FOR_ALL_HOSTS",
                                "the timers of a new group do not fire while one of its hosts is offline",
                                "node.trust(host.catalogNode());",
                                "")
                        .foundBy(REST + "a_group_that_is_created_while_one_of_its_hosts_is_away_has_timers"),
                Mutant.runtime(
                                "host/HostLoop",
                                "QUIET_GROUP_MISSES_ITS_LEADER",
                                "quiescent groups are not woken when a host becomes unreachable",
                                "wokenEpoch != peers.epoch()",
                                "false")
                        .foundBy(REST + "the_groups_of_a_killed_host_elect_at_once_and_without_a_call"),
                Mutant.runtime(
                                "host/Vigil",
                                "NO_FIRST_HEIR",
                                "no member campaigns immediately when the leader's host dies",
                                "return first == replica.self();",
                                "return false;")
                        .foundBy(REST + "the_groups_of_a_killed_host_elect_at_once_and_without_a_call"),
                Mutant.runtime(
                                "host/Vigil",
                                "ONE_DEAF_HOST_DEPOSES",
                                "a member campaigns although the other members can reach the leader",
                                ".contains(without)",
                                ".contains(-1)")
                        .foundBy(REST + "one_deaf_host_deposes_nobody_and_keeps_no_group_awake"),
                Mutant.runtime(
                                "host/Vigil",
                                "LEADER_RESTS_WITHOUT_QUORUM",
                                "a leader stays quiescent although it cannot reach a quorum",
                                "&& hasQuorum(0)",
                                "")
                        .foundBy(REST + "a_deaf_leader_steps_down_and_is_replaced_without_a_call"),
                Mutant.runtime(
                                "host/OwnClaims",
                                "LOST_CLAIM_NOT_REPEATED",
                                "lost leader announcements are not sent again",
                                "heard.lacksClaims()",
                                "false")
                        .foundBy(REST + "a_resting_member_learns_of_a_choice_though_the_first_claim_was_lost"),
                Mutant.runtime(
                                "host/Vigil",
                                "WOKEN_LEADER_TELLS_ONE",
                                "a leader becomes quiescent again without announcing the newly chosen slots",
                                "claimed.chosenUpTo() < replica.chosenUpTo()",
                                "false")
                        .foundBy(REST + "a_resting_member_learns_of_a_choice_though_the_first_claim_was_lost"),
                Mutant.runtime(
                                "host/Vigil",
                                "CLAIM_NOT_WITHDRAWN",
                                "the announcement of a stopped leader is not withdrawn",
                                "tellAll(new Claim(entry.id(), Ballot.ZERO, 0));",
                                "")
                        .foundBy(SHARING + "a_state_machine_that_throws_stops_one_member_and_another_one_leads"),
                Mutant.runtime(
                                "host/Peers",
                                "LATE_HOST_GETS_NO_TIME",
                                "the timeout for a host that is often late does not grow",
                                "electionTicks + unrest / REMEMBERED",
                                "electionTicks")
                        .foundBy(REST + "a_host_that_is_often_late_is_given_more_time"),
                Mutant.runtime(
                                "host/Wheel",
                                "NO_ALARM",
                                "a quiescent group is not woken for its timer",
                                "alarms.add(place)",
                                "false")
                        .foundBy(REST + "a_resting_group_wakes_for_its_timer_even_an_hour_later"),
                Mutant.runtime(
                                "HostedNode",
                                "HOLDING_SESSION_LAPSES",
                                "an idle session is not renewed although the state machine tracks the end"
                                        + " of sessions",
                                "!LogEvents.mindsSessions(settings.stateMachine())",
                                "true")
                        .foundBy(REST + "a_session_that_holds_something_is_renewed_until_its_host_dies"),
                Mutant.runtime(
                                "HostedNode",
                                "IDLE_SESSION_RENEWED",
                                "every idle session is renewed, which keeps its group awake",
                                "!LogEvents.mindsSessions(settings.stateMachine())",
                                "false")
                        .foundBy(REST + "any_other_session_lapses_in_silence_and_the_next_call_opens_one"),
                Mutant.runtime(
                                "host/Balance",
                                "LEADERS_GO_BACK_AND_FORTH",
                                "leadership is transferred to a host that then has a higher load than the"
                                        + " previous leader's host",
                                "other < MARGIN * load && other + weight <= load - weight",
                                "other < MARGIN * load")
                        .foundBy(REST + "leaders_spread_again_after_a_rolling_restart_and_then_stay"),
                Mutant.runtime(
                                "host/Balance",
                                "HANDED_TO_AN_UNSTEADY_HOST",
                                "leadership is transferred to a host immediately after it returns",
                                "STEADY_ELECTIONS = 8",
                                "STEADY_ELECTIONS = 0")
                        .foundBy(REST + "a_preferred_host_gets_its_group_back_once_it_has_been_steady"));
    }

    static List<Mutant> sharing() {
        return List.of(
                Mutant.runtime(
                                "host/HostLoop",
                                "BEATS_BEHIND_WORK",
                                "host heartbeats are delayed until the end of a long turn",
                                "(i + 1) % GROUPS_AT_ONCE == 0",
                                "false")
                        .foundBy(SHARING + "beats_leave_in_the_middle_of_a_long_turn"),
                Mutant.runtime(
                                "host/HostedGroup",
                                "ONE_GROUP_STOPS_ALL",
                                "a state machine that throws stops its host",
                                "ignored -> fail(cause)",
                                "ignored -> loop.stop(cause)")
                        .foundBy(SHARING + "a_state_machine_that_throws_stops_one_member_and_another_one_leads"),
                Mutant.runtime(
                                "host/HostedGroup",
                                "NOISY_GROUP_STARVES_OTHERS",
                                "one group can use the host's entire request budget",
                                "int SHARE = 4",
                                "int SHARE = 1")
                        .foundBy(SHARING + "a_noisy_group_starves_no_other"),
                Mutant.runtime(
                                "host/NodeWork",
                                "SLOW_GROUP_KEEPS_ITS_THREAD",
                                "a busy state machine never yields its thread to other groups",
                                "SHARE_NANOS = 1_000_000",
                                "SHARE_NANOS = Long.MAX_VALUE")
                        .foundBy(SHARING + "a_slow_state_machine_lets_the_others_take_turns"),
                Mutant.runtime(
                                "host/Crew",
                                "APPLIED_BY_TWO_THREADS",
                                "a task is queued again while a thread is running it",
                                "int served = wishes.get();",
                                "int served = 0; wishes.set(0);")
                        .foundBy(SHARING + "a_state_machine_that_hangs_gets_no_second_thread_and_holds_up_no_other"));
    }

    static List<Mutant> journal() {
        return List.of(
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "GROUPS_MIXED",
                                "the records of one group are written to another group's part of the" + " journal",
                                "journal.append(number,",
                                "journal.append(number | 1,")
                        .foundBy(SWEEP + "each_group_has_its_own_votes_after_the_power_has_failed_everywhere"),
                Mutant.runtime(
                                "host/journal/SharedJournal",
                                "TICKET_OF_ANOTHER_GROUP",
                                "an fsync for another group counts for a vote that was appended after it",
                                "unsynced = true;",
                                "unsynced |= number != 2;")
                        .foundBy(SWEEP + "each_group_has_its_own_votes_after_the_power_has_failed_everywhere"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "SWEEP_FORGETS_THE_PROMISE",
                                "journal compaction does not append the promise again",
                                "write(new Record.Promised(promised))",
                                "0")
                        .foundBy(SWEEP + "a_resting_group_holds_no_segment_and_keeps_its_state_and_promise"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "SWEEP_FORGETS_THE_STATE",
                                "journal compaction does not append a small snapshot again",
                                "snapshots.restate()",
                                "0")
                        .foundBy(SWEEP + "a_resting_group_holds_no_segment_and_keeps_its_state_and_promise"),
                Mutant.runtime(
                                "host/journal/GroupSnapshots",
                                "STATE_BEFORE_ITS_SLOT",
                                "a small snapshot is stored with a slot that is one too high",
                                "new StateRecord(slot,",
                                "new StateRecord(slot + 1,")
                        .foundBy(SWEEP + "a_resting_group_holds_no_segment_and_keeps_its_state_and_promise"),
                Mutant.runtime(
                                "host/journal/SharedJournal",
                                "RESTATED_BEFORE_IT_IS_DURABLE",
                                "a small snapshot is treated as durable before its fsync",
                                "later(() -> awaiting.add(then));",
                                "then.run();")
                        .foundBy(SWEEP + "a_small_snapshot_counts_only_when_it_is_durable"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "STOPPED_GROUP_HOLDS_THE_JOURNAL",
                                "journal compaction never copies a log that no snapshot covers",
                                "return holds ? top : 0;",
                                "return 0;")
                        .foundBy(SWEEP + "a_stopped_group_holds_no_segment_and_keeps_its_log"),
                Mutant.runtime(
                                "host/journal/GroupSnapshots",
                                "REPEATED_SNAPSHOT_LOST",
                                "a second snapshot file for the same slot is discarded before it is" + " committed",
                                "prove(reader);",
                                "prove(reader); reader.close();")
                        .foundBy(SWEEP + "a_large_snapshot_can_be_taken_again_at_the_same_slot_as_a_repair_does"),
                Mutant.runtime(
                                "host/journal/LogCopy",
                                "COPY_LACKS_A_SLOT",
                                "the copy of a log leaves out its last slot",
                                "readTo, true)",
                                "readTo, false)")
                        .foundBy(SWEEP + "a_stopped_group_holds_no_segment_and_keeps_its_log"),
                Mutant.runtime(
                                "host/HostedType",
                                "GROUP_SNAPSHOT_NOT_TRIED",
                                "the snapshots of a group type are never verified by a test restore",
                                "int PROOFS = 16",
                                "int PROOFS = 0")
                        .foundBy(SWEEP + "a_snapshot_that_cannot_be_restored_does_not_replace_the_log"),
                Mutant.runtime(
                                "host/journal/SharedReplay",
                                "FILES_OUTLIVE_THEIR_GROUP",
                                "a restart does not delete the files of a deleted replica",
                                "gone.add(number);",
                                "")
                        .foundBy(SWEEP + "the_files_of_a_removed_group_go_at_whichever_operation_the_power_fails"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "LONG_LOG_NOT_READ_AGAIN",
                                "a log that does not fit into memory at startup is lost",
                                "readAgain(visitor);",
                                "")
                        .foundBy(SWEEP + "logs_that_exceed_the_memory_of_a_start_are_read_a_second_time"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "MARK_BEFORE_ITS_VOTES",
                                "replay delivers the record of a chosen prefix before the votes that it" + " covers",
                                "Math.min(readTo, chosenUpTo)",
                                "chosenUpTo")
                        .foundBy(SWEEP + "logs_that_exceed_the_memory_of_a_start_are_read_a_second_time"));
    }
}
