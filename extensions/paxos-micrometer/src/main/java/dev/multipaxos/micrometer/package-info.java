/** The metrics of a node for Micrometer; {@code docs/guide/metrics.md} lists them. */
@NullMarked
package dev.multipaxos.micrometer;

import org.jspecify.annotations.NullMarked;
