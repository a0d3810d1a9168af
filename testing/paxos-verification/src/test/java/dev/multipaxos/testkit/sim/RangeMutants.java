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
                        "when a transaction has read a span of keys, the commit checks only the first key for changes",
                        "while (chains.hasNext()) {",
                        "if (chains.hasNext()) {"),
                of(
                        "machine/Commits",
                        "READ_PASSES_A_HELD_WRITE",
                        "a transaction reads a key and commits although another transaction holds a write lock on that"
                                + " key",
                        "return held(keys.start(), writer);",
                        ""),
                of(
                        "machine/RangeState",
                        "READ_IGNORES_HELD_WRITES",
                        "a read claims to be valid up to the range's clock, although a prepared write may commit before"
                                + " that timestamp",
                        "return writer == null ? clock : writer.getTimestamp() - 1;",
                        "return clock;"),
                of(
                        "machine/Commits",
                        "WRITE_PASSES_A_HELD_READ",
                        "a transaction writes a key that a prepared transaction has read and locked",
                        "state.preparedTransactions.reader(key);",
                        "null;"),
                of(
                        "machine/PreparedTransactions",
                        "WRITE_PASSES_A_HELD_SPAN",
                        "a transaction writes a key within a span of keys that a prepared transaction has read and"
                                + " locked",
                        "spans.add(Span.of(read.getKeys()));",
                        ""),
                of(
                        "machine/RangeMachine",
                        "DECIDED_BELOW_PREPARED",
                        "a transaction can commit with a lower timestamp than the one at which a range prepared it",
                        "command.getSeen()));\n        if",
                        "command.hasDecide() ? 0 : command.getSeen()));\n        if"),
                of(
                        "machine/Commits",
                        "FINISH_DOES_NOT_RAISE_CLOCK",
                        "a range unlocks the keys of a committed transaction without advancing its clock to the commit"
                                + " timestamp",
                        "state.advanceClock(decision.getTimestamp());",
                        ""),
                of(
                        "machine/Commits",
                        "DECIDED_AFTER_THE_END",
                        "a transaction commits after its deadline, when another range may already have aborted it",
                        "state.clock > decide.getEnd()",
                        "false"),
                of(
                        "client/Commit",
                        "DECIDED_BY_THE_LATEST_END",
                        "a transaction's ranges each set a deadline, and the commit uses the latest deadline instead of"
                                + " the earliest",
                        ".min()",
                        ".max()"),
                of(
                        "machine/Commits",
                        "ASKED_TOO_EARLY",
                        "the coordinator reports a transaction as aborted before its deadline, while it can still"
                                + " commit",
                        "state.clock > holder.getEnd()",
                        "true"),
                of(
                        "client/TransactionResolver",
                        "FORGOTTEN_TOO_EARLY",
                        "the coordinator forgets a commit before all ranges have applied it",
                        "commit.getTimestamp())",
                        "commit.getTimestamp()).applyToEither(Futures.done(), first -> first)"),
                of(
                        "client/Commit",
                        "CLIENT_BELIEVES_ASK",
                        "a client gets no response to its commit and asks the coordinator for the outcome. The"
                                + " coordinator has already forgotten the commit and reports an abort",
                        "setDecide(decide))",
                        """
                        setDecide(decide))
                        .exceptionallyCompose(lost -> caller.groups.sleep(3_000_000_000L)
                                .thenCompose(slept -> propose(coordinator, Request.newBuilder().setTime(time)
                                        .setAsk(prepared.get(0).response().getHolder())))
                                .thenCompose(asked -> asked.response().getStatus() == Status.LATE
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
                        "a coordinator's snapshot omits the commits that other ranges have not applied yet",
                        "state.decided.put(decision.getTransaction(), decision);",
                        ""),
                of(
                        "upkeep/RangeMaintainer",
                        "DEAD_CLIENT_HOLDS_FOR_EVER",
                        "the clock of an idle coordinator is never advanced, so a dead client's transaction never"
                                + " expires and keeps its locks",
                        "resolve(range, holder, true)",
                        "resolve(range, holder, false)"));
    }

    static List<Mutant> reads() {
        return List.of(
                of(
                        "machine/Commits",
                        "CHECKED_KEY_IS_NOT_HELD",
                        "a transaction does not lock a key if it only checks a condition on that key",
                        "part.addReads(readNow(state, update.getKey()));",
                        ""),
                of(
                        "client/Time",
                        "WAITS_FOR_A_WRONG_CLOCK",
                        "a client waits for its commit timestamp to pass, even if a wrong clock put it far in the"
                                + " future",
                        "if (isFromWrongClock(timestamp)) {",
                        "if (false) {"),
                of(
                        "client/TransactionResolver",
                        "WRONG_CLOCK_KEEPS_LOCKS",
                        "prepared transactions do not expire while their coordinator's clock is far ahead of real time",
                        "caller.time.isFromWrongClock(response.getClock())",
                        "false"),
                of(
                                "upkeep/Maintenance",
                                "CLOCK_IS_NOT_REPORTED",
                                "ranges do not publish their clocks, so a new client can read at a timestamp that is"
                                        + " too old",
                                "clockReport.run(caller::reportClock);",
                                "")
                        .foundBy(
                                "ranges.upkeep.MaintenanceTest.a_new_client_starts_its_view_at_the_clock_of_a_range_that_is_ahead"),
                of(
                                "machine/DiskRange",
                                "WRITTEN_WITHIN_A_SLOT",
                                "a replica saves its state in the middle of a slot instead of between slots",
                                "if (isInSlot) {",
                                "if (false) {")
                        .foundBy("testkit.ranges.RangeReplicasTest.a_replica_in_a_store_equals_a_replica_in_the_heap"),
                of(
                                "client/Time",
                                "SLOW_TIME_IS_BELIEVED",
                                "a client asks a host for the time and trusts even a slow response, so it overestimates"
                                        + " the time",
                                "tripNanos <= usualNanos",
                                "true")
                        .foundBy("ranges.client.TimeTest.the_time_is_requested_again_after_a_slow_response"),
                of(
                        "client/RangeClient",
                        "GET_PASSES_A_HELD_WRITE",
                        "a read outside a transaction does not wait for a prepared write to its key",
                        "met.size() > 1",
                        "true"),
                of(
                        "machine/Reads",
                        "VIEW_AHEAD_OF_THE_CLOCK",
                        "a range serves a snapshot read at a timestamp that its clock has not reached",
                        "if (at > state.clock) {",
                        "if (false) {"),
                of(
                        "machine/Reads",
                        "VIEW_IGNORES_HELD_WRITES",
                        "a snapshot read ignores a prepared write that may still commit at or before the read's"
                                + " timestamp",
                        "writer.getTimestamp() <= at || ",
                        ""),
                of(
                        "client/SnapshotRead",
                        "VIEW_MISSES_OWN_WRITES",
                        "a snapshot read can return older data than its client has already seen",
                        "long seen = client.caller.seen();",
                        "long seen = 0;"),
                of(
                        "client/ClientTransaction",
                        "COMMIT_WAIT_SKIPPED",
                        "a commit is acknowledged before its timestamp is certainly in the past",
                        "if (newest == 0) {",
                        "if (true) {"),
                of(
                                "client/SnapshotRead",
                                "VIEW_TELLS_THE_FUTURE",
                                "a snapshot read returns values whose timestamps may still be in the future",
                                "ageMicros == 0 && newest > 0",
                                "false")
                        .foundBy(
                                "ranges.client.TimeTest.a_view_ends_only_after_the_timestamps_it_has_read_are_certainly_in_the_past"),
                of(
                        "client/Cache",
                        "CACHE_KEEPS_WHAT_HAS_CHANGED",
                        "a client's read cache keeps keys that a range has reported as changed",
                        "changes.getKeysList().forEach(this::remove);",
                        ""));
    }

    static List<Mutant> transfers() {
        return List.of(
                of(
                        "machine/TransferSteps",
                        "OPENED_BEFORE_DRAINED",
                        "a split or merge hands keys over to another range while a prepared transaction still has them"
                                + " locked",
                        "if (held != null) {",
                        "if (false) {"),
                of(
                        "machine/TransferSteps",
                        "CLOCK_NOT_HANDED_OVER",
                        "a range that receives keys in a split or merge does not advance its clock to the sender's"
                                + " clock",
                        "state.advanceClock(giversClock);",
                        ""),
                of(
                        "machine/TransferSteps",
                        "SEALED_KEYS_ARE_WRITTEN",
                        "in a split or merge, the sending range keeps accepting reads and writes of the keys that it"
                                + " is handing over",
                        "state.span = state.span.below(given(state).start());",
                        ""),
                of(
                                "upkeep/RangeMaintainer",
                                "REMOVED_WITH_A_COMMIT",
                                "a merge removes an emptied range before the other ranges have applied the commits that"
                                        + " it coordinated",
                                "getDecisionsCount() > 0",
                                "getDecisionsCount() < 0")
                        .foundBy(
                                "ranges.upkeep.RangeMaintainerTest.an_emptied_range_stays_until_its_commits_are_finished"),
                of(
                                "machine/Versions",
                                "DELETED_KEY_RETURNS",
                                "during a split or merge, a key's tombstone is discarded before it reaches the"
                                        + " receiving range, so the key reappears",
                                "!version.hasValue() && keepsDeletions",
                                "false")
                        .foundBy(STEPS + "a_key_that_is_deleted_during_a_long_transfer_stays_deleted"),
                of(
                                "machine/TransferSteps",
                                "REMOVED_RANGE_OPENS_AGAIN",
                                "a delayed step of a split recreates a removed range, which then takes over keys",
                                "taking.getToken() == step.getToken()",
                                "true")
                        .foundBy(STEPS + "a_range_that_a_delayed_transfer_recreates_receives_no_keys"));
    }
}
