/**
 * The memory corruption scenario of {@code bin/drill}. This scenario has its own program because it cannot be shown
 * with the key-value store's command line.
 */
@NullMarked
package dev.multipaxos.drills.corruption;

import org.jspecify.annotations.NullMarked;
