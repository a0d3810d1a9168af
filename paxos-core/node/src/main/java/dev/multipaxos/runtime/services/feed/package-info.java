/** Internal: serves the change feed from the log. */
@NullMarked
package dev.multipaxos.runtime.services.feed;

import org.jspecify.annotations.NullMarked;
