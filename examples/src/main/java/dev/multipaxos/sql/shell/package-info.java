/** The command {@code bin/sql}: a shell for the SQL database, a server, and the export of backups. */
@NullMarked
package dev.multipaxos.sql.shell;

import org.jspecify.annotations.NullMarked;
