package dev.multipaxos.testkit.sim;

import java.util.List;

/** Bugs in hosts, each against a rule of {@code docs/internals/hosts.md}. */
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
                                "a host is announced with a second storage",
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
                                "a name is free while a quorum of its group is left",
                                "hosts < group",
                                "hosts <= group")
                        .foundBy(CATALOG
                                + "a_name_is_not_free_while_a_quorum_of_its_group_has_not_heard_of_the_removal"),
                Mutant.runtime(
                                "host/catalog/CatalogMachine",
                                "EARLIER_MOVE_ENDS_A_LATER",
                                "the report of any move ends the newest one",
                                "group.newest().number() == report.number()",
                                "true")
                        .foundBy(CATALOG + "the_report_of_an_earlier_move_does_not_end_a_later_one"),
                Mutant.runtime(
                                "host/Groups",
                                "BEGUN_BY_A_LAGGING_CATALOG",
                                "an empty placement begins before the catalog is current",
                                "isCurrent && !unfounded.isEmpty()",
                                "!unfounded.isEmpty()")
                        .foundBy(
                                CATALOG + "a_deleted_member_does_not_open_again_though_the_catalog_lags_after_a_crash"),
                Mutant.runtime(
                                "host/journal/StorageJob",
                                "LEFT_GROUP_COMES_BACK",
                                "a start opens what is left of a deleted placement",
                                "GroupTrim.GONE",
                                "0")
                        .foundBy(
                                CATALOG + "a_deleted_member_does_not_open_again_though_the_catalog_lags_after_a_crash"),
                Mutant.wire(
                                "GroupEntry",
                                "OLD_MEMBER_SPEAKS",
                                "a group comes back to a host with the member id that it had",
                                "(newest().moves() + 1)",
                                "0")
                        .foundBy(
                                CATALOG + "a_group_that_comes_back_is_another_member_with_another_part_of_the_journal"),
                Mutant.runtime(
                                "host/HostedGroup",
                                "RETURNED_MEMBER_REMEMBERS",
                                "all stays of a group on a host share a part of the journal",
                                ".part(own.number())",
                                ".part(entry.id())")
                        .foundBy(
                                CATALOG + "a_group_that_comes_back_is_another_member_with_another_part_of_the_journal"),
                Mutant.runtime(
                                "host/Moves",
                                "MOVE_UNDONE",
                                "a leader whose catalog lags carries out a move that was overtaken",
                                "lastChange(register) >=",
                                "lastChange(register) ==")
                        .foundBy(CATALOG + "a_leader_whose_catalog_lags_does_not_undo_a_later_move"),
                Mutant.runtime(
                                "host/Moves",
                                "MOVED_TOO_EARLY",
                                "the old placement goes before the members have changed",
                                "lastChange(register) ==",
                                "lastChange(register) <=")
                        .foundBy(CATALOG + "a_retired_host_and_its_member_stay_until_the_new_one_has_taken_over"),
                Mutant.runtime(
                                "host/CatalogDuties",
                                "RETIRED_WITH_ITS_GROUPS",
                                "a retired host is removed while it has placements",
                                "host.catalog().leaving(one.id()) == 0",
                                "true")
                        .foundBy(CATALOG + "a_retired_host_and_its_member_stay_until_the_new_one_has_taken_over"),
                Mutant.runtime(
                                "MemberChanges",
                                "JOIN_WAITS_FOR_THE_DEAD",
                                "nobody is added until the leader has heard every founder",
                                "parts.announcedStorage().applyAsLong(node)",
                                "0")
                        .foundBy(CATALOG + "a_dead_founder_is_replaced_though_all_others_have_restarted_since"),
                Mutant.runtime(
                                "host/HostCalls",
                                "LAGGING_CATALOG_SAYS_NO",
                                "a call is refused by a catalog that has not read of its group",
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
                                "one dead host with two placements holds up a removal",
                                ".distinct().count()",
                                ".count()")
                        .foundBy(CATALOG + "a_dead_host_that_was_to_get_a_group_anew_does_not_hold_up_its_removal"));
    }

    static List<Mutant> rest() {
        return List.of(
                Mutant.runtime(
                                "host/Vigil",
                                "TIMERS_WAIT_FOR_ALL_HOSTS",
                                "a new group has no timers while one of its hosts is away",
                                "node.trust(host.catalogNode());",
                                "")
                        .foundBy(REST + "a_group_that_is_created_while_one_of_its_hosts_is_away_has_timers"),
                Mutant.runtime(
                                "host/HostLoop",
                                "QUIET_GROUP_MISSES_ITS_LEADER",
                                "resting groups are not visited when a host goes",
                                "wokenEpoch != peers.epoch()",
                                "false")
                        .foundBy(REST + "the_groups_of_a_killed_host_elect_at_once_and_without_a_call"),
                Mutant.runtime(
                                "host/Vigil",
                                "NO_FIRST_HEIR",
                                "no member campaigns at once when the host of its leader dies",
                                "return first == replica.self();",
                                "return false;")
                        .foundBy(REST + "the_groups_of_a_killed_host_elect_at_once_and_without_a_call"),
                Mutant.runtime(
                                "host/Vigil",
                                "ONE_DEAF_HOST_DEPOSES",
                                "a member campaigns though the others are in touch with its leader",
                                ".contains(without)",
                                ".contains(-1)")
                        .foundBy(REST + "one_deaf_host_deposes_nobody_and_keeps_no_group_awake"),
                Mutant.runtime(
                                "host/Vigil",
                                "LEADER_RESTS_WITHOUT_QUORUM",
                                "a leader rests though it is in touch with nobody",
                                "&& hasQuorum(0)",
                                "")
                        .foundBy(REST + "a_deaf_leader_steps_down_and_is_replaced_without_a_call"),
                Mutant.runtime(
                                "host/OwnClaims",
                                "LOST_CLAIM_NOT_REPEATED",
                                "claims that were lost are not sent again",
                                "heard.lacksClaims()",
                                "false")
                        .foundBy(REST + "a_resting_member_learns_of_a_choice_though_the_first_claim_was_lost"),
                Mutant.runtime(
                                "host/Vigil",
                                "WOKEN_LEADER_TELLS_ONE",
                                "a leader goes back to rest without claiming what was chosen",
                                "claimed.chosenUpTo() < replica.chosenUpTo()",
                                "false")
                        .foundBy(REST + "a_resting_member_learns_of_a_choice_though_the_first_claim_was_lost"),
                Mutant.runtime(
                                "host/Vigil",
                                "CLAIM_NOT_WITHDRAWN",
                                "the claim of a leader that has stopped stays",
                                "tellAll(new Claim(entry.id(), Ballot.ZERO, 0));",
                                "")
                        .foundBy(SHARING + "a_state_machine_that_throws_stops_one_member_and_another_one_leads"),
                Mutant.runtime(
                                "host/Peers",
                                "LATE_HOST_GETS_NO_TIME",
                                "the patience with hosts does not grow",
                                "electionTicks + unrest / REMEMBERED",
                                "electionTicks")
                        .foundBy(REST + "a_host_that_is_often_late_is_given_more_time"),
                Mutant.runtime(
                                "host/Wheel",
                                "NO_ALARM",
                                "a resting group sleeps through its timer",
                                "alarms.add(place)",
                                "false")
                        .foundBy(REST + "a_resting_group_wakes_for_its_timer_even_an_hour_later"),
                Mutant.runtime(
                                "HostedNode",
                                "HOLDING_SESSION_LAPSES",
                                "a session that holds something is not renewed",
                                "!LogEvents.mindsSessions(settings.stateMachine())",
                                "true")
                        .foundBy(REST + "a_session_that_holds_something_is_renewed_until_its_host_dies"),
                Mutant.runtime(
                                "HostedNode",
                                "IDLE_SESSION_RENEWED",
                                "every session keeps its group awake",
                                "!LogEvents.mindsSessions(settings.stateMachine())",
                                "false")
                        .foundBy(REST + "any_other_session_lapses_in_silence_and_the_next_call_opens_one"),
                Mutant.runtime(
                                "host/Balance",
                                "LEADERS_GO_BACK_AND_FORTH",
                                "a group is handed to a host that then leads more than the giver",
                                "other < MARGIN * load && other + weight <= load - weight",
                                "other < MARGIN * load")
                        .foundBy(REST + "leaders_spread_again_after_a_rolling_restart_and_then_stay"),
                Mutant.runtime(
                                "host/Balance",
                                "HANDED_TO_AN_UNSTEADY_HOST",
                                "a host gets groups as soon as it is back",
                                "STEADY_ELECTIONS = 8",
                                "STEADY_ELECTIONS = 0")
                        .foundBy(REST + "a_preferred_host_gets_its_group_back_once_it_has_been_steady"));
    }

    static List<Mutant> sharing() {
        return List.of(
                Mutant.runtime(
                                "host/HostLoop",
                                "BEATS_BEHIND_WORK",
                                "beats wait for the end of a long turn",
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
                                "one group takes all room for calls",
                                "int SHARE = 4",
                                "int SHARE = 1")
                        .foundBy(SHARING + "a_noisy_group_starves_no_other"),
                Mutant.runtime(
                                "host/NodeWork",
                                "SLOW_GROUP_KEEPS_ITS_THREAD",
                                "a state machine runs until it has nothing to do",
                                "SHARE_NANOS = 1_000_000",
                                "SHARE_NANOS = Long.MAX_VALUE")
                        .foundBy(SHARING + "a_slow_state_machine_lets_the_others_take_turns"),
                Mutant.runtime(
                                "host/Crew",
                                "APPLIED_BY_TWO_THREADS",
                                "a task is queued again while it is worked on",
                                "int served = wishes.get();",
                                "int served = 0; wishes.set(0);")
                        .foundBy(SHARING + "a_state_machine_that_hangs_gets_no_second_thread_and_holds_up_no_other"));
    }

    static List<Mutant> journal() {
        return List.of(
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "GROUPS_MIXED",
                                "the records of one group go into the part of another",
                                "journal.append(number,",
                                "journal.append(number | 1,")
                        .foundBy(SWEEP + "each_group_has_its_own_votes_after_the_power_has_failed_everywhere"),
                Mutant.runtime(
                                "host/journal/SharedJournal",
                                "TICKET_OF_ANOTHER_GROUP",
                                "the force for another group counts for a vote that came later",
                                "unsynced = true;",
                                "unsynced |= number != 2;")
                        .foundBy(SWEEP + "each_group_has_its_own_votes_after_the_power_has_failed_everywhere"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "SWEEP_FORGETS_THE_PROMISE",
                                "a sweep does not append a promise again",
                                "write(new Record.Promised(promised))",
                                "0")
                        .foundBy(SWEEP + "a_resting_group_holds_no_segment_and_keeps_its_state_and_promise"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "SWEEP_FORGETS_THE_STATE",
                                "a sweep does not append a small snapshot again",
                                "snapshots.restate()",
                                "0")
                        .foundBy(SWEEP + "a_resting_group_holds_no_segment_and_keeps_its_state_and_promise"),
                Mutant.runtime(
                                "host/journal/GroupSnapshots",
                                "STATE_BEFORE_ITS_SLOT",
                                "a small snapshot is kept under a later slot than its own",
                                "new StateRecord(slot,",
                                "new StateRecord(slot + 1,")
                        .foundBy(SWEEP + "a_resting_group_holds_no_segment_and_keeps_its_state_and_promise"),
                Mutant.runtime(
                                "host/journal/SharedJournal",
                                "RESTATED_BEFORE_IT_IS_DURABLE",
                                "a small snapshot counts before it is forced",
                                "later(() -> awaiting.add(then));",
                                "then.run();")
                        .foundBy(SWEEP + "a_small_snapshot_counts_only_when_it_is_durable"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "STOPPED_GROUP_HOLDS_THE_JOURNAL",
                                "a log that no snapshot stands for is never copied",
                                "return holds ? top : 0;",
                                "return 0;")
                        .foundBy(SWEEP + "a_stopped_group_holds_no_segment_and_keeps_its_log"),
                Mutant.runtime(
                                "host/journal/GroupSnapshots",
                                "REPEATED_SNAPSHOT_LOST",
                                "a second file of the same slot goes before it counts",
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
                                "no snapshot of a type is restored on trial",
                                "int PROOFS = 16",
                                "int PROOFS = 0")
                        .foundBy(SWEEP + "a_snapshot_that_cannot_be_restored_does_not_replace_the_log"),
                Mutant.runtime(
                                "host/journal/SharedReplay",
                                "FILES_OUTLIVE_THEIR_GROUP",
                                "a start leaves the files of a deleted placement",
                                "gone.add(number);",
                                "")
                        .foundBy(SWEEP + "the_files_of_a_removed_group_go_at_whichever_operation_the_power_fails"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "LONG_LOG_NOT_READ_AGAIN",
                                "a log that a start could not hold is lost",
                                "readAgain(visitor);",
                                "")
                        .foundBy(SWEEP + "logs_that_exceed_the_memory_of_a_start_are_read_a_second_time"),
                Mutant.runtime(
                                "host/journal/GroupStorage",
                                "MARK_BEFORE_ITS_VOTES",
                                "a replay tells a mark before the votes that it covers",
                                "Math.min(readTo, chosenUpTo)",
                                "chosenUpTo")
                        .foundBy(SWEEP + "logs_that_exceed_the_memory_of_a_start_are_read_a_second_time"));
    }
}
