/** Internal: snapshots that are directories of a storage engine's files. */
@NullMarked
package dev.multipaxos.runtime.state.checkpoint;

import org.jspecify.annotations.NullMarked;
