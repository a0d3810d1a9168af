/** Serves the reads and the remote calls of sessions. */
@NullMarked
package dev.multipaxos.sql.server;

import org.jspecify.annotations.NullMarked;
