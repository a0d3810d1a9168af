/** Opens SQLite connections, runs statements, and converts values and errors. */
@NullMarked
package dev.multipaxos.sql.sqlite;

import org.jspecify.annotations.NullMarked;
