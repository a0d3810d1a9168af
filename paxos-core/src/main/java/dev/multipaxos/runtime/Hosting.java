package dev.multipaxos.runtime;

import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.runtime.copies.Program;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.runtime.loop.Room;

/**
 * What a node has of its host, in place of its own, if it is one of many groups in a process. Such a node gets ticks
 * only when it is {@linkplain HostedNode#visit visited}.
 *
 * @param room what may wait for it
 * @param callbacks run what the application chains to its calls
 * @param meters measure all groups of its type
 * @param program what the process runs
 * @param host how the host is
 */
public record Hosting(Room room, Callbacks callbacks, Meters meters, Program program, Host host) {

    /** What concerns all groups alike. */
    public interface Host {

        /**
         * {@return whether so much waits in all groups together that this one must not take more values; loop only}
         *
         * @param ownApplyBytes what waits for its own state machine
         */
        boolean isBehind(long ownApplyBytes);

        /**
         * {@return for how long the write to the journal lasts that is under way, in nanoseconds; 0 if there is none}
         */
        long writingNanos();

        /** {@return milliseconds in which the host was running; any thread} */
        long runningMillis();

        /** {@return meters that nobody looks at: most groups find their records forced already} */
        Meters forces();
    }
}
