/** Buffers, writes, errors and background threads that the storage shares. Internal. */
@NullMarked
package dev.multipaxos.storage.io;

import org.jspecify.annotations.NullMarked;
