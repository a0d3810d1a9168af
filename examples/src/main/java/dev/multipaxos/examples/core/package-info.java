/** The protocol core alone, with its own loop, disk and network. See {@code docs/guide/core.md}. */
@NullMarked
package dev.multipaxos.examples.core;

import org.jspecify.annotations.NullMarked;
