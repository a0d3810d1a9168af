/** The {@code paxos} command for cluster operators. */
@NullMarked
package dev.multipaxos.tools;

import org.jspecify.annotations.NullMarked;
