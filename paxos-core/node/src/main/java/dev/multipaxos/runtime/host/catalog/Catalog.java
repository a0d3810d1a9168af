package dev.multipaxos.runtime.host.catalog;

import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.catalog.CatalogCodec;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.catalog.HostEntry;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The list of a cluster's hosts and groups. {@link CatalogMachine} updates the list on the apply thread, and any thread
 * may read it.
 */
public final class Catalog {
    private static final int NAMES_MAX = 5;

    private final Map<Integer, HostEntry> hosts = new ConcurrentSkipListMap<>();
    private final Map<Integer, GroupEntry> groups = new ConcurrentSkipListMap<>();
    private final Map<String, GroupEntry> byName = new ConcurrentHashMap<>();
    // For each host, the number of replicas that will stay on it, and the number that have yet to leave it.
    private final Map<Integer, Integer> staying = new HashMap<>();
    private final Map<Integer, Integer> leaving = new ConcurrentHashMap<>();
    private final Map<Integer, GroupEntry> failedMoves = new ConcurrentSkipListMap<>(); // By id.
    private final Queue<Integer> changed = new ConcurrentLinkedQueue<>();
    private final AtomicInteger moves = new AtomicInteger();
    private final AtomicLong version = new AtomicLong();
    private final AtomicInteger roleChanges = new AtomicInteger();
    private volatile boolean upgraded;
    private volatile int lastNumber;

    // ---- any thread

    public @Nullable HostEntry host(int id) {
        return hosts.get(id);
    }

    public boolean isWitness(int host) {
        HostEntry entry = hosts.get(host);
        return entry != null && entry.isWitness();
    }

    /**
     * {@return whether the upgraded catalog still lacks a host's zone and role} Format 1 does not store them, so the
     * host must announce them again after the upgrade.
     */
    public boolean isUndescribed(int host) {
        HostEntry entry = host(host);
        return isUpgraded() && entry != null && entry.role() == HostEntry.Role.UNKNOWN;
    }

    /**
     * {@return a local counter that grows whenever a host's role changes} A host is either a witness or a full host,
     * which also runs the state machines.
     */
    public int roleChanges() {
        return roleChanges.get();
    }

    /** {@return whether a host has announced itself, is not a witness, and has a replica of any group} */
    public boolean hasFullReplicas(int host) {
        return groups().stream().anyMatch(group -> group.on(host) != null) && host(host) != null && !isWitness(host);
    }

    /**
     * {@return the last number that the catalog has assigned} Groups, placements and changes of a group's hosts all get
     * their numbers from one sequence.
     */
    public int lastNumber() {
        return lastNumber;
    }

    /** {@return whether the catalog was upgraded from format 1 to format 2, which also stores zones and roles} */
    public boolean isUpgraded() {
        return upgraded;
    }

    /** {@return a local counter that grows whenever the catalog changes} */
    public long version() {
        return version.get();
    }

    /** {@return all hosts that have ever existed, in ascending order of id} */
    public Collection<HostEntry> hosts() {
        return hosts.values();
    }

    public @Nullable GroupEntry group(int id) {
        return groups.get(id);
    }

    public @Nullable GroupEntry group(String name) {
        return byName.get(name);
    }

    /** {@return all groups, oldest first} */
    public Collection<GroupEntry> groups() {
        return groups.values();
    }

    /** {@return the placed groups that are on a host, or are moving to it} */
    public List<GroupEntry> placedOn(int host) {
        return groups().stream()
                .filter(group ->
                        group.isPlaced() && !group.ending() && group.hosts().contains(host))
                .toList();
    }

    /** {@return the names of the first few groups, and the number of the others} */
    static String names(List<GroupEntry> groups) {
        return groups.stream()
                        .limit(NAMES_MAX)
                        .map(group -> PeerText.quoted(group.name()))
                        .toList()
                + (groups.size() > NAMES_MAX ? " and " + (groups.size() - NAMES_MAX) + " more" : "");
    }

    /** {@return how many groups have yet to leave a host} */
    public int leaving(int host) {
        return leaving.getOrDefault(host, 0);
    }

    /** {@return the groups whose last move has failed} */
    public Stream<GroupEntry> failedMoves() {
        return failedMoves.values().stream();
    }

    /** {@return how many groups are being moved or removed} */
    public int moves() {
        return moves.get();
    }

    /**
     * {@return the id of the next group that was added, changed or removed; null if there is none} Each change is
     * reported once.
     */
    public @Nullable Integer nextChanged() {
        return changed.poll();
    }

    // ---- apply thread

    /** {@return a new map from each host to the number of groups that the host will have after all moves complete} */
    Map<Integer, Integer> staying() {
        return new HashMap<>(staying);
    }

    /** {@return whether {@code count} more ids are available for groups and their replicas} */
    boolean hasNumbers(int count) {
        return lastNumber < BootstrapConfig.CATALOG - count;
    }

    int nextNumber() {
        int next = lastNumber + 1;
        lastNumber = next;
        return next;
    }

    void upgrade() {
        upgraded = true;
        version.incrementAndGet();
    }

    /**
     * Adds or replaces a host's entry. While the catalog has format 1, the fields that a snapshot of that format cannot
     * store are dropped. The same applies to the entries of groups.
     */
    void put(HostEntry host) {
        boolean wasWitness = isWitness(host.id());
        hosts.put(host.id(), upgraded ? host : host.inFirstFormat());
        roleChanges.addAndGet(wasWitness == isWitness(host.id()) ? 0 : 1);
        version.incrementAndGet();
    }

    void put(GroupEntry entry) {
        GroupEntry group = upgraded ? entry : entry.inFirstFormat();
        // Add the new counts before subtracting the old counts, so that a reader never sees zero for a host that has
        // groups.
        count(group, 1);
        GroupEntry before = groups.put(group.id(), group);
        byName.put(group.name(), group);
        failedMoves.compute(group.id(), (id, was) -> group.failure().exists() && !group.ending() ? group : null);
        if (before != null) {
            count(before, -1);
        }
        changed.add(group.id());
    }

    void remove(int id) {
        GroupEntry before = Objects.requireNonNull(groups.remove(id), "the caller has looked up the group");
        byName.remove(before.name(), before);
        failedMoves.remove(id);
        count(before, -1);
        changed.add(id);
    }

    private void count(GroupEntry group, int sign) {
        version.incrementAndGet();
        moves.addAndGet(group.isMoving() || group.ending() ? sign : 0);
        for (Placement placement : group.placements()) {
            (placement.leaving() || group.ending() ? leaving : staying)
                    .merge(placement.host(), sign, (was, more) -> was + more == 0 ? null : was + more);
        }
    }

    CatalogCodec.State state() {
        return new CatalogCodec.State(lastNumber, List.copyOf(hosts()), List.copyOf(groups()), upgraded);
    }

    /**
     * Replaces the current state with a later state. The entries are replaced one at a time, so that a concurrent
     * reader always finds a group that exists in both states. The entries of hosts that are not retired are replaced
     * first, so that a reader sees a host's role before it sees that host's groups. The entries of retired hosts are
     * replaced last. A reader that sees a host as retired therefore also sees the groups that have yet to leave that
     * host.
     */
    void restore(CatalogCodec.State state) {
        lastNumber = state.lastNumber();
        upgraded = state.upgraded();
        state.hosts().stream().filter(host -> !host.retired()).forEach(this::put);
        Set<Integer> gone = new TreeSet<>(groups.keySet());
        for (GroupEntry group : state.groups()) {
            gone.remove(group.id());
            put(group);
        }
        gone.forEach(this::remove);
        state.hosts().forEach(this::put);
    }
}
