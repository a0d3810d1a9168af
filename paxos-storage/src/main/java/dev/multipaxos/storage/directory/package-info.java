/** The data directory: its files, its free space, and preallocated segments. Internal. */
@NullMarked
package dev.multipaxos.storage.directory;

import org.jspecify.annotations.NullMarked;
