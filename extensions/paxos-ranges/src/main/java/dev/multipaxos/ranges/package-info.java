/** A transactional sorted map whose keys are spread over many groups. See {@code docs/guide/ranges.md}. */
@NullMarked
package dev.multipaxos.ranges;

import org.jspecify.annotations.NullMarked;
