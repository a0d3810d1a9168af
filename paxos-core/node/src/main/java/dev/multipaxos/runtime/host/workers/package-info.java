/** Internal: the threads that the groups of a host share, and the scheduling of their jobs. */
@NullMarked
package dev.multipaxos.runtime.host.workers;

import org.jspecify.annotations.NullMarked;
