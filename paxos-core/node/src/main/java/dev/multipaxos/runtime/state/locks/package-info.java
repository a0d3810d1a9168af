/** Internal: the rules of the lock table, and the table that every group has beside the application's state. */
@NullMarked
package dev.multipaxos.runtime.state.locks;

import org.jspecify.annotations.NullMarked;
