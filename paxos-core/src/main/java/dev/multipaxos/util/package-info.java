/** Internal: the helpers for retries, futures and files that several modules share. */
@NullMarked
package dev.multipaxos.util;

import org.jspecify.annotations.NullMarked;
