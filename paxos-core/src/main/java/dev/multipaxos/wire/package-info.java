/** The Protocol Buffers schema and codecs for all data that is sent between processes or stored. */
@NullMarked
package dev.multipaxos.wire;

import org.jspecify.annotations.NullMarked;
