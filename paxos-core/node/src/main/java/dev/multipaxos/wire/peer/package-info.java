/** The encodings of the handshake and of messages between members. Internal. */
@NullMarked
package dev.multipaxos.wire.peer;

import org.jspecify.annotations.NullMarked;
