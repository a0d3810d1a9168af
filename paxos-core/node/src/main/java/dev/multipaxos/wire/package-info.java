/** The Protocol Buffers schema and codecs for all data that is stored or is sent between processes. */
@NullMarked
package dev.multipaxos.wire;

import org.jspecify.annotations.NullMarked;
