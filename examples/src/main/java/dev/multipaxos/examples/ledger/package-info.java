/**
 * Two examples of the transactional sorted map that spans many groups. The first is a minimal program. The second is a
 * ledger that keeps running while its processes are killed.
 */
@NullMarked
package dev.multipaxos.examples.ledger;

import org.jspecify.annotations.NullMarked;
