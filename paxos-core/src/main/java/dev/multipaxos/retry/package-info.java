/**
 * Decides when requests are retried, and when they must not be. This package is shared by the library's modules and is
 * internal to the library.
 */
@NullMarked
package dev.multipaxos.retry;

import org.jspecify.annotations.NullMarked;
