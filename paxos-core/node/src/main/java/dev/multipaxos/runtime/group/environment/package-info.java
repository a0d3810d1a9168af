/** The resources that a node or a host provides to each of its groups. Internal. */
@NullMarked
package dev.multipaxos.runtime.group.environment;

import org.jspecify.annotations.NullMarked;
