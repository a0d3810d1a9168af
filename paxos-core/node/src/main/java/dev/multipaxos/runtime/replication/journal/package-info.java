/**
 * The runtime's access to the journal. Start with {@link dev.multipaxos.runtime.replication.journal.JournalWriter} and
 * {@link dev.multipaxos.runtime.replication.journal.JournalJob}, which drives the writer. {@link
 * dev.multipaxos.runtime.replication.journal.JournalMetadata} holds the state that is rewritten before truncation, and
 * {@link dev.multipaxos.runtime.replication.journal.LogReader} serves lagging members.
 * <p>Callers must not send a message that depends on a record until the writer reports the record as durable.
 */
@NullMarked
package dev.multipaxos.runtime.replication.journal;

import org.jspecify.annotations.NullMarked;
