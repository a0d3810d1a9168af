/**
 * Snapshot scheduling, journal truncation, and snapshot transfer between members. Start with {@link
 * dev.multipaxos.runtime.snapshot.Snapshots}, then {@link dev.multipaxos.runtime.snapshot.JournalTrim} and {@link
 * dev.multipaxos.runtime.snapshot.TransferJob}.
 * <p>Callers must truncate the journal only through {@code JournalTrim}, which tracks the slots that are still needed.
 */
@NullMarked
package dev.multipaxos.runtime.snapshot;

import org.jspecify.annotations.NullMarked;
