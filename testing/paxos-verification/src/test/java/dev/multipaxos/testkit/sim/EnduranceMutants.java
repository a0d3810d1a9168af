package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.core;
import static dev.multipaxos.testkit.sim.Mutant.netty;
import static dev.multipaxos.testkit.sim.Mutant.runtime;
import static dev.multipaxos.testkit.sim.Mutant.storage;

import java.util.List;

/** Bugs that appear only after a long time, at the memory limit, or when a size is near a boundary. */
final class EnduranceMutants {

    private EnduranceMutants() {}

    static List<Mutant> all() {
        return List.of(
                netty(
                                "client/Servers",
                                "PAUSE_GROWS_FOR_EVER",
                                "a client's retry backoff doubles without limit",
                                "leader == null ? PAUSE_NANOS_MAX : PAUSE_NANOS_MIN",
                                "Long.MAX_VALUE")
                        .foundBy(
                                "transport.netty.client.ServersTest.after_a_day_of_failures_all_servers_are_still_tried_about_once_a_second"),
                netty(
                                "client/Servers",
                                "SAME_SERVER_AGAIN",
                                "a client keeps connecting to the same server while all servers have failed"
                                        + " recently",
                                "turn = (turn + 1) % known.size();\n        for",
                                "for")
                        .foundBy(
                                "transport.netty.client.ServersTest.after_a_day_of_failures_all_servers_are_still_tried_about_once_a_second"),
                netty(
                                "client/Servers",
                                "HINTS_FOLLOWED_FOR_EVER",
                                "a client follows the leader hints of two members that name each other, and"
                                        + " never tries the third",
                                "leader != null && leadersInTurn < known.size()",
                                "leader != null")
                        .foundBy(
                                "transport.netty.client.ServersTest.a_redirect_loop_between_two_servers_does_not_keep_the_client_from_the_third"),
                runtime(
                                "replication/snapshot/SnapshotRetry",
                                "RETRY_GROWS_FOR_EVER",
                                "the backoff for reading a snapshot again doubles without limit",
                                "PAUSE_NANOS_MAX, failures",
                                "Long.MAX_VALUE, failures")
                        .foundBy(
                                "runtime.replication.snapshot.SnapshotRetryTest.an_unreadable_snapshot_is_retried_with_backoff_and_installed_once_it_can_be_read"),
                storage(
                                "snapshot/SnapshotWriter",
                                "LONELY_BYTE_LOST",
                                "the last byte of a snapshot is lost if it is the only byte of its chunk",
                                "if (chunk.position() > 0) {",
                                "if (chunk.position() > 1) {")
                        .foundBy(
                                "storage.format.StorageBoundariesTest.a_snapshot_whose_size_is_near_a_chunk_boundary_is_read_back_unchanged"),
                storage(
                                "journal/Batch",
                                "RECORD_BEHIND_THE_CHUNK",
                                "a journal record is written into a buffer that is up to eight bytes too small for it",
                                ".remaining() >= length)",
                                ".remaining() >= length - 8)")
                        .foundBy(
                                "storage.format.StorageBoundariesTest.a_record_whose_size_is_near_a_boundary_is_recovered_and_can_be_trimmed"),
                core(
                                "Compaction",
                                "REBUILDING_TAKES_VOTES",
                                "while a member fetches slots that its disk has lost, it accepts new values beyond its"
                                        + " memory limit",
                                "learner.executed() != log.base()",
                                "learner.executed() > log.base()")
                        .foundBy("core.RebuildingTest.memory_stays_bounded_while_the_lost_values_do_not_arrive"),
                core(
                                "CatchUp",
                                "REBUILDING_FETCHES_ALL",
                                "while a member fetches slots that its disk has lost, it also fetches later slots"
                                        + " beyond its memory limit",
                                " && !(piles && log.bytes() > parameters.retainedBytesMax())",
                                "")
                        .foundBy("core.RebuildingTest.memory_stays_bounded_while_the_lost_values_do_not_arrive"),
                core(
                                "Proposer",
                                "GAP_FILLS_MEMORY",
                                "a leader ignores its memory limit and keeps proposing while an earlier slot is"
                                        + " not chosen",
                                " || log.bytes() > parameters.memoryBytesMax()",
                                "")
                        .foundBy("core.FlowTest.memory_stays_bounded_while_one_slot_reaches_no_follower"));
    }
}
