/**
 * Handles requests to a node from its application, from clients and from followers. Start reading at {@link
 * dev.multipaxos.runtime.calls.PendingProposals}, then {@link dev.multipaxos.runtime.calls.Batcher} and {@link
 * dev.multipaxos.runtime.calls.PendingReads}.
 *
 * <p>Callers must follow two rules:
 *
 * <ul>
 * <li>A call acquires its {@code RequestBudget} budget before it is added, and releases it when its result is
 *     delivered.
 * <li>Code that removes a call from a table must complete it, exactly once.
 * </ul>
 */
@NullMarked
package dev.multipaxos.runtime.calls;

import org.jspecify.annotations.NullMarked;
