/** Replicated state in RocksDB. Start with {@link dev.multipaxos.rocksdb.RocksStateMachine}. */
@NullMarked
package dev.multipaxos.rocksdb;

import org.jspecify.annotations.NullMarked;
