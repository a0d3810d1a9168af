/** Internal: log time, the clock of leases, and the protection of sessions during an outage. */
@NullMarked
package dev.multipaxos.runtime.clock;

import org.jspecify.annotations.NullMarked;
