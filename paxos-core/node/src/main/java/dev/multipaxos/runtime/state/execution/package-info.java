/**
 * Maintains the replicated state: executes chosen slots, serves reads, and captures and restores snapshots. Start
 * reading at {@link dev.multipaxos.runtime.state.execution.Execution}, then {@link
 * dev.multipaxos.runtime.state.execution.Applier}, which runs the execution on the apply thread.
 *
 * <p>Callers must pass each slot exactly once, in order. Once the node has started, only the apply thread may access
 * the state machine.
 */
@NullMarked
package dev.multipaxos.runtime.state.execution;

import org.jspecify.annotations.NullMarked;
