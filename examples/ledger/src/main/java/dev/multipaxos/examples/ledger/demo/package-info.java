/** A ledger in the transactional sorted map. It keeps running while its processes are killed. */
@NullMarked
package dev.multipaxos.examples.ledger.demo;

import org.jspecify.annotations.NullMarked;
