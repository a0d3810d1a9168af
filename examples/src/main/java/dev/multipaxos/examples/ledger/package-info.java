/** A minimal server and client of the transactional sorted map that spans many groups. */
@NullMarked
package dev.multipaxos.examples.ledger;

import org.jspecify.annotations.NullMarked;
