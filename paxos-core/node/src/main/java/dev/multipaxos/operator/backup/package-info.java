/** Internal: takes full and continuous backups of a running cluster. */
@NullMarked
package dev.multipaxos.operator.backup;

import org.jspecify.annotations.NullMarked;
