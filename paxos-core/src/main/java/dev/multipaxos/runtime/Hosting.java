package dev.multipaxos.runtime;

import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.runtime.copies.Program;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.runtime.loop.Room;

/**
 * The resources that a node shares with its host when it is one of many groups in a process. Such a node gets ticks
 * only when it is {@linkplain HostedNode#visit visited}.
 *
 * @param room the node's budget for pending calls
 * @param callbacks run the stages that the application chains to its calls
 * @param meters the meters of all groups of the node's type
 * @param program the fingerprint of the code that the process runs
 * @param host the state of the host
 */
public record Hosting(Room room, Callbacks callbacks, Meters meters, Program program, Host host) {

    /** The state that all groups of a host share. */
    public interface Host {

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
