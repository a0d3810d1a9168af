/** Finds corruption: background scrubbing and offline inspection. Internal. */
@NullMarked
package dev.multipaxos.storage.verify;

import org.jspecify.annotations.NullMarked;
