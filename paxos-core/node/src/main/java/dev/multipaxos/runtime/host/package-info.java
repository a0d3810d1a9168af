/**
 * Runs many groups in one process ({@code docs/internals/hosts.md}). The host runs one node for each group. The host
 * owns the expensive resources: threads, sockets and the journal. Start with {@link
 * dev.multipaxos.runtime.host.HostLoop}.
 */
@NullMarked
package dev.multipaxos.runtime.host;

import org.jspecify.annotations.NullMarked;
