/** A sorted map with transactions over many groups: the smallest program, and a ledger whose processes are killed. */
@NullMarked
package dev.multipaxos.examples.ledger;

import org.jspecify.annotations.NullMarked;
