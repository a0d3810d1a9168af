/** Distributed locks and leader election. See {@code docs/guide/locks.md}. */
@NullMarked
package dev.multipaxos.locks;

import org.jspecify.annotations.NullMarked;
