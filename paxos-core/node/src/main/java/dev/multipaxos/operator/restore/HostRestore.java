package dev.multipaxos.operator.restore;

import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.core.RestoreGap;
import dev.multipaxos.operator.RestoredGroup;
import dev.multipaxos.operator.RestoredGroup.State;
import dev.multipaxos.operator.format.GroupNames;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.restore.HostSource.Group;
import dev.multipaxos.runtime.host.catalog.GroupBootstrap;
import dev.multipaxos.runtime.host.journal.OfflineJournal;
import dev.multipaxos.runtime.replication.journal.HistoryWriter;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Restores the data directory of a host. The directory receives a new catalog, and the replicas that this catalog
 * assigns to the host. The result depends only on the source and the settings, so each host can be restored separately.
 */
public final class HostRestore implements RestorePlan {
    private final HostSource source;
    private final List<Group> groups;

    public HostRestore(HostSource source) {
        this(source, source.groups());
    }

    private HostRestore(HostSource source, List<Group> groups) {
        this.source = source;
        this.groups = groups;
    }

    /** {@return a plan that restores one group, under a name that may differ from its old name} */
    public HostRestore only(String name, String newName) throws IOException {
        Group old = groups.stream()
                .filter(group -> group.report().name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IOException("there is no " + GroupNames.quote(name)
                        + " at the point that is restored. If the group was removed, restore an earlier time"));
        RestoredGroup was = old.report();
        RestoredGroup renamed =
                new RestoredGroup(newName, was.type(), was.state(), was.slot(), was.time(), was.remark());
        return new HostRestore(source, List.of(new Group(old.entry(), renamed, old.host())));
    }

    public List<RestoredGroup> groups() {
        return groups.stream().map(Group::report).toList();
    }

    /** {@return why the restored groups could contradict each other; empty if there is no such danger} */
    public String inconsistency() {
        boolean hasRanges = groups.stream().anyMatch(group -> group.entry().needsConsistentCut());
        if (!hasRanges
                || (source.isConsistent()
                        && restored().size() == source.groups().size())) {
            return "";
        }
        return "the groups of paxos-ranges have transactions across groups, but are not all restored to the same"
                + " moment. Transactions may be applied in part, and keys that were moving between ranges may be lost";
    }

    /** Restores one group into a running cluster. The plan must contain exactly one group. */
    public void upload(AdminClient requests, List<String> hosts, HostMapping mapping) throws IOException {
        if (restored().size() != 1) {
            throw new IOException("nothing was restored: a running cluster receives one group at a time, but there are "
                    + restored().size() + ". Select one (--group)");
        }
        new GroupUpload(requests, hosts, source, restored().get(0), mapping).run();
    }

    /** {@return what is wrong with a mapping, given the ids of the new hosts} */
    public List<String> problems(HostMapping mapping, List<Integer> newHosts) {
        List<String> problems = new ArrayList<>();
        new TreeSet<>(mapping.newIds().values())
                .stream()
                        .filter(host -> !newHosts.contains(host))
                        .forEach(host ->
                                problems.add("the mapping names host " + host + ", but the new hosts are " + newHosts));
        List<Group> homeless = restored().stream()
                .filter(group -> group.entry().isPlaced() && !newHosts.containsAll(mapping.hostsOf(group.entry())))
                .toList();
        if (problems.isEmpty() && !homeless.isEmpty()) {
            List<Integer> missing = homeless.stream()
                    .flatMap(group -> group.entry().hosts().stream())
                    .filter(host -> !newHosts.contains(mapping.of(host)))
                    .distinct()
                    .sorted()
                    .toList();
            problems.add(GroupNames.quote(homeless.getFirst().report().name())
                    + (homeless.size() == 1 ? " is" : " and " + (homeless.size() - 1) + " more are")
                    + " placed on the old hosts " + missing + ", but the new hosts are " + newHosts
                    + ": give those hosts new ids with --map-hosts OLD=NEW,… (Restoration.withHostMapping)");
        }
        return problems;
    }

    /** {@return a warning if a mapping gives two hosts of a placed group the same id} */
    public Optional<String> mergedReplicas(HostMapping mapping) {
        List<Group> smaller = restored().stream()
                .filter(group -> group.entry().isPlaced()
                        && mapping.hostsOf(group.entry()).size()
                                < group.entry().hosts().size())
                .toList();
        return smaller.stream()
                .findFirst()
                .map(first -> GroupNames.quote(first.report().name())
                        + (smaller.size() == 1 ? " has" : " and " + (smaller.size() - 1) + " more have")
                        + " fewer replicas than before, because the mapping merges hosts. Add others with setHosts");
    }

    /** {@return a problem for each old id of a mapping that is probably a typing mistake} */
    public List<String> unknownHosts(HostMapping mapping) {
        Set<Integer> old = new TreeSet<>();
        oldMembership().members().forEach(host -> old.add(host.id()));
        source.groups().forEach(group -> old.addAll(group.entry().hosts()));
        return new TreeSet<>(mapping.newIds().keySet())
                .stream()
                        .filter(host -> !old.contains(host))
                        .map(host -> "the mapping names the old host " + host + ", but the old hosts are " + old)
                        .toList();
    }

    public boolean isConsistent() {
        return source.isConsistent() || restored().size() <= 1;
    }

    @Override
    public BootstrapConfig bootstrapConfig() {
        return source.bootstrapConfig();
    }

    @Override
    public long slot() {
        return groups.stream().mapToLong(group -> group.report().slot()).sum();
    }

    @Override
    public long timeMillis() {
        return groups.stream()
                .mapToLong(group -> group.report().time().toEpochMilli())
                .max()
                .orElse(source.catalog().logTimeMillis());
    }

    @Override
    public String shortfall() {
        return Stream.of(
                        source.missing(),
                        list(State.INCOMPLETE, " cannot be restored completely:"),
                        list(State.LOST, " cannot be restored at all:"))
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining("\n"));
    }

    @Override
    public List<String> warnings() {
        return Stream.concat(
                        source.warnings().stream(),
                        Stream.of(list(State.UNCONFIRMED, " may lack acknowledged commands:")))
                .filter(text -> !text.isEmpty())
                .toList();
    }

    private String list(State state, String heading) {
        Map<String, String> remarks = new HashMap<>();
        groups().stream()
                .filter(group -> group.state() == state)
                .forEach(group -> remarks.put(group.name(), group.remark()));
        return remarks.isEmpty() ? "" : GroupNames.count(remarks.size()) + heading + GroupNames.lines(remarks);
    }

    @Override
    public Membership oldMembership() {
        Membership hosts = new RestoredMembership(
                        source.bootstrapConfig(), source.catalog().register())
                .membership();
        Map<Integer, String> zones = source.hosts().stream().collect(Collectors.toMap(HostEntry::id, HostEntry::zone));
        List<Member> zoned = hosts.members().stream()
                .map(host -> new Member(host.id(), "", zones.getOrDefault(host.id(), "")))
                .toList();
        // A membership has zones for all members or for none.
        return zoned.stream().anyMatch(host -> host.zone().isEmpty()) ? hosts : Membership.of(zoned);
    }

    private List<Group> restored() {
        return groups.stream()
                .filter(group -> group.report().state() != State.LOST)
                .toList();
    }

    /**
     * Writes the groups first and the catalog last. An interrupted restore therefore leaves the catalog incomplete. The
     * host detects this and refuses to start, because its bootstrap configuration records the slot that the restored
     * catalog must reach ({@link BootstrapConfig.Origin}).
     */
    @Override
    public void write(Target target, DurableStorage storage) throws IOException {
        if (!storage.trimsGroups()) {
            throw new IOException(storage + " does not implement trimGroups, which a host requires");
        }
        List<Group> restored = restored();
        RestoredCatalog catalog =
                new RestoredCatalog(source, oldMembership(), target.membership(), target.hosts(), restored);
        OfflineJournal journal = OfflineJournal.forWriting(storage);
        BootstrapConfig record = target.open(
                journal.catalog(),
                new BootstrapConfig.Origin(
                        target.id(fingerprint(restored, catalog, target)),
                        BootstrapConfigCodec.clusterId(source.bootstrapConfig()),
                        source.catalog().slot(),
                        source.bootstrapConfig().members().get(0).node(),
                        source.isRescued(),
                        0));
        writeGroups(target, record, catalog, journal);
        catalog.write(journal.catalog(), record);
    }

    /**
     * Describes the restored data. The description becomes part of the cluster id, so hosts that were restored from
     * different data reject each other. Otherwise they would run replicas that disagree about chosen slots. So would
     * a host that an earlier version has restored without gaps.
     */
    private static String fingerprint(List<Group> restored, RestoredCatalog catalog, Target target) {
        StringBuilder text =
                new StringBuilder().append('\n').append(target.keepsSessions()).append(RestoreGap.MIN);
        for (Group group : restored) {
            GroupEntry entry = catalog.entryOf(group);
            text.append('\n')
                    .append(List.of(
                            group.entry().id(),
                            group.report().slot(),
                            group.report().time(),
                            group.host()))
                    .append(List.of(entry.id(), entry.name(), entry.hosts(), entry.wanted(), entry.preferred()));
        }
        return text.toString();
    }

    private void writeGroups(Target target, BootstrapConfig record, RestoredCatalog catalog, OfflineJournal journal)
            throws IOException {
        long cluster = BootstrapConfigCodec.clusterId(record);
        HistoryWriter.Syncer syncer = new HistoryWriter.Syncer();
        Map<Integer, RestoredReplica> replicas = new LinkedHashMap<>();
        for (Group group : restored()) {
            GroupEntry entry = catalog.entryOf(group);
            if (entry.on(target.node()) != null) {
                DurableStorage part = journal.part(entry.id());
                HistoryWriter writer = new HistoryWriter(part, GroupBootstrap.of(entry, record, cluster), syncer);
                replicas.put(
                        group.entry().id(), new RestoredReplica(part, writer, group.report(), target.keepsSessions()));
            }
        }
        try {
            source.copyTo(replicas::get);
            for (RestoredReplica replica : replicas.values()) {
                replica.finish();
            }
            journal.syncGroups();
        } finally {
            replicas.values().forEach(RestoredReplica::close);
        }
    }

    @Override
    public void close() throws IOException {
        source.close();
    }
}
