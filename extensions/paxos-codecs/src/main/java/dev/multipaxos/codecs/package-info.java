/** Codecs for JSON and Protocol Buffers. */
@NullMarked
package dev.multipaxos.codecs;

import org.jspecify.annotations.NullMarked;
