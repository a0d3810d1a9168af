/** Runs a node, a host or a SQL database in Spring Boot 3.5 or 4. */
@NullMarked
package dev.multipaxos.spring;

import org.jspecify.annotations.NullMarked;
