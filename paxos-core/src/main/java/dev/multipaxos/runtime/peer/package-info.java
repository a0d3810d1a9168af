/**
 * The node's identity, the admission of peers, and outgoing frames. Start with {@link
 * dev.multipaxos.runtime.peer.PeerGate}. {@link dev.multipaxos.runtime.peer.Handshake} and {@link
 * dev.multipaxos.runtime.peer.KnownStorage} decide which storages may vote.
 * <p>Callers must process a frame only if the handshake accepts its envelope.
 */
@NullMarked
package dev.multipaxos.runtime.peer;

import org.jspecify.annotations.NullMarked;
