/** File-based durable storage for the acceptor. The format is described in {@code docs/internals/storage.md}. */
@NullMarked
package dev.multipaxos.storage;

import org.jspecify.annotations.NullMarked;
