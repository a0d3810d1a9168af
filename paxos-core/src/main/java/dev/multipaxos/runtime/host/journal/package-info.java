/** The one journal of a host: each group's part of it, small snapshots in it, and how it is kept short. */
@NullMarked
package dev.multipaxos.runtime.host.journal;

import org.jspecify.annotations.NullMarked;
