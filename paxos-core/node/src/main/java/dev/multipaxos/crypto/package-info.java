/**
 * Encrypts backup files of all kinds. This package is shared by the library's modules and is internal to the library.
 */
@NullMarked
package dev.multipaxos.crypto;

import org.jspecify.annotations.NullMarked;
