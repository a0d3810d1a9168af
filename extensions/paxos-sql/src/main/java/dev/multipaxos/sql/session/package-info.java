/** The client side of transactions, which the Java API and the JDBC driver share. */
@NullMarked
package dev.multipaxos.sql.session;

import org.jspecify.annotations.NullMarked;
