/**
 * The interface between the journal and the operating system. A simulator can implement this interface to substitute
 * its own disk.
 */
@NullMarked
package dev.multipaxos.storage.disk;

import org.jspecify.annotations.NullMarked;
