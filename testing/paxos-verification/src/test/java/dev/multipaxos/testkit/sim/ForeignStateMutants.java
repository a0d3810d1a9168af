package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/**
 * Bugs that let a cluster accept stale state or the state of another cluster. A planted bug is normally caught by
 * replaying a recorded seed of the simulation. However, the runs with recorded seeds never inject the faults that
 * reveal these bugs. Each bug therefore names a test that finds it.
 */
final class ForeignStateMutants {

    private ForeignStateMutants() {}

    static List<Mutant> all() {
        return List.of(
                runtime(
                                "cluster/startup/StoreCheck",
                                "STORE_OF_OTHER_DIRECTORY",
                                "a node starts with a store that belongs to another data directory of the same cluster",
                                "binding.storageId() != storageId || ",
                                "")
                        .foundBy("testkit.sim.ForeignStateTest.no_node_starts_on_a_foreign_store"),
                runtime(
                                "cluster/startup/StoreCheck",
                                "UNBOUND_STORE_JOINS",
                                "a node with an empty data directory starts with a store that has data of unknown"
                                        + " origin",
                                "kind == Kind.UNBOUND && !hasLog && !mayBootstrap",
                                "kind == Kind.UNBOUND && !hasLog && mayBootstrap")
                        .foundBy("testkit.sim.ForeignStateTest.no_node_starts_on_a_foreign_store"),
                runtime(
                                "replication/peer/Handshake",
                                "INSTANCE_NOT_COMPARED",
                                "a peer from another cluster with the same bootstrap configuration is admitted",
                                "InstanceId.differ(member.instanceId(), instanceId())",
                                "InstanceId.differ(instanceId(), instanceId())")
                        .foundBy("testkit.sim.ForeignStateTest.no_node_admits_a_foreign_directory"),
                runtime(
                                "state/execution/CapturedState",
                                "INSTANCE_NOT_IN_SNAPSHOT",
                                "a snapshot omits the instance id, the random number that distinguishes clusters with"
                                        + " the same bootstrap configuration",
                                "members, instanceId, metadata)",
                                "members, 0, metadata)")
                        .foundBy("testkit.sim.ForeignStateTest.no_node_admits_a_foreign_directory"),
                runtime(
                                "cluster/startup/StateSources",
                                "PROGRESS_OF_NON_MEMBER",
                                "a member trusts the commit index of a joining node, which may come from another"
                                        + " cluster",
                                "claimedProgress(message) <= replica.knownUpTo()",
                                "claimedProgress(message) >= 0")
                        .foundBy(
                                "testkit.sim.ForeignStateTest.no_node_accepts_progress_or_state_from_a_joining_node_of_another_cluster"),
                runtime(
                                "cluster/startup/StateSources",
                                "LOG_OF_NON_MEMBER",
                                "a member accepts log entries from a joining node, which may come from another cluster",
                                "!(message instanceof Message.CatchUpReply) && ",
                                "")
                        .foundBy(
                                "testkit.sim.ForeignStateTest.no_node_accepts_progress_or_state_from_a_joining_node_of_another_cluster"),
                runtime(
                                "group/PeerMessageDispatcher",
                                "SNAPSHOT_OF_NON_MEMBER",
                                "a member fetches a snapshot from a joining node, which may come from another cluster",
                                "!sources.isTrusted(from)",
                                "from == self")
                        .foundBy(
                                "testkit.sim.ForeignStateTest.no_node_accepts_progress_or_state_from_a_joining_node_of_another_cluster"),
                runtime(
                                "cluster/startup/StorageRecovery",
                                "RESTART_POINT_RENEWED",
                                "every start advances the journal position that a node reports to peers. After many"
                                        + " failed starts, a stale disk looks current",
                                "if (kept != null) {",
                                "if (kept != null && token == 0) {")
                        .foundBy(
                                "testkit.sim.ForeignStateTest.no_node_admits_a_stale_data_directory_that_was_started_many_times"),
                runtime(
                                "group/PeerMessageDispatcher",
                                "JOINER_REPLAYS_FIRST_SLOT",
                                "a joining node replays the log instead of fetching a snapshot, and misses data that"
                                        + " predates the log",
                                "request.fromSlot() == 1",
                                "request.fromSlot() == 0")
                        .foundBy(
                                "testkit.StoreBindingTest.added_members_receive_existing_data_even_if_the_store_does_not_declare_it"));
    }
}
