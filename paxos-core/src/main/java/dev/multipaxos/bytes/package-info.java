/**
 * Provides an immutable byte sequence. This is a leaf package, so that the service interfaces and the protocol can both
 * use it without importing each other.
 */
@NullMarked
package dev.multipaxos.bytes;

import org.jspecify.annotations.NullMarked;
