package dev.multipaxos.operator.restore;

import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.restore.HostSource.Group;
import dev.multipaxos.runtime.replication.journal.HistoryWriter;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.catalog.CatalogCodec;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Builds the catalog of a restored cluster of hosts. If the new hosts have the ids and zones of the old hosts, each
 * group keeps its hosts. Otherwise the replicas are spread over the zones, and then evenly over the hosts. A placed
 * group always keeps its hosts, under their new ids.
 *
 * <p>The catalog lists no hosts, because each host adds itself when it first starts. The groups get new ids, because a
 * state machine's database is named after such an id. With a reused id, a new database could get the same name as one
 * that the old cluster left behind.
 */
final class RestoredCatalog {
    private final SnapshotPart.Header old;
    private final List<Member> hosts;
    private final Map<Integer, Integer> load = new HashMap<>(); // The number of replicas, by host.
    private final Map<Integer, GroupEntry> entries = new LinkedHashMap<>(); // By the id in the old cluster.
    private int lastNumber;

    RestoredCatalog(
            HostSource source, Membership oldHosts, Membership newHosts, HostMapping mapping, List<Group> groups) {
        this.old = source.catalog();
        this.hosts = newHosts.members();
        this.lastNumber = source.lastNumber();
        Map<Integer, String> zones = hosts.stream().collect(Collectors.toMap(Member::id, Member::zone));
        boolean isSame = zones.equals(oldHosts.members().stream().collect(Collectors.toMap(Member::id, Member::zone)));
        for (Group group : groups) {
            GroupEntry was = group.entry();
            List<Integer> placed;
            int preferred;
            if (was.isPlaced()) {
                placed = mapping.hostsOf(was);
                preferred = mapping.of(was.preferred());
            } else {
                placed = isSame && zones.keySet().containsAll(was.hosts()) ? was.hosts() : place(was.wanted());
                preferred = isSame ? was.preferred() : 0;
            }
            placed.forEach(host -> load.merge(host, 1, Integer::sum));
            GroupEntry entry = GroupEntry.bootstrapped(
                    ++lastNumber, was.type(), group.report().name(), placed, was.replicas());
            entries.put(was.id(), placed.contains(preferred) ? entry.preferring(preferred) : entry);
        }
    }

    private List<Integer> place(int replicas) {
        List<Member> chosen = new ArrayList<>();
        while (chosen.size() < Math.min(replicas, hosts.size())) {
            chosen.add(hosts.stream()
                    .filter(host -> !chosen.contains(host))
                    .min(Comparator.comparingLong((Member host) -> chosen.stream()
                                    .filter(other -> other.zone().equals(host.zone()))
                                    .count())
                            .thenComparingInt(host -> load.getOrDefault(host.id(), 0))
                            .thenComparingInt(Member::id))
                    .orElseThrow());
        }
        return chosen.stream().map(Member::id).sorted().toList();
    }

    /** {@return the group's entry in the new catalog} */
    GroupEntry entryOf(Group group) {
        return Objects.requireNonNull(entries.get(group.entry().id()));
    }

    /** Writes the catalog as a snapshot, and makes it durable. */
    void write(DurableStorage storage, BootstrapConfig record) throws IOException {
        ByteArrayOutputStream state = new ByteArrayOutputStream();
        CatalogCodec.write(new CatalogCodec.State(lastNumber, List.of(), List.copyOf(entries.values()), true), state);
        FeatureLevels levels = old.levels().raisedTo(FeatureLevels.HOSTS);
        if (entries.values().stream().anyMatch(GroupEntry::isPlaced)) {
            levels = levels.raisedTo(FeatureLevels.PLACEMENT);
        }
        try (HistoryWriter writer = new HistoryWriter(storage, record, new HistoryWriter.Syncer())) {
            writer.beginSnapshot(
                    new SnapshotPart.Header(old.slot(), old.logTimeMillis(), old.logTimeMillis(), 1, 0, levels, null));
            writer.continueSnapshot(Bytes.wrap(state.toByteArray()));
            writer.commitSnapshot();
            writer.finish(List.of(), 0); // No caller keeps a slot or a token of the catalog.
            storage.sync();
            writer.trim();
        }
    }
}
