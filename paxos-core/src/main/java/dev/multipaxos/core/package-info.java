/**
 * The protocol as a pure state machine that turns inputs into effects, without threads, clocks, randomness or I/O.
 *
 * <p>Applications should not use the types of this package. They are public for the other packages and modules of this
 * library. Use {@code dev.multipaxos} instead. That API exposes only one type of this package, {@link
 * dev.multipaxos.core.Ballot}, which appears in status reports.
 */
@NullMarked
package dev.multipaxos.core;

import org.jspecify.annotations.NullMarked;
