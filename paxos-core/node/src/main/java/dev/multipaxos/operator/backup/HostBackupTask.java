package dev.multipaxos.operator.backup;

import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.BackupResult;
import dev.multipaxos.operator.backup.BackupSettings.Moment;
import dev.multipaxos.operator.format.BackupCipher;
import dev.multipaxos.operator.format.BackupOutput;
import dev.multipaxos.operator.format.GroupNames;
import dev.multipaxos.operator.remote.ClusterProbe;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.catalog.BackupEntry;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.client.ClientMessage.Description;
import dev.multipaxos.wire.stored.BackupHeader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Takes one full backup of a cluster of hosts, or of one of its groups. Owned by one thread.
 *
 * <ol>
 *   <li>A quorum confirms where the catalog's log ends, and the catalog is copied up to there.
 *   <li>For each group in the catalog, a quorum confirms where the group's log ends.
 *   <li>For each group, a snapshot is copied from any replica. The snapshot must include the confirmed slot.
 *   <li>If the backup is to be consistent across groups, each group's log is copied from its snapshot on, while the
 *       other snapshots are being copied. {@link ConsistentCut} then ends all logs at a common moment.
 * </ol>
 */
public final class HostBackupTask implements BackupWriter {
    private static final long POLL_NANOS = 200_000_000L;

    /** The backup fails if it has had to discard the copy of one group this often. */
    private static final int RESTARTS_MAX = 3;

    private static final String NOT_TAKEN = "no backup was taken: ";
    private static final String KEPT_CHANGING = "the groups kept changing although the hosts were asked to pause them,"
            + " so no consistent state was found. Check that all hosts that lead groups are reachable, and that they"
            + " permit OPERATE for every group";
    private static final String PAUSES_TOO_BRIEF = "the groups kept changing during the brief pauses. Either the links"
            + " are too slow for those, or a host that leads groups is unreachable or does not permit OPERATE";

    private final ClusterProbe probe;
    private final String only;
    private final BackupSettings options;
    private final long batch;
    private final List<BackupEntry> early = new ArrayList<>(); // Entries held back until the header is written.
    private @Nullable EntryBuffer buffer;
    private boolean areLogsOptional; // Whether the logs are being copied only for an attempt at a common moment.
    private String missedMoment = ""; // Why that attempt has failed.

    /**
     * Creates a task.
     *
     * @param only the name of the only group to back up; empty for all groups
     * @param batch the number of the last batch of entries that a continuous backup had written when this task began
     */
    HostBackupTask(ClusterProbe probe, String only, BackupSettings options, long batch) {
        this.probe = probe;
        this.only = only;
        this.options = options;
        this.batch = batch;
    }

    @Override
    public Taken write(OutputStream out, @Nullable FileChannel file, BackupLease lease) throws IOException {
        BackupCipher.Key key = BackupCipher.Key.current(options.keys());
        long startMillis = System.currentTimeMillis();
        String address = probe.sources(id -> false).get(0).reachedAt();
        Description cluster = Waits.await(probe.identify(address));
        BootstrapConfig bootstrapConfig = BootstrapConfigCodec.decode(cluster.bootstrapRecord());
        HostCopier copier = new HostCopier(probe, lease, bootstrapConfig, only, this::add);
        Map<Integer, Long> stale = new TreeMap<>();

        confirm(copier, () -> List.of(copier.catalog()), stale);
        await(copier, () -> List.of(copier.catalog()), catalog -> catalog.isComplete() && catalog.slot() > 0);
        // The backup does not need groups that are created from now on, because they acknowledged no command before the
        // backup began. The needed groups are matched by name: if one of them is removed and created again, the new
        // group is copied.
        Set<String> names = copier.groups().stream().map(GroupCursor::name).collect(Collectors.toSet());
        Supplier<List<GroupCursor>> needed = () -> copier.groups().stream()
                .filter(group -> names.contains(group.name()))
                .toList();
        requireGroup(copier);
        confirm(copier, needed, stale);

        BackupHeader header = new BackupHeader(
                false,
                bootstrapConfig,
                cluster.node(),
                batch,
                startMillis,
                startMillis,
                cluster.contacts(),
                !stale.isEmpty(),
                probe.instanceId(),
                null,
                only);
        BackupOutput backup = new BackupOutput(out, header, key);
        EntryBuffer entries = new EntryBuffer(backup::write);
        buffer = entries;
        for (BackupEntry entry : early) {
            entries.add(entry);
        }
        Supplier<Moment> moment = () -> stale.isEmpty() && only.isEmpty() ? moment(copier) : Moment.IGNORED;
        areLogsOptional = moment.get() == Moment.ATTEMPTED;
        if (moment.get() != Moment.IGNORED || lease.holdsLogs()) {
            lease.holdLogs();
            copier.allowLogs();
        }
        copier.allowSnapshots();
        await(copier, needed, GroupCursor::isComplete);
        requireGroup(copier);
        areLogsOptional = false;
        boolean isCut = cut(copier, moment.get());
        entries.add(new BackupEntry.Behind(stale));
        entries.add(new BackupEntry.End(isCut));
        entries.flush();
        backup.end();
        List<GroupCursor> groups = copier.groups();
        boolean isConsistent = isCut || groups.size() <= 1;
        return new Taken(
                header,
                new BackupResult(
                        groups.stream().mapToLong(GroupCursor::slot).sum(),
                        address,
                        header.isStale(),
                        key == null ? "" : key.id(),
                        groups.stream().map(GroupCursor::name).toList(),
                        groups.stream()
                                .filter(group -> stale.containsKey(group.id()))
                                .map(GroupCursor::name)
                                .toList(),
                        isConsistent),
                isConsistent ? "" : missedMoment);
    }

    private Moment moment(HostCopier copier) {
        if (copier.anyGroup(GroupEntry::needsConsistentCut)) {
            return Moment.REQUIRED;
        }
        return options.moment() == Moment.ATTEMPTED && copier.groups().size() <= 1 ? Moment.IGNORED : options.moment();
    }

    /** {@return whether the logs now end at a common moment} Each group's copy is usable even if they do not. */
    private boolean cut(HostCopier copier, Moment moment) throws IOException {
        ConsistentCut cut = new ConsistentCut(copier, this, probe.requests().timeout());
        if (moment == Moment.REQUIRED && !cut.copy(true)) {
            throw new PaxosException.Unavailable(NOT_TAKEN + KEPT_CHANGING);
        } else if (moment == Moment.ATTEMPTED && missedMoment.isEmpty()) {
            try {
                missedMoment = cut.copy(false) ? "" : PAUSES_TOO_BRIEF;
            } catch (PaxosException.Unavailable e) {
                missedMoment = String.valueOf(e.getMessage()).replace(NOT_TAKEN, "");
            }
            return missedMoment.isEmpty();
        }
        return moment == Moment.REQUIRED;
    }

    private void add(BackupEntry entry) throws IOException {
        if (buffer == null) {
            early.add(entry);
        } else {
            buffer.add(entry);
        }
    }

    private void requireGroup(HostCopier copier) {
        if (!only.isEmpty() && copier.groups().isEmpty()) {
            throw new PaxosException.Unavailable(NOT_TAKEN + "there is no " + GroupNames.quote(only));
        }
    }

    private void confirm(HostCopier copier, Supplier<List<GroupCursor>> groups, Map<Integer, Long> stale)
            throws IOException {
        run(copier, groups, GroupCursor::isConfirmed);
        for (GroupCursor group : groups.get()) {
            if (!group.isConfirmed() && options.allowsStale() && group.acceptStale()) {
                stale.put(group.id(), 0L);
            }
        }
        require(copier, groups, GroupCursor::isConfirmed);
    }

    /** Copies until all the groups satisfy a condition. If some groups cannot, throws an exception that names them. */
    void await(HostCopier copier, Supplier<List<GroupCursor>> groups, Predicate<GroupCursor> condition)
            throws IOException {
        run(copier, groups, condition);
        require(copier, groups, condition);
    }

    /** Copies until each of the groups satisfies a condition, or has failed for longer than the timeout. */
    void run(HostCopier copier, Supplier<List<GroupCursor>> groups, Predicate<GroupCursor> condition)
            throws IOException {
        long polledNanos = System.nanoTime() - POLL_NANOS;
        while (!groups.get().stream().allMatch(condition.or(GroupCursor::isHopeless))) {
            if (System.nanoTime() - polledNanos >= POLL_NANOS) {
                copier.poll();
                polledNanos = System.nanoTime();
                checkProgress(copier);
            }
            copier.step();
        }
    }

    private void checkProgress(HostCopier copier) {
        if (copier.catalog().isDenied()) {
            throw new PaxosException.Unavailable(copier.catalog().problem());
        }
        List<GroupCursor> groups = copier.groups();
        for (GroupCursor group : groups) {
            if (group.restarts() >= RESTARTS_MAX) {
                String why = "the copy of " + GroupNames.quote(group.name()) + " was discarded " + RESTARTS_MAX
                        + " times: " + group.restartReason();
                if (!areLogsOptional || !group.isComplete()) {
                    throw new PaxosException.Unavailable(NOT_TAKEN + why);
                }
                missedMoment = why;
                copier.stopLogs();
            }
        }
        long copied = groups.stream()
                .filter(group -> group.slot() > 0 || group.isComplete())
                .count();
        options.progress()
                .accept(
                        buffer == null
                                ? "waiting for a quorum of each group"
                                : "copied " + copied + " of " + GroupNames.count(groups.size()) + ", "
                                        + (copier.copiedBytes() >> 20) + " MiB");
    }

    private void require(HostCopier copier, Supplier<List<GroupCursor>> groups, Predicate<GroupCursor> condition) {
        Set<GroupCursor> failed =
                groups.get().stream().filter(condition.negate()).collect(Collectors.toSet());
        if (failed.isEmpty()) {
            return;
        }
        Map<String, String> problems = copier.problems(failed::contains);
        boolean mayBeStale = !options.allowsStale()
                && buffer == null // Later confirmations are for a common moment.
                && failed.stream().allMatch(group -> !group.isConfirmed() && group.replicaCount() > 0);
        throw new PaxosException.Unavailable(NOT_TAKEN
                + (failed.contains(copier.catalog())
                        ? "the catalog, which lists the groups, cannot be copied: "
                                + copier.catalog().problem()
                        : GroupNames.count(problems.size()) + " cannot be backed up:" + GroupNames.lines(problems))
                + (mayBeStale
                        ? "\nRestore the quorum. If that is impossible, allow a stale backup (--allow-stale), which"
                                + " may lack acknowledged commands"
                        : ""));
    }
}
