/**
 * Many groups in one process ({@code docs/internals/hosts.md}). Each group is a node of the runtime; the host owns what
 * costs: threads, sockets and the journal. Begin with {@link dev.multipaxos.runtime.host.HostLoop}.
 */
@NullMarked
package dev.multipaxos.runtime.host;

import org.jspecify.annotations.NullMarked;
