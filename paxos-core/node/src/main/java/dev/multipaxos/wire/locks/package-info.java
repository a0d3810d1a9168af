/** Internal: the formats of lock requests, their replies and the stored locks. */
@NullMarked
package dev.multipaxos.wire.locks;

import org.jspecify.annotations.NullMarked;
