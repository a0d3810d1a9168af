/** Distributed locks, leader election and a queue. Deprecated: new programs use {@code paxos-locks}. */
@NullMarked
package dev.multipaxos.examples.locks;

import org.jspecify.annotations.NullMarked;
