/**
 * Service provider interfaces for custom storage and transport implementations. They use only bytes and primitives, and
 * no protocol types. Start with {@link dev.multipaxos.spi.DurableStorage} or {@link dev.multipaxos.spi.Transport}. To
 * wrap an existing implementation, extend {@link dev.multipaxos.spi.ForwardingStorage} or {@link
 * dev.multipaxos.spi.ForwardingTransport}.
 */
@NullMarked
package dev.multipaxos.spi;

import org.jspecify.annotations.NullMarked;
