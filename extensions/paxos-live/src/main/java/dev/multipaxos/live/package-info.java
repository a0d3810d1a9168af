/** Web pages that show a running cluster. See {@code docs/guide/live-page.md}. */
@NullMarked
package dev.multipaxos.live;

import org.jspecify.annotations.NullMarked;
