package dev.multipaxos.testkit.sim;

import java.util.List;

/**
 * Bugs in transactions over ranges. Each violates a rule of {@code docs/internals/ranges.md}. The test that runs random
 * histories of the range state machines must detect these bugs. The exceptions are the bugs that need a rare order of
 * events; they have their own tests.
 */
final class RangeMutants {

    private static final String MODEL = "testkit.ranges.RangeModelTest.every_history_satisfies_the_guarantees";
    private static final String STEPS = "ranges.machine.TransferStepsTest.";

    private RangeMutants() {}

    private static Mutant of(String type, String name, String breaks, String original, String replacement) {
        return Mutant.ranges(type, name, breaks, original, replacement).foundBy(MODEL);
    }

    static List<Mutant> commits() {
        return List.of(
                of(
                        "machine/Commits",
                        "READ_NOT_VERIFIED",
                        "a transaction commits although a key that it read has a newer version",
                        "if (changed != null) {",
                        "if (changed != null && !keys.isOneKey()) {"),
                of(
                        "machine/Commits",
                        "SPAN_NOT_VERIFIED",
                        "only the first key of a span that was read is verified",
                        "while (chains.hasNext()) {",
                        "if (chains.hasNext()) {"),
                of(
                        "machine/Commits",
                        "READ_PASSES_A_HELD_WRITE",
                        "a transaction commits although a key that it read is held for writing",
                        "return held(keys.start(), writer);",
                        ""),
                of(
                        "machine/RangeState",
                        "READ_IGNORES_HELD_WRITES",
                        "a read is treated as valid beyond the timestamp of a held write",
                        "return writer == null ? clock : writer.getTimestamp() - 1;",
                        "return clock;"),
                of(
                        "machine/Commits",
                        "WRITE_PASSES_A_HELD_READ",
                        "a key that is held for reading is written",
                        "state.preparedTransactions.reader(key);",
                        "null;"),
                of(
                        "machine/PreparedTransactions",
                        "WRITE_PASSES_A_HELD_SPAN",
                        "a key in a span that is held for reading is written",
                        "spans.add(Span.of(read.getKeys()));",
                        ""),
                of(
                        "machine/RangeMachine",
                        "DECIDED_BELOW_PREPARED",
                        "a commit's timestamp may be below a timestamp from the prepare phase",
                        "command.getSeen()));\n        if",
                        "command.hasDecide() ? 0 : command.getSeen()));\n        if"),
                of(
                        "machine/Commits",
                        "FINISH_DOES_NOT_RAISE_CLOCK",
                        "keys are released while the range's clock is below their versions",
                        "state.advanceClock(decision.getTimestamp());",
                        ""),
                of(
                        "machine/Commits",
                        "DECIDED_AFTER_THE_END",
                        "a transaction commits after its deadline",
                        "state.clock > decide.getEnd()",
                        "false"),
                of(
                        "client/Commit",
                        "DECIDED_BY_THE_LATEST_END",
                        "a transaction may commit until the latest of its deadlines instead of the earliest",
                        ".min()",
                        ".max()"),
                of(
                        "machine/Commits",
                        "ASKED_TOO_EARLY",
                        "a transaction is reported as aborted before its deadline",
                        "state.clock > holder.getEnd()",
                        "true"),
                of(
                        "client/TransactionResolver",
                        "FORGOTTEN_TOO_EARLY",
                        "a commit decision is forgotten before all participants have finished the commit",
                        "commit.getTimestamp())",
                        "commit.getTimestamp()).applyToEither(Futures.done(), first -> first)"),
                of(
                        "client/Commit",
                        "CLIENT_BELIEVES_ASK",
                        "a client whose commit response is lost trusts a status query for the outcome",
                        "setDecide(decide))",
                        """
                        setDecide(decide))
                        .exceptionallyCompose(lost -> caller.groups.sleep(3_000_000_000L)
                                .thenCompose(slept -> propose(coordinator, Request.newBuilder().setTime(time)
                                        .setAsk(prepared.get(0).answer().getHolder())))
                                .thenCompose(asked -> asked.answer().getStatus() == Status.LATE
                                        ? completedFuture(asked) : failedFuture(lost)))"""),
                of(
                        "client/Commit",
                        "READERS_ARE_NOT_CHECKED",
                        "the reads of a read-only transaction are not checked for changes",
                        "return check();",
                        "return completedFuture(UNCHANGED);"),
                of(
                        "machine/RangeState",
                        "HELD_LOST_IN_SNAPSHOT",
                        "a snapshot forgets the prepared transactions",
                        "state.preparedTransactions.add(Messages.next(in, Held.parser()));",
                        "Messages.next(in, Held.parser());"),
                of(
                        "machine/RangeState",
                        "DECIDED_LOST_IN_SNAPSHOT",
                        "a snapshot forgets the commits that are not finished",
                        "state.decided.put(decision.getTransaction(), decision);",
                        ""),
                of(
                        "upkeep/RangeMaintainer",
                        "DEAD_CLIENT_HOLDS_FOR_EVER",
                        "the clock of an idle coordinator is never advanced",
                        "resolve(range, holder, true)",
                        "resolve(range, holder, false)"));
    }

    static List<Mutant> reads() {
        return List.of(
                of(
                        "machine/Commits",
                        "CHECKED_KEY_IS_NOT_HELD",
                        "a key that a transaction only checks may change before the commit",
                        "part.addReads(readNow(state, update.getKey()));",
                        ""),
                of(
                        "client/Time",
                        "WAITS_FOR_A_WRONG_CLOCK",
                        "commits wait for a timestamp that is far in the future",
                        "if (isFromWrongClock(timestamp)) {",
                        "if (false) {"),
                of(
                        "client/TransactionResolver",
                        "WRONG_CLOCK_KEEPS_LOCKS",
                        "prepared transactions do not expire while a range's clock is ahead",
                        "caller.time.isFromWrongClock(answer.getClock())",
                        "false"),
                of(
                                "upkeep/Maintenance",
                                "CLOCK_IS_NOT_REPORTED",
                                "a new client starts a view at a timestamp that a range has forgotten",
                                "clockReport.run(caller::reportClock);",
                                "")
                        .foundBy(
                                "ranges.upkeep.MaintenanceTest.a_new_client_starts_its_view_at_the_clock_of_a_range_that_is_ahead"),
                of(
                                "machine/DiskRange",
                                "WRITTEN_WITHIN_A_SLOT",
                                "a replica writes the effects of a slot without the slot's number",
                                "if (isInSlot) {",
                                "if (false) {")
                        .foundBy("testkit.ranges.RangeReplicasTest.a_replica_in_a_store_equals_a_replica_in_the_heap"),
                of(
                                "client/Time",
                                "SLOW_TIME_IS_BELIEVED",
                                "the time in a slow response is trusted and advances the clocks of the"
                                        + " ranges too far",
                                "tripNanos <= usualNanos",
                                "true")
                        .foundBy("ranges.client.TimeTest.the_time_is_requested_again_after_a_slow_response"),
                of(
                        "client/RangeClient",
                        "GET_PASSES_A_HELD_WRITE",
                        "a single read does not wait for a held write",
                        "met.size() > 1",
                        "true"),
                of(
                        "machine/Reads",
                        "VIEW_AHEAD_OF_THE_CLOCK",
                        "a range serves a view at a timestamp that is ahead of its clock",
                        "if (at > state.clock) {",
                        "if (false) {"),
                of(
                        "machine/Reads",
                        "VIEW_IGNORES_HELD_WRITES",
                        "a view ignores a held write that may commit before the view's timestamp",
                        "writer.getTimestamp() <= at || ",
                        ""),
                of(
                        "client/SnapshotRead",
                        "VIEW_MISSES_OWN_WRITES",
                        "a view may be older than the data that its client has already seen",
                        "long seen = client.caller.seen();",
                        "long seen = 0;"),
                of(
                        "client/ClientTransaction",
                        "COMMIT_WAIT_SKIPPED",
                        "a commit is acknowledged before its timestamp is in the past",
                        "if (newest == 0) {",
                        "if (true) {"),
                of(
                                "client/SnapshotRead",
                                "VIEW_TELLS_THE_FUTURE",
                                "a view returns before the timestamps of the versions that it read are in"
                                        + " the past",
                                "ageMicros == 0 && newest > 0",
                                "false")
                        .foundBy(
                                "ranges.client.TimeTest.a_view_ends_only_after_the_timestamps_it_has_read_are_certainly_in_the_past"),
                of(
                        "client/Cache",
                        "CACHE_KEEPS_WHAT_HAS_CHANGED",
                        "a cache does not evict the keys that are reported as changed",
                        "changes.getKeysList().forEach(this::remove);",
                        ""));
    }

    static List<Mutant> transfers() {
        return List.of(
                of(
                        "machine/TransferSteps",
                        "OPENED_BEFORE_DRAINED",
                        "keys are transferred to another range while they are held",
                        "if (held != null) {",
                        "if (false) {"),
                of(
                        "machine/TransferSteps",
                        "CLOCK_NOT_HANDED_OVER",
                        "the receiving range's clock may be below that of the sending range",
                        "state.advanceClock(giversClock);",
                        ""),
                of(
                        "machine/TransferSteps",
                        "SEALED_KEYS_ARE_WRITTEN",
                        "a sealed range keeps its keys",
                        "state.span = state.span.below(given(state).start());",
                        ""),
                of(
                                "upkeep/RangeMaintainer",
                                "REMOVED_WITH_A_COMMIT",
                                "an emptied range is removed before its commits are finished",
                                "getDecisionsCount() > 0",
                                "getDecisionsCount() < 0")
                        .foundBy(
                                "ranges.upkeep.RangeMaintainerTest.an_emptied_range_stays_until_its_commits_are_finished"),
                of(
                                "machine/Versions",
                                "DELETED_KEY_RETURNS",
                                "a deletion is garbage-collected before the receiving range has it",
                                "!version.hasValue() && keepsDeletions",
                                "false")
                        .foundBy(STEPS + "a_key_that_is_deleted_during_a_long_transfer_stays_deleted"),
                of(
                                "machine/TransferSteps",
                                "REMOVED_RANGE_OPENS_AGAIN",
                                "a removed range whose group was created again receives keys",
                                "taking.getToken() == step.getToken()",
                                "true")
                        .foundBy(STEPS + "a_group_recreated_by_a_late_driver_receives_no_keys"));
    }
}
