/** The services that a host provides to each of its groups. Internal. */
@NullMarked
package dev.multipaxos.runtime.environment;

import org.jspecify.annotations.NullMarked;
