/** Stops a node or host that has run out of memory. */
@NullMarked
package dev.multipaxos.runtime.base.memory;

import org.jspecify.annotations.NullMarked;
