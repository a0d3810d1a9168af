/** The former entry point of {@code paxos sql}. */
@NullMarked
package dev.multipaxos.sql.shell;

import org.jspecify.annotations.NullMarked;
