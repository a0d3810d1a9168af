/** Writes and reads snapshot files. Internal. */
@NullMarked
package dev.multipaxos.storage.snapshot;

import org.jspecify.annotations.NullMarked;
