/** The shared journal of a host: each group's part of it, the small snapshots stored in it, and its compaction. */
@NullMarked
package dev.multipaxos.runtime.host.journal;

import org.jspecify.annotations.NullMarked;
