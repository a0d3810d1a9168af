/**
 * Checkers for linearizability and serializability. To check linearizability, record a {@link
 * dev.multipaxos.testkit.history.History} with a {@link dev.multipaxos.testkit.history.Recorder}, describe the
 * sequential behavior with a {@link dev.multipaxos.testkit.history.Specification}, and run the {@link
 * dev.multipaxos.testkit.history.LinearizabilityChecker}. If the log order is known, use the {@link
 * dev.multipaxos.testkit.history.WitnessChecker}. See {@code docs/guide/linearizability.md}.
 *
 * <p>To check serializability, record each attempt as a {@link dev.multipaxos.testkit.history.Transaction} and run the
 * {@link dev.multipaxos.testkit.history.TransactionChecker}. See {@code docs/guide/linearizability.md}.
 */
@NullMarked
package dev.multipaxos.testkit.history;

import org.jspecify.annotations.NullMarked;
