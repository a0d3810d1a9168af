package dev.multipaxos.runtime.host;

import dev.multipaxos.runtime.HostedNode;
import dev.multipaxos.runtime.execution.ApplicationCode;
import dev.multipaxos.runtime.execution.SnapshotRestorer;
import dev.multipaxos.runtime.loop.NodeThread;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * All threads of a host that work for its groups.
 *
 * @param apply open groups, and run their state machines
 * @param catalog runs that of the catalog, which no state machine that hangs may hold up
 * @param check decode commands before they enter a log
 * @param catchUp reads the journal for members that lag
 * @param transfer sends and fetches snapshots
 * @param smallSnapshots writes those of groups that have no files, so that none waits behind a large one
 * @param largeSnapshots writes the others
 */
record Crews(
        Crew apply, Crew catalog, Crew check, Crew catchUp, Crew transfer, Crew smallSnapshots, Crew largeSnapshots) {

    /** Where no state machine has a store, one that hangs can touch the storage only while it is opened or restored. */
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

    /** Hands over what the loop has said. */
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
