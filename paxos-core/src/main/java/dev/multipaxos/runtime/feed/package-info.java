/** Internal: serves the change feed from the log. */
@NullMarked
package dev.multipaxos.runtime.feed;

import org.jspecify.annotations.NullMarked;
