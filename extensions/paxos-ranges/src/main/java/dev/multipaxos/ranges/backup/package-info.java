/** Reads and writes backup files, whose format is described in {@code ranges_backup.proto}. */
@NullMarked
package dev.multipaxos.ranges.backup;

import org.jspecify.annotations.NullMarked;
