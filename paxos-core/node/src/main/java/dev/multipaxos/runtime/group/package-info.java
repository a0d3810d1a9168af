/** The runtime of one replica: its event loop, its assembly, and the dispatch of events and messages. Internal. */
@NullMarked
package dev.multipaxos.runtime.group;

import org.jspecify.annotations.NullMarked;
