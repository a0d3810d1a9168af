/** Configures a node or host from properties or environment variables. */
@NullMarked
package dev.multipaxos.settings;

import org.jspecify.annotations.NullMarked;
