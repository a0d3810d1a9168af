package dev.multipaxos.runtime.host.monitor;

import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatusBuilder;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.HealthLog;
import dev.multipaxos.runtime.base.monitoring.ListenerDispatcher;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.runtime.host.journal.SharedJournal;
import dev.multipaxos.runtime.host.journal.StorageJob;
import dev.multipaxos.runtime.state.store.StoreFileCheck;
import dev.multipaxos.runtime.state.store.StoreMonitor;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reports the status, the health and the process-wide measurements of a host. It reads only values that the groups have
 * published, so it wakes no group. Thread-safe, except for {@link #onHeartbeat}.
 */
public final class HostMonitor {

    /** The state of the host. Any thread may call these methods. */
    public interface Source {
        void forEachGroup(Consumer<GroupSample> action);

        /** {@return for each group type, those of its factory and its open state machines that report a store} */
        Collection<List<StoreReporter>> storeReporters();

        /** {@return the hosts that are reachable in both directions} */
        List<Integer> reachable();

        /** {@return why the host stopped; null while it is running} */
        @Nullable
        StopReason stopReason();

        List<String> placementProblems();

        /** {@return the problems of the work that this host does for its own groups} */
        List<String> upkeepProblems();

        /** {@return for each group, what keeps the journal from being trimmed, or empty; the likely cause first} */
        Stream<String> trimObstacles();

        /** {@return whether a group has lost data that no snapshot has replaced yet} */
        boolean hasDamagedGroup();

        /** {@return how many threads the state machines can get} */
        int applyThreads();

        /** {@return the list of all groups} */
        Catalog catalogEntries();
    }

    private final Source source;
    private final GroupRuntime<?, ?> catalog;
    private final SharedJournal journal;
    private final StorageJob storage;
    private final RequestBudget requests;
    private final Mailbox<?> mailbox;
    private final StoreMonitor stores;
    private final StoreFileCheck storeFiles;
    private final Meters meters;
    private final HealthLog healthLog;
    private volatile long backlogBytes;
    private long checkedNanos; // owned by the loop

    public HostMonitor(
            Source source,
            GroupRuntime<?, ?> catalog,
            SharedJournal journal,
            StorageJob storage,
            RequestBudget requests,
            Mailbox<?> mailbox,
            StoreMonitor stores,
            StoreFileCheck storeFiles,
            TimeSource time) {
        int host = catalog.identity().node();
        this.source = source;
        this.catalog = catalog;
        this.journal = journal;
        this.storage = storage;
        this.requests = requests;
        this.mailbox = mailbox;
        this.stores = stores;
        this.storeFiles = storeFiles;
        this.meters = new Meters(host, time);
        this.checkedNanos = time.nanoTime();
        this.healthLog = HealthLog.ofHost(host, () -> status().health(), checkedNanos);
        journal.measureBy(meters);
        catalog.add(ListenerDispatcher.toMeters(host, meters));
    }

    /** {@return the meters that receive the journal's fsyncs and the events of the catalog} */
    public Meters meters() {
        return meters;
    }

    public HostStatus status() {
        long waitingBytes = backlogBytes;
        GroupSurvey survey = new GroupSurvey(catalogStatus(waitingBytes));
        source.forEachGroup(survey::add);
        survey.addCatalog(source.catalogEntries().groups());
        return survey.status(source.applyThreads(), waitingBytes, source.placementProblems());
    }

    /**
     * Returns the status of this host's member of the catalog. For resources that all groups share, the status has the
     * figures of the whole host.
     */
    private NodeStatus catalogStatus(long waitingBytes) {
        NodeStatus own = catalog.status();
        NodeStatusBuilder status = own.toBuilder()
                .durablePosition(journal.position())
                .disk(journal.space())
                .trimObstacle(trimObstacle())
                .damaged(own.storage().damaged() || journal.isDamaged() || source.hasDamagedGroup())
                .writing(Duration.ofNanos(storage.writingNanos()))
                .pendingCalls(requests.count())
                .pendingBytes(requests.bytes())
                .memoryBytes(own.load().memoryBytes() + requests.bytes() + mailbox.bytes() + waitingBytes)
                .framesDropped(own.load().framesDropped() + mailbox.dropped())
                .workProblems(Stream.concat(own.load().workProblems().stream(), source.upkeepProblems().stream())
                        .toList())
                .connected(source.reachable());
        stores.addTo(status, source.storeReporters());
        if (catalog.gate().refusesMembers() && source.stopReason() == null) {
            status.joining("it has a new version, and connects only when its groups have replayed their logs");
        }
        StopReason why = source.stopReason();
        if (why != null) {
            status.role(NodeStatus.Role.STOPPED).leader(0).failure(why.cause());
        } else if (storeFiles.pollDamaged()) {
            status.damaged(true);
        }
        return status.build();
    }

    /** Returns one obstacle, so that the size of a status does not depend on the number of groups. */
    private String trimObstacle() {
        String ofCatalog = catalog.trimObstacle(journal.position(), journal.space());
        boolean waitsForGroup = catalog.assembly().snapshots().isQueued(); // A group holds the snapshot thread.
        List<String> all = Stream.of(
                        Stream.of(waitsForGroup ? "" : ofCatalog),
                        source.trimObstacles(),
                        Stream.of(waitsForGroup ? ofCatalog : ""),
                        journal.trimObstacles().sorted())
                .flatMap(some -> some.filter(obstacle -> !obstacle.isEmpty()))
                .toList();
        return all.isEmpty()
                ? ""
                : all.get(0) + (all.size() == 1 ? "" : " (" + (all.size() - 1) + " more in other groups)");
    }

    /**
     * Runs the periodic work. Called by the event loop.
     *
     * @param applyBytes the backlog of all state machines, in bytes
     * @param callbacks the executor on which fsync durations are reported to the meters
     * @param background a single thread for the health check, which takes too long for the loop if there are many
     *     groups
     */
    public void onHeartbeat(long nowNanos, long applyBytes, Executor callbacks, Executor background) {
        backlogBytes = applyBytes;
        if (nowNanos - checkedNanos >= HealthLog.HOST_CHECK_INTERVAL_NANOS) {
            checkedNanos = nowNanos;
            background.execute(() -> {
                NodeLog.setLogContext(null);
                healthLog.logIfDue(nowNanos);
            });
        }
        if (meters.hasFsyncs()) {
            callbacks.execute(meters::reportFsyncs);
        }
    }
}
