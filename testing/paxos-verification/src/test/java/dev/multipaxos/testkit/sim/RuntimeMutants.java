package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.runtime;
import static dev.multipaxos.testkit.sim.Mutant.sender;

import java.util.List;

/** Bugs in {@code dev.multipaxos.runtime}: in sessions and in the handling of pending requests. */
final class RuntimeMutants {

    /** This bug is in the one method by which both members and clients classify a failed command. */
    static final Mutant SUBMITTED_ONCE_IS_NOT_APPLIED = sender(
            "SessionCall",
            "SUBMITTED_ONCE_IS_NOT_APPLIED",
            "a member or client reports a command as not executed although one copy has reached a leader",
            "case NONE -> submissions() > 0;",
            "case NONE -> submissions() > 1;");

    private RuntimeMutants() {}

    /** Bugs that appear when the event loop itself calls fsync on the journal. */
    static List<Mutant> loop() {
        return List.of(runtime(
                "replication/journal/JournalJob",
                "LOOP_FORCES_LATE",
                "when the event loop itself calls fsync, it sends the waiting messages before the fsync instead of"
                        + " after it",
                "context.flush();\n" + "            if (writeOnLoop()) {",
                "context.durable(ticket);\n" + "            if (writeOnLoop()) {"));
    }

    /** Bugs in sessions, log time and the order of execution. */
    static List<Mutant> sessions() {
        return List.of(
                runtime(
                        "state/execution/Execution",
                        "ANSWERS_NOT_REMEMBERED",
                        "a duplicate command is executed again",
                        "sessions.putResult(command.session(), command.sequence(), result);",
                        ""),
                runtime(
                        "state/session/Sessions",
                        "FLOOR_IGNORED",
                        "a duplicate command is executed again if it arrives after the session has discarded the"
                                + " original's result",
                        "if (sequence < session.floor) {",
                        "if (sequence < 0) {"),
                runtime(
                        "state/session/Sessions",
                        "WINDOW_IGNORED",
                        "a session executes a command whose sequence number is too far ahead of the oldest stored"
                                + " result",
                        "if (sequence - session.floor >= window) {",
                        "if (sequence - session.floor == Long.MAX_VALUE) {"),
                runtime(
                        "state/session/Sessions",
                        "LOG_TIME_FALLS",
                        "log time goes backwards when a batch has a lower timestamp than an earlier batch",
                        "logTimeMillis = Math.max(logTimeMillis, stampMillis);",
                        "logTimeMillis = stampMillis;"),
                runtime(
                        "state/execution/Execution",
                        "LOG_TIME_OF_ITS_OWN",
                        "a node uses its own clock as log time",
                        "sessions.beginBatch(slot, chosen.stampMillis());",
                        "sessions.beginBatch(slot, System.currentTimeMillis());"),
                runtime(
                        "state/execution/Execution",
                        "SESSION_EXPIRES_IN_USE",
                        "sessions are checked for expiry before a batch's commands renew them, so a session in use can"
                                + " expire",
                        "sessions.touch(command.session());",
                        ""),
                runtime(
                        "state/execution/Execution",
                        "SESSIONS_NEVER_EXPIRE",
                        "idle sessions never expire",
                        "        sessions.expire();\n",
                        ""),
                runtime(
                        "state/session/Sessions",
                        "SESSION_EXPIRES_EARLY",
                        "a session expires when its timeout is reached instead of when it is exceeded",
                        "<= timeoutMillis) {",
                        "< timeoutMillis) {"),
                runtime(
                        "state/session/Sessions",
                        "ONE_SESSION_TOO_MANY",
                        "the session table holds one session more than its limit",
                        "if (byLastUse.size() >= sessionsMax) {",
                        "if (byLastUse.size() > sessionsMax) {"),
                runtime(
                        "state/session/SessionsByUse",
                        "WRONG_SESSION_GOES",
                        "a full session table evicts the oldest session instead of the least recently used",
                        "            unlink(found);\n            link(found);\n",
                        ""),
                runtime(
                        "state/session/Sessions",
                        "ANSWERS_WITHOUT_BOUND",
                        "the results that sessions keep for retried commands are not limited in total size",
                        "while (resultBytes > resultBytesMax) {",
                        "while (resultBytes > Long.MAX_VALUE - 1) {"),
                runtime(
                        "state/session/Sessions",
                        "SMALL_SESSION_GOES",
                        "when the sessions' stored results exceed the size limit, the smallest session is evicted"
                                + " instead of the largest",
                        "byLastUse.stream().max(byBytes())",
                        "byLastUse.stream().min(byBytes())"),
                runtime(
                        "state/session/Session",
                        "ANSWERS_BELOW_THE_FLOOR_KEPT",
                        "a session keeps a result that it should discard, and later returns that result for a different"
                                + " command",
                        "                results[index(sequence)] = null;\n",
                        ""),
                runtime(
                        "state/session/Session",
                        "ANSWERS_LOST_IN_GROWING",
                        "a session loses its stored results when its result buffer grows",
                        "grown[(int) (sequence & (capacity - 1))] = results[index(sequence)];",
                        ""),
                runtime(
                        "state/execution/Execution",
                        "BATCH_BACKWARDS",
                        "the commands of a batch are executed in reverse order",
                        "return new CommandReader(chosen.commands());",
                        "List<Command> backwards = new ArrayList<>();"
                                + " dev.multipaxos.wire.Commands.forEach(chosen.commands(), each -> backwards.add(0, each));"
                                + " return new CommandReader(dev.multipaxos.wire.Commands.encode(backwards));"),
                runtime(
                        "state/clock/LogClock",
                        "STAMP_NOT_HELD_BACK",
                        "log time follows a wall clock that jumps ahead",
                        "Math.min(wall, time + NEAR_MILLIS)",
                        "wall"),
                runtime(
                                "state/clock/SessionGrace",
                                "OUTAGE_COUNTS_AGAINST_SESSIONS",
                                "a new leader counts the time without a leader towards the session timeout",
                                "if (!ids.isEmpty()) {",
                                "if (ids.size() < 0) {")
                        .foundBy(
                                "runtime.calls.SessionGraceTest.one_batch_renews_the_sessions_after_an_outage_of_any_length"),
                runtime(
                                "state/session/Sessions",
                                "DEAD_SESSION_RENEWED_AT_EVERY_ELECTION",
                                "repeated elections keep the session of a dead client open",
                                "session.silentMillis + (logTimeMillis",
                                "(logTimeMillis")
                        .foundBy(
                                "runtime.calls.SessionGraceTest.a_session_expires_across_repeated_outages_once_the_uptime_adds_up_to_its_timeout"));
    }

    /** Bugs that give a caller a wrong response or no response. */
    static List<Mutant> calls() {
        return List.of(
                sender(
                        "SessionSender",
                        "RETRIED_UNDER_A_NEW_NUMBER",
                        "a retried command gets a new sequence number, so it can be executed twice",
                        "long floor = Math.min(",
                        """
                        if (call.submissions() > 0 && session.hasCapacity()) {
                            call.numbered(session.id(), session.next());
                            session.add(call);
                        }
                        long floor = Math.min(\
                        """),
                SUBMITTED_ONCE_IS_NOT_APPLIED,
                sender(
                        "ClientSession",
                        "ANSWER_TO_ANOTHER_CALL",
                        "a call receives another command's result, because sequence numbers are not compared",
                        "call != null && call.sequence() == sequence",
                        "call != null"),
                runtime(
                        "calls/ProposalOutcomes",
                        "SESSION_OF_ANOTHER",
                        "a node adopts a session that another node opened",
                        "if (nonce == 0 || command.session() != nonce) {",
                        "if (nonce == 0) {"),
                runtime(
                        "calls/MemberPort",
                        "CALLS_OF_A_LOST_SESSION_HANG",
                        "the calls of an expired session never complete",
                        "call.expireSession();",
                        ""),
                runtime(
                        "calls/MemberPort",
                        "REFUSED_FOR_ANOTHER_FORWARD",
                        "when the leader rejects one message of forwarded commands, the follower treats its other"
                                + " messages as rejected too",
                        "&& call.forward() == id) {",
                        "&& call.forward() != 0) {"),
                runtime(
                        "calls/ProposeCall",
                        "FORWARD_NEVER_LEFT",
                        "a call is reported as not executed although its command was forwarded to the leader and may"
                                + " be executed",
                        "        forward = inForward;\n        submissions++;\n",
                        "        forward = inForward;\n"),
                runtime(
                        "calls/Batcher",
                        "REFUSED_AND_PROPOSED",
                        "a leader proposes a follower's forwarded commands, but tells the follower that they were"
                                + " rejected",
                        "leave(chunk, nowNanos);",
                        "leave(chunk, nowNanos); if (chunk.frame() != null) chunk.frame().onDropped(chunk.count());"),
                runtime(
                        "calls/ProposeCall",
                        "OWN_CALL_NEVER_LEFT",
                        "a call on the leader is reported as not executed although the leader has proposed its command",
                        "        stage = Stage.AWAY;\n        submissions++;\n",
                        "        stage = Stage.AWAY;\n"),
                runtime(
                        "calls/Batcher",
                        "DROPPED_AND_PROPOSED",
                        "a leader steps down and reports its queued commands as dropped, but proposes them when it"
                                + " leads again",
                        "waiting.removeIf(chunk -> true, Batcher::drop);",
                        "waiting.removeIf(chunk -> { drop(chunk); return false; }, chunk -> {});"),
                runtime(
                        "calls/CommandIntake",
                        "OVERLOADED_AND_PROPOSED",
                        "a sender's commands are rejected for overload but still proposed",
                        "frame.onOverBudget(commands, leader);\n            return;",
                        "frame.onOverBudget(commands, leader);\n            commands.rewind();"),
                runtime(
                        "calls/ClientQueries",
                        "CLIENTS_READ_WHAT_IS_THERE",
                        "a client's linearizable query is answered from the node's local state, which may be stale",
                        "reads.add(query.terms().guarantee(), read);",
                        "reads.add(dev.multipaxos.wire.client.ReadTerms.Guarantee.LOCAL, read);"),
                runtime(
                        "calls/PendingReads",
                        "READ_BEFORE_EXECUTED",
                        "a read runs before the state machine has executed the log up to the read index",
                        "apply.read(slot, read, mayRespond);",
                        "apply.read(0, read, mayRespond);"),
                sender(
                        "SessionSender",
                        "DEADLINE_FORGOTTEN",
                        "the check for expired calls is not rescheduled, so the remaining calls can miss their"
                                + " deadlines",
                        "earliestDeadlineNanos = Math.min(earliestDeadlineNanos, deadlineNanos);",
                        ""),
                runtime(
                        "calls/PendingReads",
                        "WAITING_READS_HANG",
                        "a read that waits for a leader does not time out",
                        "        waiting.removeIf(read -> over(read, nowNanos, false));\n",
                        ""),
                runtime(
                        "state/execution/Applier",
                        "READ_ONE_SLOT_EARLY",
                        "a read runs when the state machine is still one slot short of the read index",
                        "if (slot <= apply.executed) {",
                        "if (slot <= apply.executed + 1) {"),
                runtime(
                        "calls/PendingReads",
                        "REFUSED_READ_RUNS",
                        "a read runs although the leader rejected it",
                        "if (reply.ready()) {",
                        "if (reply.slot() >= 0) {"),
                runtime(
                        "calls/PendingReads",
                        "READS_LOST_WITH_THEIR_LEADER",
                        "reads that should be sent to a new leader are dropped",
                        "                each.remove();\n" + "                waiting.addAll(readIndexRound.reads());",
                        "                each.remove();"));
    }
}
