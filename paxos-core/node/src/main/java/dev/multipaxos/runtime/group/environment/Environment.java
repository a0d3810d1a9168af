package dev.multipaxos.runtime.group.environment;

import dev.multipaxos.NodeListener;
import dev.multipaxos.Timing;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.runtime.cluster.leadership.AdmissionControl;
import dev.multipaxos.runtime.replication.journal.JournalJob;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.runtime.replication.peer.PeerLinks;
import dev.multipaxos.runtime.state.clock.LogClock;
import dev.multipaxos.runtime.state.divergence.BuildFingerprint;
import dev.multipaxos.runtime.state.store.StoreLifecycle;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The resources that a process provides to one member of a group. A standalone node has them to itself. On a
 * host, all groups share them.
 */
public interface Environment extends AdmissionControl.ProcessState {

    /** {@return the member's budget for pending calls} */
    RequestBudget requestBudget();

    Meters meters();

    /** {@return the receiver of the member's events} Its methods must not block. */
    NodeListener listener();

    /**
     * {@return the executor of the callbacks that the application attaches to the futures of its calls} Called once.
     *
     * @param apply the job that runs the member's state machine
     * @param snapshots the job that writes the member's snapshots
     */
    Callbacks callbacks(Job apply, Job snapshots);

    /**
     * {@return the queue through which the event loop writes the journal} Called once.
     *
     * @param wake wakes the event loop
     * @param loop the callbacks for a queue that writes on the loop's own thread
     */
    JournalQueue journal(JournalWriter writer, Runnable wake, JournalJob.Context loop);

    /** {@return the threads that run queries on views} */
    Executor queryThreads();

    /**
     * {@return the object that closes the member's state machine; null if the state machine cannot have a store of its
     * own}
     */
    @Nullable
    StoreLifecycle storeLifecycle();

    /**
     * {@return the clock that stamps the member's proposals} The constructor of {@link LogClock} describes the
     * arguments.
     */
    LogClock logClock(LongSupplier logMillis, LongSupplier timerMillis, Runnable requestSessions);

    /** {@return the links to the member's peers} Called once, with the clock of the member's event loop. */
    default PeerLinks links(Timing timing, TurnClock clock) {
        return new PeerLinks(timing, clock);
    }

    /** {@return the fingerprint of the code that the process runs} */
    BuildFingerprint program();

    /**
     * {@return how many marks the member keeps} A mark is a sample of the running hash of the results. Marks locate the
     * first result that differs between members.
     */
    int digestMarks();

    /**
     * {@return a number that keeps this member's session distinct from the sessions of earlier members} The number is
     * needed because a host may leave a group and rejoin it as a new member, on the same storage and without
     * restarting.
     */
    long sessionSeed();

    /** {@return whether the member renews its own session while it has no commands} */
    boolean renewsIdleSession();

    /** {@return the port on which the process listens; 0 before it listens} */
    int port();

    /** {@return whether the catalog lists a replica of a hosted group; true for a node} Any thread may call this. */
    default boolean isPlaced(int member) {
        return true;
    }

    /** {@return the number of the replica's store on its host; 0 for a node} */
    default int store() {
        return 0;
    }

    /** {@return whether the catalog places a replica with this number on the host} Any thread may call this. */
    default boolean isStoreInUse(int store) {
        return false;
    }

    /** {@return whether the member belongs to a group of a host} */
    default boolean isHosted() {
        return false;
    }
}
