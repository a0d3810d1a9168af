/** The state machine, which connects the database to the log. */
@NullMarked
package dev.multipaxos.sql.machine;

import org.jspecify.annotations.NullMarked;
