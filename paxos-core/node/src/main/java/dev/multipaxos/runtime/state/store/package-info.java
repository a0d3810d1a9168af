/** Internal: the life cycle of a state machine's own store, and the queries that run on its views. */
@NullMarked
package dev.multipaxos.runtime.state.store;

import org.jspecify.annotations.NullMarked;
