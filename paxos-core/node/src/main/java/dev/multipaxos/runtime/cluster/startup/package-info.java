/** Node startup: recovers the storage, restores the state machine, and joins a cluster. Internal. */
@NullMarked
package dev.multipaxos.runtime.cluster.startup;

import org.jspecify.annotations.NullMarked;
