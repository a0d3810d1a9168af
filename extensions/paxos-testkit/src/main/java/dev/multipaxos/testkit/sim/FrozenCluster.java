package dev.multipaxos.testkit.sim;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.StopSafety;
import dev.multipaxos.runtime.status.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Nodes or hosts, as {@link Assurances} and {@link LastingFaults} use them. A member is a node or a host. */
interface FrozenCluster {
    SimulatedCluster<?> simulation();

    /** {@return the ids of the running members} */
    List<Integer> running();

    /** {@return whether all members and all of their replicas are running} */
    boolean isComplete();

    /** {@return false for a process that has not been added yet, or that has been removed} */
    boolean isMember(int process);

    /** {@return whether no membership change and no move is in progress} */
    boolean isSettled();

    /**
     * {@return whether these members alone could elect a leader and commit, in every group} They must include one with
     * a state machine. During a change, they must form the quorums of the former members too.
     */
    boolean formQuorums(Set<Integer> members);

    /** {@return whether a running member has never lost data, and none of its replicas has failed} */
    boolean isIntact(int member);

    // ---- what the library says

    NodeHealth health(int member);

    StopSafety stopSafety();

    Verdict verdict();

    /** {@return whether the cluster was configured so that it should survive the loss of any one member} */
    boolean isMeantToTolerateOne();

    // ---- calls

    /** {@return the names of the groups of which a member has a replica} Standalone nodes have one group. */
    List<String> groupsOf(int member);

    /** {@return whether a group was removed} A host that is cut off may still have a replica of it. */
    boolean isRemoved(String group);

    boolean isWitness(int member);

    /** Proposes a command. Like every call, its result is checked against the log. */
    CompletableFuture<?> propose(int member, String group, Duration deadline);

    /** Makes a linearizable read. */
    CompletableFuture<?> read(int member, String group, Duration deadline);

    // ---- faults

    /** Starts a member that is down, unless it is gone for good. */
    void start(int member);

    /** Begins a write that does not return. Returns false if that cannot be simulated for this member. */
    boolean hangDisk(int member);

    /** Blocks the threads of a member's state machines, as a query that does not return would. */
    void hangStateMachines(int member);

    void endHangs(int member);

    boolean hasStore(int member);

    /** {@return whether a store of the member holds slots that it has not made durable} */
    boolean hasUnflushedStore(int member);

    /** {@return the slot of the snapshot of a node, or of a host's catalog} */
    long snapshotSlot(int member);

    /** {@return whether the other members can replace all data of this one} */
    boolean mayLoseData(int member);
}
