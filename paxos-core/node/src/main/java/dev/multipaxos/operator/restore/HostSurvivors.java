package dev.multipaxos.operator.restore;

import dev.multipaxos.operator.RestoredGroup;
import dev.multipaxos.operator.RestoredGroup.State;
import dev.multipaxos.operator.SurvivingStores;
import dev.multipaxos.runtime.host.journal.OfflineJournal;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.catalog.HostEntry;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Reads the data directories of the hosts that have survived the loss of a majority. Each group, including the catalog
 * that lists the groups, is taken from its best surviving replica, as defined by {@code LogExtent.isBetterThan}. The
 * values that this replica voted for are treated as chosen; {@link SurvivorSource} gives the reason.
 */
public final class HostSurvivors implements HostSource {

    /** A surviving host. */
    private record Host(OfflineJournal journal, SurvivorSource source, CatalogReplica catalog) {}

    /** The replica of a group on a surviving host. */
    private record Replica(int host, SurvivorSource source) {}

    private final List<Host> hosts = new ArrayList<>();
    private final Map<Integer, Replica> sources = new TreeMap<>(); // By group id.
    private final List<Group> groups = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final SurvivingStores stores;
    private final Host best;

    /** Opens the storages in the same way as a starting host does, so they must not be in use. */
    public HostSurvivors(List<? extends DurableStorage> storages, SurvivingStores stores) throws IOException {
        this.stores = stores;
        try {
            for (DurableStorage storage : storages) {
                open(storage);
            }
            // Among equal replicas, the first one is used.
            hosts.sort(Comparator.comparing((Host host) -> host.source().lacksEnd())
                    .thenComparingInt(host -> host.source().node()));
            this.best = best(hosts, Host::source);
            for (GroupEntry entry : best.catalog().catalog().groups()) {
                if (!entry.ending()) {
                    groups.add(recover(entry));
                }
            }
        } catch (Throwable failure) {
            close();
            throw failure;
        }
        warnings.add("the list of groups is that of host " + best.source().node() + " at "
                + Instant.ofEpochMilli(catalog().logTimeMillis())
                + ". Groups that the lost hosts created or removed later are not known");
    }

    private void open(DurableStorage storage) throws IOException {
        SalvagedStorage whole = new SalvagedStorage(storage);
        OfflineJournal journal = OfflineJournal.forReading(whole);
        SurvivorSource source = SurvivorSource.open(journal.catalog(), whole, SurvivorSource.NO_STORES);
        Host host = new Host(journal, source, new CatalogReplica(source.bootstrapConfig()));
        hosts.add(host);
        if (source.bootstrapConfig().group() != BootstrapConfig.CATALOG) {
            throw new IOException(storage + " belongs to a PaxosNode, but the other directories belong to hosts");
        }
        if (source.snapshotSlot() > 0) {
            try (InputStream in = source.bufferedSnapshot()) {
                host.catalog().restore(in);
            }
        }
        source.log(host.catalog());
        warnings.addAll(source.warnings());
        for (Host other : hosts.subList(0, hosts.size() - 1)) {
            if (other.source().cluster() != source.cluster() || disowns(host, other) || disowns(other, host)) {
                throw new IOException(storage + " and " + other.journal().catalog() + " belong to different clusters");
            } else if (other.source().node() == source.node()) {
                throw new IOException(storage + " and " + other.journal().catalog() + " are both directories of host "
                        + source.node() + ": specify only the more recent one");
            }
        }
    }

    /**
     * {@return whether the catalog of {@code host} records a storage id for {@code other} that differs from the actual
     * storage id of {@code other}} If so, the two directories come from different clusters.
     */
    private static boolean disowns(Host host, Host other) {
        HostEntry known = host.catalog().catalog().host(other.source().node());
        return known != null
                && known.storageId() != 0
                && known.storageId() != other.source().storageId();
    }

    private static <T> T best(List<T> all, Function<T, SurvivorSource> source) {
        T best = all.get(0);
        for (T other : all) {
            best = source.apply(other).extent().isBetterThan(source.apply(best).extent()) ? other : best;
        }
        return best;
    }

    private Group recover(GroupEntry entry) throws IOException {
        List<Replica> replicas = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        // The number of surviving replicas that the best surviving catalog still lists for this group.
        int current = 0;
        long knownChosen = 0; // The last slot that any replica, even an unusable one, knows to be chosen.
        for (Host host : hosts) {
            int id = host.source().node();
            // Use this host's own catalog. If the host missed a move of the group, it still has its old replica, which
            // is better than none. A host that has lost a part of its catalog may have any replica of the best one.
            GroupEntry known = !host.source().missing().isEmpty() && entry.on(id) != null
                    ? entry
                    : host.catalog().catalog().group(entry.id());
            Placement own = known == null ? null : known.on(id);
            try {
                if (known != null && own != null) {
                    DurableStorage part = host.journal().part(own.number());
                    knownChosen = Math.max(knownChosen, part.trimmedUpTo(own.number()));
                    Replica replica = replica(host, part, known, own);
                    knownChosen =
                            Math.max(knownChosen, replica.source().extent().chosenUpTo());
                    replicas.add(replica);
                    current += own.equals(entry.on(id)) ? 1 : 0;
                }
            } catch (IOException e) {
                problems.add("host " + id + ": " + e.getMessage());
            }
        }
        if (replicas.isEmpty()) {
            String why = problems.isEmpty()
                    ? "no replica survived; it was on hosts " + entry.hosts()
                    : String.join("; ", problems);
            return new Group(
                    entry, new RestoredGroup(entry.name(), entry.type(), State.LOST, 0, Instant.EPOCH, why), 0);
        }
        Replica from = best(replicas, Replica::source);
        sources.put(entry.id(), from);
        long chosen = from.source().extent().chosenUpTo();
        boolean isComplete = !entry.isMoving()
                && hosts.stream().noneMatch(host -> host.source().hasDiverged())
                && replicas.stream().map(Replica::source).noneMatch(source -> source.hasDiverged() || source.lacksEnd())
                && current >= entry.quorums().phase1()
                && replicas.stream()
                        .map(replica -> replica.source().extent())
                        .allMatch(extent -> extent.end() <= chosen && extent.damaged() == 0);
        String missing = from.source().missing();
        if (missing.isEmpty() && from.source().extent().restorableUpTo() < knownChosen) {
            problems.add(0, "slots up to " + knownChosen + " were chosen, but no survivor can restore them");
            missing = String.join("; ", problems);
        }
        replicas.stream()
                .filter(replica ->
                        replica.host() != from.host() && replica.source().hasDiverged())
                .forEach(replica -> warnings.addAll(replica.source().warnings()));
        return new Group(entry, report(entry, from, missing, isComplete), from.host());
    }

    private Replica replica(Host host, DurableStorage part, GroupEntry known, Placement own) throws IOException {
        SurvivorSource source = SurvivorSource.ofPart(part, host.source(), known, own.number(), stores);
        if (own.moves() > 0 && source.extent().restorableUpTo() == 0) {
            throw new IOException("the group was moving there, and its data had not arrived");
        }
        if (own.moves() == 0 && source.extent().restorableUpTo() < known.seed().slot()) {
            throw new IOException("the group was being restored, and its data had not arrived");
        }
        return new Replica(host.source().node(), source);
    }

    private static RestoredGroup report(GroupEntry entry, Replica from, String missing, boolean isComplete) {
        SurvivorSource source = from.source();
        long slot = source.extent().restorableUpTo();
        Instant time = Instant.ofEpochMilli(source.timeMillis());
        State state = State.UNCONFIRMED;
        String remark = slot == 0
                ? "it is empty on host " + from.host() + ", so any command that it acknowledged is lost"
                : "host " + from.host() + " has it up to slot " + slot + ". Commands acknowledged after " + time
                        + " may be lost";
        if (!missing.isEmpty()) {
            state = slot == 0 ? State.LOST : State.INCOMPLETE;
            remark = missing;
        } else if (!source.warnings().isEmpty()) {
            remark += ". " + String.join(". ", source.warnings());
        } else if (isComplete) {
            state = State.COMPLETE;
            remark = "";
        }
        return new RestoredGroup(entry.name(), entry.type(), state, slot, time, remark);
    }

    @Override
    public BootstrapConfig bootstrapConfig() {
        return best.source().bootstrapConfig();
    }

    @Override
    public SnapshotPart.Header catalog() {
        return best.catalog().header();
    }

    @Override
    public int lastNumber() {
        return best.catalog().lastNumber();
    }

    @Override
    public Collection<HostEntry> hosts() {
        return best.catalog().catalog().hosts();
    }

    @Override
    public List<Group> groups() {
        return groups;
    }

    @Override
    public boolean isRescued() {
        return true;
    }

    /**
     * Returns true if no group has lost a command. Each group then has the state that it had when the cluster stopped.
     */
    @Override
    public boolean isConsistent() {
        return groups.stream().allMatch(group -> group.report().state() == State.COMPLETE);
    }

    @Override
    public String missing() {
        int highest = hosts.stream()
                .flatMap(host -> host.journal().numbers().stream())
                .max(Integer::compare)
                .orElse(0);
        if (best.catalog().slot() == 0) {
            return "no surviving host has a catalog, which lists the groups";
        } else if (highest > lastNumber()) {
            return "a surviving host has a replica that is newer than the best catalog, so its group is not known";
        }
        return best.source().missing();
    }

    @Override
    public List<String> warnings() {
        return warnings;
    }

    @Override
    public void copyTo(Destinations destinations) throws IOException {
        for (Map.Entry<Integer, Replica> group : sources.entrySet()) {
            Destination replica = destinations.of(group.getKey());
            SurvivorSource source = group.getValue().source();
            if (replica != null && source.snapshotSlot() > 0) {
                try (InputStream in = source.bufferedSnapshot()) {
                    replica.beginSnapshot(in);
                }
                source.continueSnapshot(replica::continueSnapshot);
                replica.commitSnapshot();
            }
            if (replica != null) {
                source.log(replica);
            }
        }
    }

    @Override
    public void close() {
        hosts.forEach(host -> host.source().close());
    }
}
