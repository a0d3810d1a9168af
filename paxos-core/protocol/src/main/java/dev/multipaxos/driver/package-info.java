/**
 * Internal: runs a replica for a node, the simulator and the explorer. {@link dev.multipaxos.driver.Driver} holds back
 * each binding message until the records before it are durable.
 */
@NullMarked
package dev.multipaxos.driver;

import org.jspecify.annotations.NullMarked;
