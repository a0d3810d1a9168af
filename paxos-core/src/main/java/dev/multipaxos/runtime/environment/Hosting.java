package dev.multipaxos.runtime.environment;

import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.runtime.divergence.BuildFingerprint;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.runtime.node.HostedNode;

/**
 * The resources that a node shares with its host when it is one of many groups in a process. Such a node gets timer
 * ticks only when the host {@linkplain HostedNode#visit visits} it, which happens periodically.
 *
 * @param requestBudget the node's budget for pending calls
 * @param callbacks runs the stages that the application chains to the futures of its calls
 * @param meters the meters that are shared by all groups of the same type as this node's group
 * @param program the fingerprint of the code that the process runs
 * @param context the state of the host
 */
public record Hosting(
        RequestBudget requestBudget, Callbacks callbacks, Meters meters, BuildFingerprint program, Context context) {

    /** The state that all groups of a host share. */
    public interface Context {

        /**
         * {@return whether the combined backlog of all groups is too large for this group to accept more values} Loop
         * thread only.
         *
         * @param ownApplyBytes the backlog of this group's state machine
         */
        boolean isBehind(long ownApplyBytes);

        /** {@return the duration of the journal write in progress, in nanoseconds; 0 if there is none} */
        long writingNanos();

        /** {@return the milliseconds for which the host has been running} Any thread may call this. */
        long runningMillis();

        /**
         * {@return the meters that record the groups' journal syncs} These meters are not reported, because a group's
         * records have usually been synced already by the time the group requests a sync.
         */
        Meters forces();
    }
}
