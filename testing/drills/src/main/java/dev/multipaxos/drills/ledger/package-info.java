/** A ledger in the transactional sorted map. It keeps running while its processes are killed. */
@NullMarked
package dev.multipaxos.drills.ledger;

import org.jspecify.annotations.NullMarked;
