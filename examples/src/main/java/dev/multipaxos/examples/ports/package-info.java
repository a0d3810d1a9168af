/** A transport on JDK sockets and a storage on JDBC. {@code docs/guide/port-examples.md} describes them. */
@NullMarked
package dev.multipaxos.examples.ports;

import org.jspecify.annotations.NullMarked;
