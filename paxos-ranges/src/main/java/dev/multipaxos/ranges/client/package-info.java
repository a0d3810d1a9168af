/** Implements reads and commits as non-blocking steps, so that a simulation can run them. Not for applications. */
@NullMarked
package dev.multipaxos.ranges.client;

import org.jspecify.annotations.NullMarked;
