package dev.multipaxos.verification.explore;

import dev.multipaxos.core.ReplicaState;
import dev.multipaxos.runtime.loop.Driver;

/**
 * The state of one node between two turns, as an immutable value.
 *
 * @param replica the protocol state
 * @param gate the messages that wait for the disk
 */
record NodeState(int node, ReplicaState replica, Driver.Held gate, Disk disk) {}
