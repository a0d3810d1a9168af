package dev.multipaxos.runtime.environment;

import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.runtime.divergence.BuildFingerprint;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.runtime.node.HostedNode;

/**
 * The resources that a node shares with its host when it is one of many groups in a process. Such a node gets ticks
 * only when it is {@linkplain HostedNode#visit visited}.
 *
 * @param requestBudget the node's budget for pending calls
 * @param callbacks run the stages that the application chains to its calls
 * @param meters the meters of all groups of the node's type
 * @param program the fingerprint of the code that the process runs
 * @param context the state of the host
 */
public record Hosting(
        RequestBudget requestBudget, Callbacks callbacks, Meters meters, BuildFingerprint program, Context context) {

    /** The state that all groups of a host share. */
    public interface Context {

        /**
         * {@return whether the combined backlog of all groups forbids this one to accept more values} Loop thread only.
         *
         * @param ownApplyBytes the backlog of this group's state machine
         */
        boolean isBehind(long ownApplyBytes);

        /** {@return the duration of the journal write in progress, in nanoseconds; 0 if there is none} */
        long writingNanos();

        /** {@return the milliseconds for which the host has been running} Any thread may call this. */
        long runningMillis();

        /** {@return unreported meters for journal syncs} Most groups find their records already synced. */
        Meters forces();
    }
}
