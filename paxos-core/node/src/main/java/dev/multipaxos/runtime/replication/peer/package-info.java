/**
 * The node's identity, the admission of peers, and outgoing frames. Start with {@link
 * dev.multipaxos.runtime.replication.peer.PeerGate}. {@link dev.multipaxos.runtime.replication.peer.Handshake} and
 * {@link dev.multipaxos.runtime.replication.peer.KnownStorage} decide whether a peer may vote with the data directory
 * that it presents.
 * <p>Callers must process a frame only if {@code Handshake} accepts the frame's envelope.
 */
@NullMarked
package dev.multipaxos.runtime.replication.peer;

import org.jspecify.annotations.NullMarked;
