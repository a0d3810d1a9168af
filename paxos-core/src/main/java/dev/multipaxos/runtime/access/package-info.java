/** Internal: the permissions of remote callers, and the text in which they receive a status. */
@NullMarked
package dev.multipaxos.runtime.access;

import org.jspecify.annotations.NullMarked;
