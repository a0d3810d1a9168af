package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.sqlite.Connections;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/**
 * Tracks the keys that AUTOINCREMENT assigns, because it must never reuse a key. A transaction got its keys on one
 * member, before it was proposed. If that member lagged, it may have picked a key that another member had already
 * assigned. If the other row has since been deleted, no unique constraint detects the reuse. An assigned key is
 * therefore valid only if the table has assigned no other key since the transaction ran.
 */
final class Sequences {
    private Sequences() {}

    /** {@return the last key that the table has assigned; 0 if none} */
    static long last(Statements statements, Table table) throws SQLException {
        PreparedStatement select = statements.get("SELECT seq FROM " + Schema.SEQUENCE + " WHERE name=?");
        select.setString(1, table.name());
        return Connections.number(select);
    }
}
