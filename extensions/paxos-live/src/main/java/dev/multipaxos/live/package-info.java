/** Web pages that show a running cluster. See {@code docs/guide/monitoring.md}. */
@NullMarked
package dev.multipaxos.live;

import org.jspecify.annotations.NullMarked;
