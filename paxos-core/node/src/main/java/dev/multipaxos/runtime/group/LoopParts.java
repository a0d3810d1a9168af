package dev.multipaxos.runtime.group;

import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.replication.journal.JournalQueue;

/**
 * The subsystems of one member, which {@link EventLoop} and its dispatchers use. A new component is a field of the
 * subsystem that creates it.
 */
record LoopParts(
        GroupContext context,
        JournalQueue storage,
        PeerAssembly peers,
        ApplyAssembly apply,
        ProtocolAssembly protocol,
        SnapshotAssembly snapshot,
        CallAssembly calls,
        LeadershipAssembly leader,
        MembershipAssembly members) {

    Replica replica() {
        return protocol.driver.replica();
    }
}
