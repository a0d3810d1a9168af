/** Internal: verifies backups, and builds a new cluster from a backup or from surviving members. */
@NullMarked
package dev.multipaxos.operator.restore;

import org.jspecify.annotations.NullMarked;
