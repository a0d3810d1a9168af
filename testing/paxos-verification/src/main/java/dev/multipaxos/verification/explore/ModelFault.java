package dev.multipaxos.verification.explore;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Message;

/**
 * Provides hooks between the components of a node. A test uses a hook to inject a bug, and then verifies that the
 * exploration finds the bug.
 */
interface ModelFault {

    /** Injects no bug. */
    ModelFault NONE = new ModelFault() {};

    /** Returns the cluster configuration that a node is given. */
    default Configuration configuration(int node, Configuration configuration) {
        return configuration;
    }

    /** Returns whether records are reported as durable as soon as they are appended, regardless of the disk. */
    default boolean respondsBeforeDurable() {
        return false;
    }

    /** Returns the message to deliver in place of an arriving one. */
    default Message arrives(int from, int to, Message message) {
        return message;
    }

    /** Returns the disk that a restarting node finds. */
    default Disk starts(Disk disk) {
        return disk;
    }
}
