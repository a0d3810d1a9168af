/** Writes, reads, recovers and trims the journal (write-ahead log). Internal. */
@NullMarked
package dev.multipaxos.storage.journal;

import org.jspecify.annotations.NullMarked;
