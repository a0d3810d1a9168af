package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.core;
import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/** Resource leaks. They have no visible effect until the resource is exhausted. */
final class LeakMutants {

    private LeakMutants() {}

    static List<Mutant> all() {
        String silent = "nowNanos - sending.heardNanos >= SILENT_NANOS_MAX";
        return List.of(
                runtime(
                        "calls/ClientOutcomes",
                        "CLIENT_NEVER_FORGOTTEN",
                        "a disconnected client stays in the table of clients that wait for results",
                        "byId.remove(connection)",
                        "byId.get(connection)"),
                runtime(
                        "calls/Batcher",
                        "BATCHED_BYTES_NOT_GIVEN_BACK",
                        "proposing a command from a client or another node leaks one byte of the request budget",
                        "chunk.bytes());\n        }\n    }",
                        "chunk.bytes() - 1);\n        }\n    }"),
                runtime(
                        "calls/ClientRequest",
                        "QUERY_KEEPS_A_BYTE",
                        "a client's query leaks one byte of the request budget",
                        "taken.leave(1, bytes);",
                        "taken.leave(1, bytes - 1);"),
                runtime(
                        "calls/CommandIntake",
                        "REFUSED_FORWARD_KEEPS_ITS_ROOM",
                        "commands that are forwarded to a node that does not lead never release their"
                                + " request budget",
                        "leave(pieces.checked(), bytes)",
                        "leave(pieces.checked(), 0)"),
                runtime(
                        "calls/RemoteClients",
                        "CLOSED_CLIENT_KEPT",
                        "a disconnected client stays in the table of clients",
                        "clients.remove(connection);",
                        "clients.get(connection);"),
                runtime(
                        "calls/Call",
                        "ANSWERED_CALL_KEEPS_A_BYTE",
                        "a successful call leaks one byte of the request budget",
                        "completeFuture(T result) {\n" + "        requestBudget.leave(1, bytes);",
                        "completeFuture(T result) {\n" + "        requestBudget.leave(1, bytes - 1);"),
                runtime(
                        "calls/Call",
                        "FAILED_CALL_KEEPS_ITS_ROOM",
                        "a failed call never releases its request budget",
                        "failFuture(Throwable cause) {\n" + "        requestBudget.leave(1, bytes);",
                        "failFuture(Throwable cause) {"),
                runtime(
                        "calls/PendingReads",
                        "ANSWERED_QUESTION_KEPT",
                        "a read index request is kept after it has been answered",
                        """
                        inFlight.remove(token);
                                if (readIndexRound != null) {
                                    completeRound(readIndexRound\
                        """,
                        """
                        inFlight.get(token);
                                if (readIndexRound != null) {
                                    completeRound(readIndexRound\
                        """),
                runtime(
                        "calls/PendingReads",
                        "REFUSED_QUESTION_KEPT",
                        "a read index request is kept after it has been rejected",
                        """
                        inFlight.remove(token);
                                if (readIndexRound != null) {
                                    waiting\
                        """,
                        """
                        inFlight.get(token);
                                if (readIndexRound != null) {
                                    waiting\
                        """),
                runtime(
                        "calls/CommandQueue",
                        "WAITING_BYTES_CREEP",
                        "when queued commands move into a batch, the count of queued bytes stays one byte too high",
                        "bytes -= entry.bytes();",
                        "bytes -= entry.bytes() - 1;"),
                runtime(
                        "calls/ForwardedProposals",
                        "FORWARDED_BYTES_CREEP",
                        "when a forwarded call ends, the count of forwarded bytes stays one byte too high",
                        "bytes -= gone ? call.payload().length() : 0;",
                        "bytes -= gone ? call.payload().length() - 1 : 0;"),
                runtime(
                        "calls/ClientOutcomes",
                        "CLOSED_SESSION_STILL_WATCHED",
                        "the subscription to a session's results is kept after the session has ended",
                        "bySession.remove(session);\n            connection",
                        "connection"),
                runtime(
                        "state/execution/Applier",
                        "APPLY_BACKLOG_CREEPS",
                        "when a slot is executed, the count of bytes that await execution stays too high",
                        "-(value.bytes() + SLOT_OVERHEAD_BYTES)",
                        "-value.bytes()"),
                runtime(
                        "base/loop/RequestBudget",
                        "REFUSED_CALL_IS_COUNTED",
                        "a call that is rejected for overload still counts against the request budget",
                        "COUNT.addAndGet(this, -calls);\n            return",
                        "return"),
                runtime(
                        "calls/Forwarder",
                        "FORWARD_STAYS_FULL",
                        "a follower does not reset its count of bytes to forward, so later messages seem full too"
                                + " early",
                        "calls.clear();\n        bytes = 0;",
                        "calls.clear();"),
                runtime(
                        "calls/PendingReads",
                        "LEASED_READS_KEPT",
                        "the first read that was served under a lease stays queued and is served repeatedly",
                        "waiting.addAll(leased);\n        }\n        leased.clear();",
                        "waiting.addAll(leased);\n        }\n        leased.subList(1, leased.size()).clear();"),
                core(
                        "Proposer",
                        "BYTES_IN_FLIGHT_CREEP",
                        "when a slot is chosen, the leader's count of bytes in flight stays one byte too high",
                        "inFlightBytes -= log.value(slot).bytes();",
                        "inFlightBytes -= log.value(slot).bytes() - 1;"),
                runtime(
                                "replication/snapshot/SnapshotSender",
                                "RECEIVER_NEVER_GIVEN_UP",
                                "after sending a snapshot, a node keeps the subsequent log for the receiver forever,"
                                        + " even if the receiver falls silent",
                                silent,
                                silent + " && !sending.done")
                        .foundBy(
                                "runtime.replication.snapshot.SnapshotTransferTest.the_log_after_a_snapshot_is_kept_until_the_receiver_has_fetched_that_log_or_timed_out"));
    }
}
