/**
 * Examples of the transactional sorted map that spans many groups: a minimal program, and a ledger whose processes are
 * killed.
 */
@NullMarked
package dev.multipaxos.examples.ledger;

import org.jspecify.annotations.NullMarked;
