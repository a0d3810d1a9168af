/**
 * Snapshot scheduling, journal truncation, and snapshot transfer between members. Start with {@link
 * dev.multipaxos.runtime.replication.snapshot.Snapshots}, then {@link
 * dev.multipaxos.runtime.replication.snapshot.JournalTrim} and {@link
 * dev.multipaxos.runtime.replication.snapshot.TransferJob}.
 * <p>Callers must truncate the journal only through {@code JournalTrim}, which tracks the slots that are still needed.
 */
@NullMarked
package dev.multipaxos.runtime.replication.snapshot;

import org.jspecify.annotations.NullMarked;
