/**
 * The layouts of records, segments, snapshots, the manifest and the identity file. This package also has the indexes of
 * the journal's records. Internal.
 */
@NullMarked
package dev.multipaxos.storage.format;

import org.jspecify.annotations.NullMarked;
