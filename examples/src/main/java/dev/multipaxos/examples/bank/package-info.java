/** Bank accounts in a replicated SQL database. {@code bin/bank} runs the example and kills the leader. */
@NullMarked
package dev.multipaxos.examples.bank;

import org.jspecify.annotations.NullMarked;
