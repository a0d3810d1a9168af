/**
 * Service provider interfaces for custom storage and transport implementations. They use only bytes and primitives, and
 * no protocol types.
 */
@NullMarked
package dev.multipaxos.spi;

import org.jspecify.annotations.NullMarked;
