/** A failover demo of the key-value store. It loads three server processes, kills the leader and verifies the data. */
@NullMarked
package dev.multipaxos.examples.kv.demo;

import org.jspecify.annotations.NullMarked;
