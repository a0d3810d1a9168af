/** The service of a group that connects the state machine's {@code RequestService} on all members, as SQL needs. */
@NullMarked
package dev.multipaxos.runtime.calls.bridge;

import org.jspecify.annotations.NullMarked;
