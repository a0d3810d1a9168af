/** The part that a host plays in backups. This package is internal. */
@NullMarked
package dev.multipaxos.runtime.host.backup;

import org.jspecify.annotations.NullMarked;
