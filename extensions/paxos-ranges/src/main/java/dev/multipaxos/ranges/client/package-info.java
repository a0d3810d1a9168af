/**
 * Implements reads and commits as non-blocking steps, so that a simulation can run them. Applications should not use
 * this package.
 */
@NullMarked
package dev.multipaxos.ranges.client;

import org.jspecify.annotations.NullMarked;
