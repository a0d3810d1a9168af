/**
 * Internal: runs the protocol as a node or a host. Each folder uses only those before it: {@code base}, {@code state},
 * {@code replication}, {@code calls}, {@code cluster}, {@code services}, {@code group}, {@code node}, {@code host} and
 * {@code status}. {@code docs/architecture.md} describes them. Start reading at {@link
 * dev.multipaxos.runtime.group.EventLoop}, which implements one turn of the event loop.
 */
@NullMarked
package dev.multipaxos.runtime;

import org.jspecify.annotations.NullMarked;
