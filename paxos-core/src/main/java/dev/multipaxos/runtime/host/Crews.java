package dev.multipaxos.runtime.host;

import dev.multipaxos.runtime.HostedNode;
import dev.multipaxos.runtime.execution.ApplicationCode;
import dev.multipaxos.runtime.execution.SnapshotRestorer;
import dev.multipaxos.runtime.loop.NodeThread;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The worker pools that a host's groups share.
 *
 * @param apply opens groups and runs their state machines
 * @param catalog runs the catalog's state machine, so that a hung application state machine cannot delay it
 * @param check decodes commands before they enter a log
 * @param catchUp reads the journal for lagging members
 * @param transfer sends and fetches snapshots
 * @param smallSnapshots writes the snapshots of groups without files, so that they do not wait for a large one
 * @param largeSnapshots writes the other snapshots
 */
record Crews(
        Crew apply, Crew catalog, Crew check, Crew catchUp, Crew transfer, Crew smallSnapshots, Crew largeSnapshots) {

    /**
     * Creates the pools. If no state machine has a store, a hung state machine can access the storage only while it is
     * being opened or restored.
     */
    Crews(boolean hasStores) {
        this(
                new Crew(
                        "apply",
                        true,
                        thread -> hasStores
                                || ApplicationCode.isIn(thread, HostedType.class)
                                || ApplicationCode.isIn(thread, SnapshotRestorer.class)),
                new Crew("catalog", false),
                new Crew("check", true),
                new Crew("catchup", false),
                new Crew("transfer", false),
                new Crew("snapshot", true),
                new Crew("snapshot-large", true));
    }

    List<Crew> all() {
        return List.of(apply, catalog, check, catchUp, transfer, smallSnapshots, largeSnapshots);
    }

    /** Queues the tasks that the loop has scheduled. */
    void push() {
        apply.push();
        catalog.push();
        check.push();
        catchUp.push();
        transfer.push();
    }

    /** {@return the threads, not started} */
    List<Thread> threads(int host, Consumer<Throwable> failed) {
        int many = Math.max(2, Math.min(16, Runtime.getRuntime().availableProcessors()));
        List<Thread> threads = new ArrayList<>();
        for (Crew crew : all()) {
            int count = crew.equals(apply) ? many : crew.equals(check) ? 2 : 1;
            for (int i = 1; i <= count; i++) {
                String name = "paxos-" + host + "-" + crew.name() + (count == 1 ? "" : "-" + i);
                Thread thread = new NodeThread(name, crew, failed);
                threads.add(crew.equals(check) ? new Thread(null, thread, name, HostedNode.CHECK_STACK_BYTES) : thread);
            }
        }
        return threads;
    }
}
