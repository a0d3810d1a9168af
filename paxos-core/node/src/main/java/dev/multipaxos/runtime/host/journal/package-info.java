/**
 * The shared journal of a host. This package manages each group's part of the journal, stores small snapshots in the
 * journal, and compacts the journal.
 */
@NullMarked
package dev.multipaxos.runtime.host.journal;

import org.jspecify.annotations.NullMarked;
