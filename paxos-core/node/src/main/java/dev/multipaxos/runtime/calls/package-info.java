/**
 * Handles requests to a node from its application, from clients and from followers. Start reading at {@link
 * dev.multipaxos.runtime.calls.PendingProposals}, then {@link dev.multipaxos.runtime.calls.Batcher} and {@link
 * dev.multipaxos.runtime.calls.PendingReads}.
 *
 * <p>Callers must follow two rules:
 *
 * <ul>
 * <li>A call must be counted against the {@code RequestBudget}, which limits the pending calls, before the call is
 * passed to the event loop. Its share of the budget is released when its result is delivered.
 * <li>Code that removes a call from a table of pending calls must complete that call exactly once.
 * </ul>
 */
@NullMarked
package dev.multipaxos.runtime.calls;

import org.jspecify.annotations.NullMarked;
