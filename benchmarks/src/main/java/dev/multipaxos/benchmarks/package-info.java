/** Programs that measure recovery, starts, held locks, idle members and encryption. This module is not published. */
@NullMarked
package dev.multipaxos.benchmarks;

import org.jspecify.annotations.NullMarked;
