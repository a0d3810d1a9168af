/** Internal: the helpers and base classes that several modules share. */
@NullMarked
package dev.multipaxos.util;

import org.jspecify.annotations.NullMarked;
