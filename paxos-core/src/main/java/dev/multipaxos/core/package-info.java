/** The protocol as a pure state machine that turns inputs into effects, without threads, clocks, randomness or I/O. */
@NullMarked
package dev.multipaxos.core;

import org.jspecify.annotations.NullMarked;
