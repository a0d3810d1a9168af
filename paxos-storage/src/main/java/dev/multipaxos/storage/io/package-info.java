/**
 * Helpers for buffers, writes, errors and background threads, shared by the packages of the storage module. Internal.
 */
@NullMarked
package dev.multipaxos.storage.io;

import org.jspecify.annotations.NullMarked;
