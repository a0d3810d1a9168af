/**
 * A failover demo of the key-value store. It puts three server processes under load, kills the leader and verifies the
 * data.
 */
@NullMarked
package dev.multipaxos.examples.kv.demo;

import org.jspecify.annotations.NullMarked;
