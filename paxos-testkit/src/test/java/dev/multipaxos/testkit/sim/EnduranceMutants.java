package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.core;
import static dev.multipaxos.testkit.sim.Mutant.netty;
import static dev.multipaxos.testkit.sim.Mutant.runtime;
import static dev.multipaxos.testkit.sim.Mutant.storage;

import java.util.List;

/** Bugs that only a long time, a full memory or just the wrong size shows. */
final class EnduranceMutants {

    private EnduranceMutants() {}

    static List<Mutant> all() {
        return List.of(
                netty(
                                "Servers",
                                "PAUSE_GROWS_FOR_EVER",
                                "a client's pause between two attempts doubles without end",
                                "leader == null ? PAUSE_NANOS_MAX : PAUSE_NANOS_MIN",
                                "Long.MAX_VALUE")
                        .foundBy(
                                "transport.netty.ServersTest.after_a_day_without_an_answer_all_are_still_tried_about_once_a_second"),
                netty(
                                "Servers",
                                "SAME_SERVER_AGAIN",
                                "a client dials the same server again while all failures are fresh",
                                "turn = (turn + 1) % known.size();\n        for",
                                "for")
                        .foundBy(
                                "transport.netty.ServersTest.after_a_day_without_an_answer_all_are_still_tried_about_once_a_second"),
                netty(
                                "Servers",
                                "HINTS_FOLLOWED_FOR_EVER",
                                "two members that name each other keep a client from the third",
                                "preferred != null && ++leadersInTurn <= known.size()",
                                "preferred != null")
                        .foundBy(
                                "transport.netty.ServersTest.two_that_name_each_other_do_not_keep_the_client_from_the_third"),
                runtime(
                                "snapshot/SnapshotRetry",
                                "RETRY_GROWS_FOR_EVER",
                                "the pause before a snapshot is read again doubles without end",
                                "PAUSE_NANOS_MAX, failures",
                                "Long.MAX_VALUE, failures")
                        .foundBy(
                                "runtime.snapshot.SnapshotRetryTest.it_is_tried_with_growing_pauses_until_it_can_be_read_and_then_installed"),
                storage(
                                "SnapshotWriter",
                                "LONELY_BYTE_LOST",
                                "the last byte of a snapshot is lost if it has a chunk for itself",
                                "if (chunk.position() > 0) {",
                                "if (chunk.position() > 1) {")
                        .foundBy("storage.BordersTest.a_snapshot_that_just_fills_a_chunk_is_read_as_it_was_written"),
                storage(
                                "Batch",
                                "RECORD_BEHIND_THE_CHUNK",
                                "a record is put into a chunk that lacks eight bytes for it",
                                ".remaining() >= length)",
                                ".remaining() >= length - 8)")
                        .foundBy(
                                "storage.BordersTest.a_record_that_just_fits_or_just_does_not_comes_back_and_is_trimmed"),
                core(
                                "Compaction",
                                "REBUILDING_TAKES_VOTES",
                                "a member that waits for lost choices takes votes however full it is",
                                "learner.executed() != log.base()",
                                "learner.executed() > log.base()")
                        .foundBy("core.RebuildingTest.memory_stays_bounded_while_what_is_lost_does_not_come"),
                core(
                                "CatchUp",
                                "REBUILDING_FETCHES_ALL",
                                "a member that waits for lost choices fetches all that follows them",
                                " && !(piles && log.bytes() > parameters.retainedBytesMax())",
                                "")
                        .foundBy("core.RebuildingTest.memory_stays_bounded_while_what_is_lost_does_not_come"),
                core(
                                "Proposer",
                                "GAP_FILLS_MEMORY",
                                "a leader goes on behind a slot that does not get chosen, however full its memory is",
                                " || log.bytes() > parameters.memoryBytesMax()",
                                "")
                        .foundBy("core.FlowTest.memory_stays_bounded_while_one_slot_does_not_arrive_anywhere"));
    }
}
