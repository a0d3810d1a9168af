/** A replicated SQL database. See {@code docs/guide/sql.md}. */
@NullMarked
package dev.multipaxos.sql;

import org.jspecify.annotations.NullMarked;
