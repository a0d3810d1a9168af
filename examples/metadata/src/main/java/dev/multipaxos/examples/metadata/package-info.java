/** A replicated metadata service on RocksDB. */
@NullMarked
package dev.multipaxos.examples.metadata;

import org.jspecify.annotations.NullMarked;
