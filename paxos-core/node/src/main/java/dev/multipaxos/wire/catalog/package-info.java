/** The encodings that hosts use for their list of groups and their heartbeats. Internal. */
@NullMarked
package dev.multipaxos.wire.catalog;

import org.jspecify.annotations.NullMarked;
