/** Internal: log time, the clock of leases, and the protection of sessions during an outage. */
@NullMarked
package dev.multipaxos.runtime.state.clock;

import org.jspecify.annotations.NullMarked;
