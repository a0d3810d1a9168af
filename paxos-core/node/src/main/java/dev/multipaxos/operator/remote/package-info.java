/** Internal: sends an operator's requests to members and hosts, and finds the members of a cluster. */
@NullMarked
package dev.multipaxos.operator.remote;

import org.jspecify.annotations.NullMarked;
