/**
 * Runs many groups in one process ({@code docs/internals/hosts.md}). Each group is a runtime node. The host owns the
 * expensive resources: threads, sockets and the journal. Start with {@link dev.multipaxos.runtime.host.HostLoop}.
 */
@NullMarked
package dev.multipaxos.runtime.host;

import org.jspecify.annotations.NullMarked;
