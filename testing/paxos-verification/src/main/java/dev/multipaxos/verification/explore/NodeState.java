package dev.multipaxos.verification.explore;

import dev.multipaxos.core.ReplicaState;
import dev.multipaxos.driver.Driver;

/**
 * The state of one node between two inputs, as an immutable value.
 *
 * @param replica the protocol state
 * @param gate the outgoing messages that are held back until a disk sync completes
 */
record NodeState(int node, ReplicaState replica, Driver.Held gate, Disk disk) {}
