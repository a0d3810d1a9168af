/** Distributed locks, leader election and a queue. See {@code docs/guide/locks.md}. */
@NullMarked
package dev.multipaxos.examples.locks;

import org.jspecify.annotations.NullMarked;
