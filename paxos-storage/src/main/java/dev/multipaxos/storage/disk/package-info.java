/** The interface between the journal and the operating system, where a simulator can substitute its own disk. */
@NullMarked
package dev.multipaxos.storage.disk;

import org.jspecify.annotations.NullMarked;
