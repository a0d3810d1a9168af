/** Internal: the library's own replicated metadata, which is derived from the log beside the application's state. */
@NullMarked
package dev.multipaxos.runtime.state.metadata;

import org.jspecify.annotations.NullMarked;
