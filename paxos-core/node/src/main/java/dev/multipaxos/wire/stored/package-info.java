/** The encodings of journal records, snapshots and backups. Internal. */
@NullMarked
package dev.multipaxos.wire.stored;

import org.jspecify.annotations.NullMarked;
