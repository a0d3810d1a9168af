/** Read-only inspection of a storage directory, for tools. */
@NullMarked
package dev.multipaxos.storage.inspect;

import org.jspecify.annotations.NullMarked;
