/** Writes, reads, recovers and trims the journal. Internal. */
@NullMarked
package dev.multipaxos.storage.journal;

import org.jspecify.annotations.NullMarked;
