/**
 * Internal: the life cycle of a state machine's own store (its database), and the queries that run on its views
 * (immutable images of its state).
 */
@NullMarked
package dev.multipaxos.runtime.store;

import org.jspecify.annotations.NullMarked;
