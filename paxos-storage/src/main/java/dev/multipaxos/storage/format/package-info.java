/** The layouts of records, segments, snapshots, the manifest and the identity file, and their indexes. Internal. */
@NullMarked
package dev.multipaxos.storage.format;

import org.jspecify.annotations.NullMarked;
