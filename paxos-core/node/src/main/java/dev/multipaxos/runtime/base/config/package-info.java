/** Internal: the validated settings of a node or host, and of each of its groups. */
@NullMarked
package dev.multipaxos.runtime.base.config;

import org.jspecify.annotations.NullMarked;
