package dev.multipaxos.operator.backup;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.operator.backup.HostPositions.Replica;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.remote.ClusterProbe;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.operator.restore.BackupScan;
import dev.multipaxos.operator.restore.CatalogReplica;
import dev.multipaxos.operator.restore.HostBackupSource;
import dev.multipaxos.runtime.host.catalog.GroupBootstrap;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.catalog.BackupEntry;
import dev.multipaxos.wire.catalog.CatalogCodec;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import dev.multipaxos.wire.stored.LogPart;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Copies the groups of a cluster of hosts, and turns them into a sequence of {@link BackupEntry entries}. Both a full
 * backup and a continuous backup use this class. To learn which groups exist, it copies and executes the log of the
 * catalog. Owned by one thread.
 */
final class HostCopier {
    /** The maximum number of requests for data in flight. It bounds the memory that the responses need. */
    private static final int BUSY_MAX = 256;

    private static final long WAIT_MILLIS = 20;

    /** Receives the entries. */
    interface Output {
        void add(BackupEntry entry) throws IOException;
    }

    private final ClusterProbe probe;
    private final BootstrapConfig bootstrapConfig;
    private final String only;
    private final Output out;
    private final HostPositions hosts;
    private final CatalogReplica replica;
    private final GroupTransfer.Shared shared;
    private final GroupTransfer catalog;
    private final NavigableMap<Integer, GroupTransfer> groups = new TreeMap<>();
    private final GroupTransfer.Sink sink = new GroupSink();
    private final Semaphore responses = new Semaphore(0);
    // The catalog's snapshot header, as written in the most recent BackupEntry.Listing.
    private SnapshotPart.@Nullable Header listed;
    private List<HostEntry> listedHosts = List.of();
    // If this copier continues an existing backup, the time up to which that backup's list of groups is complete.
    private long listedMillis;
    private boolean copiesGroups;
    private boolean startsWithSnapshots = true;
    private int turn; // The id of the group that sends the first request of the next step.
    private boolean copiesLogs;
    private boolean stopsAtConfirmed;
    private long copiedBytes;

    /**
     * Creates a copier.
     *
     * @param only the name of the only group to copy; empty for all groups
     * @throws PaxosException.Unavailable if no host responds
     */
    HostCopier(ClusterProbe probe, BackupLease lease, BootstrapConfig bootstrapConfig, String only, Output out)
            throws IOException {
        this.shared = new GroupTransfer.Shared(lease, new HashMap<>());
        this.probe = probe;
        this.bootstrapConfig = bootstrapConfig;
        this.only = only;
        this.out = out;
        this.hosts = new HostPositions(probe);
        this.replica = new CatalogReplica(bootstrapConfig);
        // The catalog has windows of its own, so that it never waits for a large group.
        this.catalog = new GroupTransfer(
                new GroupCursor(BootstrapConfig.CATALOG, "", probe.requests(), 0, 0),
                new CatalogSink(),
                new GroupTransfer.Shared(lease, new HashMap<>()),
                true);
    }

    /**
     * Continues an existing backup. Where possible, the copier then fetches only the logs of the groups, and no
     * snapshots.
     */
    void resume(HostBackupSource earlier) {
        startsWithSnapshots = false;
        copiesGroups = true;
        copiesLogs = true;
        listedMillis = earlier.completeMillis(BootstrapConfig.CATALOG);
        for (BackupScan.Found found : earlier.scan().groups()) {
            add(
                    found.entry(),
                    found.end().slot(),
                    earlier.completeMillis(found.entry().id()));
        }
    }

    private void add(GroupEntry entry, long slot, long completeMillis) {
        // Each group has its own cluster id, which the requests carry. If the group is removed and another is created
        // with the same name, the new group therefore rejects the requests.
        BootstrapConfig config =
                GroupBootstrap.of(entry, bootstrapConfig, BootstrapConfigCodec.clusterId(bootstrapConfig));
        AdminClient requests =
                probe.requests().forGroup(entry.name()).forCluster(BootstrapConfigCodec.clusterId(config));
        GroupCursor cursor = new GroupCursor(entry.id(), entry.name(), requests, slot, completeMillis);
        groups.put(entry.id(), new GroupTransfer(cursor, sink, shared, startsWithSnapshots));
    }

    GroupCursor catalog() {
        return catalog.group();
    }

    /**
     * {@return the time up to which the backup's list of groups is complete} The list has every group that was created
     * before that time.
     */
    long listedMillis() {
        return Math.max(listedMillis, catalog().completeMillis());
    }

    /** {@return the groups that exist, without the catalog} */
    List<GroupCursor> groups() {
        return groups.values().stream().map(GroupTransfer::group).toList();
    }

    /** {@return the catalog, followed by the groups} */
    List<GroupCursor> all() {
        return Stream.concat(Stream.of(catalog()), groups().stream()).toList();
    }

    boolean anyGroup(Predicate<GroupEntry> which) {
        return groups.keySet().stream()
                .map(replica.catalog()::group)
                .anyMatch(entry -> entry != null && which.test(entry));
    }

    HostPositions hosts() {
        return hosts;
    }

    /** Starts to copy the groups. Until then, only the catalog is copied. */
    void allowSnapshots() {
        copiesGroups = true;
    }

    /** Starts to copy the logs that follow the snapshots. */
    void allowLogs() {
        copiesLogs = true;
    }

    /** Requests no further logs. */
    void stopLogs() {
        copiesLogs = false;
    }

    /** Sets whether no slot after a group's confirmed slot is copied. */
    void stopAtConfirmed(boolean stops) {
        stopsAtConfirmed = stops;
    }

    /** {@return the last slot of a group that may be copied} */
    private long limit(GroupCursor group) {
        return stopsAtConfirmed ? group.confirmedSlot() : Long.MAX_VALUE;
    }

    private long wanted(GroupCursor group) {
        return Math.min(limit(group), group.knownSlot());
    }

    /** {@return the size of the snapshots and logs that were copied} */
    long copiedBytes() {
        return copiedBytes;
    }

    /**
     * Asks the hosts where the logs of their replicas end. For each group whose last slot no quorum has confirmed yet,
     * requests that confirmation.
     */
    void poll() throws IOException {
        long millis = System.currentTimeMillis();
        long nanos = System.nanoTime();
        Map<Integer, List<Replica>> found = hosts.poll();
        for (GroupCursor group : all()) {
            List<Replica> replicas = found.getOrDefault(group.id(), List.of());
            group.polled(replicas, millis);
            if (group.replicaCount() == 0) {
                group.failed(absence(group), nanos);
            }
        }
    }

    private String absence(GroupCursor group) {
        GroupEntry entry = replica.catalog().group(group.id());
        List<Integer> expected = entry == null ? hosts.ids() : entry.hosts();
        return expected.stream().map(hosts::absence).collect(Collectors.joining("; "));
    }

    /** Collects the responses that have arrived, sends further requests, and waits briefly for the next response. */
    void step() throws IOException {
        responses.drainPermits();
        catalog().collectBarrier();
        catalog.collect(limit(catalog()));
        int busy = 0;
        for (GroupTransfer transfer : groups.values()) {
            transfer.group().collectBarrier();
            transfer.collect(limit(transfer.group()));
            busy += transfer.isBusy() ? 1 : 0;
        }
        long now = System.nanoTime();
        catalog.start(wanted(catalog()), now, responses::release);
        // Start with the groups that had to wait in the last step, so that busy groups cannot starve them.
        for (Map<Integer, GroupTransfer> part : List.of(groups.tailMap(turn), groups.headMap(turn))) {
            for (GroupTransfer transfer : part.values()) {
                GroupCursor group = transfer.group();
                if (copiesGroups && busy < BUSY_MAX && !transfer.isBusy()) {
                    transfer.start(copiesLogs ? wanted(group) : 0, now, responses::release);
                    busy += transfer.isBusy() ? 1 : 0;
                    turn = group.id() + 1;
                }
            }
        }
        try {
            boolean unused = responses.tryAcquire(Math.max(1, busy / 2), WAIT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw Waits.interrupted();
        }
    }

    /** {@return the problems of the groups that match, by name} */
    Map<String, String> problems(Predicate<GroupCursor> which) {
        Map<String, String> problems = new HashMap<>();
        groups().stream()
                .filter(which)
                .forEach(group -> problems.put(
                        group.name(), group.problem().isEmpty() ? "its copy has not caught up" : group.problem()));
        return problems;
    }

    /** Adds a {@link BackupEntry.Listing}, which updates the backup's list of groups, if the catalog has changed. */
    private void list(long unknownSinceMillis) throws IOException {
        Set<Integer> ids = new TreeSet<>(listed == null ? groups.keySet() : Set.of());
        for (Integer id = replica.catalog().nextChanged();
                id != null;
                id = replica.catalog().nextChanged()) {
            ids.add(id);
        }
        List<GroupEntry> changed = new ArrayList<>();
        List<Integer> removed = new ArrayList<>();
        for (int id : ids) {
            GroupEntry entry = replica.catalog().group(id);
            if (entry != null && !entry.ending() && (only.isEmpty() || only.equals(entry.name()))) {
                changed.add(entry);
                if (!groups.containsKey(id)) {
                    add(entry, 0, listedMillis());
                }
            } else if (groups.containsKey(id)) {
                removed.add(id);
                GroupTransfer ended = Objects.requireNonNull(groups.remove(id));
                ended.abandon();
                out.add(new BackupEntry.Gap(id, ended.group().completeMillis()));
            }
        }
        SnapshotPart.Header at = replica.header();
        boolean hasNewHosts = listed != null && !Objects.equals(listed.register(), at.register());
        List<HostEntry> roles = List.copyOf(replica.catalog().hosts());
        boolean hasNewRoles = listed == null || !roles.equals(listedHosts);
        listedHosts = roles;
        if (listed == null
                || hasNewHosts
                || hasNewRoles
                || !listed.levels().equals(at.levels())
                || !changed.isEmpty()
                || !removed.isEmpty()) {
            listed = at;
            CatalogCodec.State state =
                    new CatalogCodec.State(replica.lastNumber(), hasNewRoles ? roles : List.of(), changed, true);
            out.add(new BackupEntry.Listing(at, state, removed, unknownSinceMillis));
        }
        if (hasNewHosts) {
            hosts.rediscover();
        }
    }

    private final class CatalogSink implements GroupTransfer.Sink {
        private final ByteArrayOutputStream snapshot = new ByteArrayOutputStream();

        @Override
        public void chunk(GroupCursor group, BackupEntry.Chunk chunk) throws IOException {
            if (chunk.isFirst()) {
                snapshot.reset();
            }
            snapshot.writeBytes(chunk.content().toArray());
            if (chunk.isLast()) {
                replica.restore(new ByteArrayInputStream(snapshot.toByteArray()));
                list(Math.max(1, listedMillis()));
            }
        }

        @Override
        public void slots(GroupCursor group, Bytes logPart) throws IOException {
            for (Record.Chosen slot : LogPart.decode(logPart)) {
                replica.chosen(slot);
                list(0);
            }
        }
    }

    private final class GroupSink implements GroupTransfer.Sink {
        @Override
        public void chunk(GroupCursor group, BackupEntry.Chunk chunk) throws IOException {
            if (chunk.isFirst() && (group.slot() > 0 || !startsWithSnapshots)) {
                out.add(new BackupEntry.Gap(group.id(), group.completeMillis()));
            }
            copiedBytes += chunk.content().length();
            out.add(chunk);
        }

        @Override
        public void slots(GroupCursor group, Bytes logPart) throws IOException {
            copiedBytes += logPart.length();
            out.add(new BackupEntry.Slots(group.id(), logPart));
        }
    }
}
