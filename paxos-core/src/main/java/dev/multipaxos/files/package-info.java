/** Internal: file operations that several modules share. */
@NullMarked
package dev.multipaxos.files;

import org.jspecify.annotations.NullMarked;
