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
                        "a command from another node or a client leaks one byte of the request budget when"
                                + " it is proposed",
                        "requestBudget.leave(chunk.count(), chunk.bytes());\n" + "            origin.proposed",
                        "requestBudget.leave(chunk.count(), chunk.bytes() - 1);\n" + "            origin.proposed"),
                runtime(
                        "calls/ClientQueries",
                        "QUERY_KEEPS_A_BYTE",
                        "a client's query leaks one byte of the request budget",
                        "taken.leave(1, bytes);",
                        "taken.leave(1, bytes - 1);"),
                runtime(
                        "calls/Forwarder",
                        "REFUSED_FORWARD_KEEPS_ITS_ROOM",
                        "commands that are forwarded to a node that does not lead never release their"
                                + " request budget",
                        "leads ? size - pieces.bytes() : size",
                        "leads ? size - pieces.bytes() : 0"),
                runtime(
                        "calls/ClientService",
                        "CLOSED_CLIENT_KEPT",
                        "a disconnected client stays in the table of clients",
                        "clients.remove(connection);",
                        "clients.get(connection);"),
                runtime(
                        "calls/Call",
                        "ANSWERED_CALL_KEEPS_A_BYTE",
                        "a successful call leaks one byte of the request budget",
                        "completeFuture(T answer) {\n" + "        requestBudget.leave(1, bytes);",
                        "completeFuture(T answer) {\n" + "        requestBudget.leave(1, bytes - 1);"),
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
                                    answered(readIndexRound\
                        """,
                        """
                        inFlight.get(token);
                                if (readIndexRound != null) {
                                    answered(readIndexRound\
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
                        "calls/Batcher",
                        "WAITING_BYTES_CREEP",
                        "when commands enter a batch, the count of waiting bytes stays one byte too high",
                        "waitingBytes -= next.bytes();",
                        "waitingBytes -= next.bytes() - 1;"),
                runtime(
                        "calls/ForwardedProposals",
                        "FORWARDED_BYTES_CREEP",
                        "a forwarded call releases one byte less than it acquired",
                        "bytes -= gone ? call.payload().length() : 0;",
                        "bytes -= gone ? call.payload().length() - 1 : 0;"),
                runtime(
                        "calls/ClientOutcomes",
                        "CLOSED_SESSION_STILL_WATCHED",
                        "the subscription to a session's results is kept after the session has ended",
                        "bySession.remove(session);\n            connection",
                        "connection"),
                runtime(
                        "execution/Applier",
                        "APPLY_BACKLOG_CREEPS",
                        "an executed slot releases less of the apply backlog than it acquired",
                        "-(value.bytes() + SLOT_OVERHEAD_BYTES)",
                        "-value.bytes()"),
                runtime(
                        "loop/RequestBudget",
                        "REFUSED_CALL_IS_COUNTED",
                        "a call that is rejected for overload still counts against the request budget",
                        "COUNT.addAndGet(this, -calls);\n            return",
                        "return"),
                runtime(
                        "calls/Forwarder",
                        "FORWARD_STAYS_FULL",
                        "bytes that were already forwarded to the leader still count towards the next frame",
                        "calls.clear();\n        bytes = 0;",
                        "calls.clear();"),
                runtime(
                        "calls/PendingReads",
                        "LEASED_READS_KEPT",
                        "reads that were served under a lease stay queued and are served repeatedly",
                        "waiting.addAll(leased);\n        }\n        leased.clear();",
                        "waiting.addAll(leased);\n        }"),
                core(
                        "Proposer",
                        "BYTES_IN_FLIGHT_CREEP",
                        "a chosen slot releases one byte less than it acquired",
                        "bytesInFlight -= log.value(slot).bytes();",
                        "bytesInFlight -= log.value(slot).bytes() - 1;"),
                runtime(
                                "snapshot/SnapshotSender",
                                "RECEIVER_NEVER_GIVEN_UP",
                                "a completed snapshot transfer never times out, so it prevents log"
                                        + " truncation permanently",
                                silent,
                                silent + " && !sending.over")
                        .foundBy(
                                "runtime.snapshot.SnapshotTransferTest.the_log_after_a_snapshot_is_kept_until_the_receiver_has_fetched_that_log_or_timed_out"));
    }
}
