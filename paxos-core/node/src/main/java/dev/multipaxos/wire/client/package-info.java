/** The encodings of client and operator messages. Internal. */
@NullMarked
package dev.multipaxos.wire.client;

import org.jspecify.annotations.NullMarked;
