/** The encodings of the hosts' catalog and heartbeats. Internal. */
@NullMarked
package dev.multipaxos.wire.catalog;

import org.jspecify.annotations.NullMarked;
