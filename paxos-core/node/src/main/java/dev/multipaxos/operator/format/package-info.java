/** Internal: reads and writes the files and directories of backups. */
@NullMarked
package dev.multipaxos.operator.format;

import org.jspecify.annotations.NullMarked;
