/** Internal: the replicated state, and the execution of chosen slots and of queries on it. */
@NullMarked
package dev.multipaxos.runtime.state;

import org.jspecify.annotations.NullMarked;
