/** Programs that measure recovery, starts, held locks and idle members. This module is not published. */
@NullMarked
package dev.multipaxos.benchmarks;

import org.jspecify.annotations.NullMarked;
