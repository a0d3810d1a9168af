/**
 * Provides an immutable byte sequence. This package depends on no other package of the library. The service interfaces
 * and the protocol can therefore both use it without importing each other.
 */
@NullMarked
package dev.multipaxos.bytes;

import org.jspecify.annotations.NullMarked;
