/**
 * The building blocks of the event loop and its auxiliary threads. {@link dev.multipaxos.runtime.base.loop.Mailbox}
 * carries events to the loop, and {@link dev.multipaxos.runtime.base.loop.BatchQueue} carries work from the loop to
 * other threads.
 * <p>Callers must follow these rules:
 * <ul>
 * <li>Only the loop's thread calls the driver and drains the mailbox.
 * <li>A thread that publishes a value for the loop calls {@code Mailbox.poke} afterwards.
 * <li>Items added to a {@code BatchQueue} are pushed at the end of each iteration of the loop.
 * </ul>
 */
@NullMarked
package dev.multipaxos.runtime.base.loop;

import org.jspecify.annotations.NullMarked;
