/** The JDBC driver: an adapter from the {@code java.sql} interfaces to sessions. */
@NullMarked
package dev.multipaxos.sql.jdbc;

import org.jspecify.annotations.NullMarked;
