/** Reads and commits as steps that never wait, so that a simulation can run them. Not for applications. */
@NullMarked
package dev.multipaxos.ranges.client;

import org.jspecify.annotations.NullMarked;
