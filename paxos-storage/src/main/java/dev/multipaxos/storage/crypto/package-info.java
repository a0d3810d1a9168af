/** Encryption at rest: ciphers and keys. Internal. */
@NullMarked
package dev.multipaxos.storage.crypto;

import org.jspecify.annotations.NullMarked;
