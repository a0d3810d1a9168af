/** The services that a host provides to backups. This package is internal. */
@NullMarked
package dev.multipaxos.runtime.host.backup;

import org.jspecify.annotations.NullMarked;
