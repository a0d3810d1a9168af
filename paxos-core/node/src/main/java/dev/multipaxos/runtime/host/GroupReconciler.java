package dev.multipaxos.runtime.host;

import dev.multipaxos.GroupType;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.host.workers.StoreCleaner;
import dev.multipaxos.runtime.state.execution.WitnessStateMachine;
import dev.multipaxos.runtime.state.store.StoreLifecycle;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Opens and deletes groups so that this host matches the catalog. Owned by the loop; any thread may look up a group.
 */
final class GroupReconciler {

    private static final OneLineLog LOG = NodeLog.of(GroupReconciler.class);

    /**
     * The maximum number of groups that move to this host at the same time. A move that takes longer than {@code
     * ARRIVING_NANOS} continues, but no longer counts toward the limit.
     */
    private static final int ARRIVING_MAX = 256;

    private static final long ARRIVING_NANOS = 60_000_000_000L;

    private static final GroupType<WitnessStateMachine, Void, Void> WITNESS = GroupType.of(
            "witness", name -> new WitnessStateMachine(), WitnessStateMachine.CODEC, WitnessStateMachine.CODEC);

    private final HostLoop loop;
    private final HostAssembly host;
    private final StoreCleaner stores;
    private final HostsChangeEvents events;
    private final DirectoryTurns directories = new DirectoryTurns();
    private final Map<String, HostedType<?, ?, ?>> types = new TreeMap<>();
    // On a witness host, the type that is used for every group instead of the group's own type.
    private final @Nullable HostedType<?, ?, ?> witness;
    private final Map<Integer, HostedGroup<?, ?, ?>> byId = new ConcurrentHashMap<>();
    private final ArrayDeque<HostedGroup<?, ?, ?>> unfounded = new ArrayDeque<>();
    private final ArrayDeque<HostedGroup<?, ?, ?>> awaited = new ArrayDeque<>();
    private final Map<HostedGroup<?, ?, ?>, Long> arriving = new LinkedHashMap<>(); // Values are start times.
    // The groups whose deletion from this host has been, or will be, reported to the catalog.
    private final Set<Integer> ending = new HashSet<>();
    // The restored groups that are ready for the upload of their data.
    private final Set<HostedGroup<?, ?, ?>> unseeded = new HashSet<>();
    private boolean isCurrent;
    // The groups that left this host before the local catalog was known to be up to date. Their stores may still be
    // open, so deleteOrphanedStores must skip them.
    private final Set<Integer> leftBeforeCurrent = new HashSet<>();

    GroupReconciler(HostLoop loop, HostAssembly host) {
        this.loop = loop;
        this.host = host;
        this.events = new HostsChangeEvents(host.catalog(), host.listeners());
        this.stores = new StoreCleaner(
                host.settings().types(),
                host.catalogNode().identity().storageId(),
                host.workerPools().largeSnapshots());
        HostStoreCheck.run(host.settings(), host.catalog(), host.self());
        this.witness = host.settings().isWitness() ? new HostedType<>(host, WITNESS) : null;
        host.settings().types().forEach(type -> types.put(type.name(), new HostedType<>(host, type)));
    }

    @Nullable
    HostedGroup<?, ?, ?> get(int id) {
        return byId.get(id);
    }

    Collection<HostedGroup<?, ?, ?>> all() {
        return byId.values();
    }

    @Nullable
    HostedType<?, ?, ?> type(String name) {
        return types.get(name);
    }

    HostsChangeEvents events() {
        return events;
    }

    /** Applies the changes in the catalog. */
    void follow() {
        for (Integer id = host.catalog().nextChanged();
                id != null;
                id = host.catalog().nextChanged()) {
            follow(id);
            events.onChanged(id);
        }
        while (isCurrent && !unfounded.isEmpty()) {
            HostedGroup<?, ?, ?> next = unfounded.remove();
            if (!next.isStopped() && next.awaitsData()) {
                unseeded.add(next);
            } else {
                open(next);
            }
        }
        if (isCurrent && !awaited.isEmpty()) {
            letArrive();
        }
    }

    private void follow(int id) {
        GroupEntry entry = host.catalog().group(id);
        Placement own = entry == null ? null : entry.on(host.self());
        HostedGroup<?, ?, ?> group = byId.get(id);
        if (group != null
                && (entry == null
                        || entry.ending()
                        || own == null
                        || own.number() != group.own().number())) {
            delete(group);
            group = null;
        }
        if (entry == null || own == null) {
            ending.remove(id);
        } else if (entry.ending()) {
            if (isCurrent && ending.add(id)) {
                CatalogCommand ended = new CatalogCommand.Ended(id, host.self());
                host.storage()
                        .delete(
                                own.number(),
                                () -> host.mailbox()
                                        .add(ignored -> loop.catalog().report(ended)));
            }
        } else if (group == null) {
            add(entry, own);
        } else if (!entry.equals(group.entry())) {
            group.follow(entry);
            if (!entry.isMoving()) {
                arriving.remove(group);
            }
        }
    }

    /**
     * Opens a group immediately if the journal contains it. Any other group is opened only once this host's copy of the
     * catalog is known to be up to date. After a crash, an outdated copy may still list a placement whose data this
     * host has already deleted. Opening that placement would restart a member that has forgotten its promises.
     */
    private void add(GroupEntry entry, Placement own) {
        HostedType<?, ?, ?> type = witness != null ? witness : types.get(entry.type());
        if (type == null) {
            String missing = "group \"" + entry.name() + "\" on host " + host.self() + " is of type \"" + entry.type()
                    + "\", but the host was started with only " + types.keySet() + ": add it with types(…)";
            if (host.journal().has(own.number())) {
                throw new IllegalStateException(missing);
            }
            // The catalog placed the group here before it learned which group types this host now supports.
            NodeLog.inContext(
                    host.warnings().context(entry.name()),
                    () -> LOG.warn("{}, or move the group. The group is not running on this host", missing));
            return;
        }
        HostedGroup<?, ?, ?> group = new HostedGroup<>(loop, host, type, entry, own);
        byId.put(entry.id(), group);
        // After a restore from a backup, the catalog assigns replicas to this host, but does not know the host's
        // storage id yet. These replicas must not open until the host has registered that id. Otherwise the host could
        // vote, be restored a second time, and vote again without remembering its promises. Once the id is registered,
        // the catalog refuses a host that was restored again, because each restore creates a new storage id.
        if (host.journal().has(own.number()) && host.catalog().host(host.self()) != null && !group.awaitsData()) {
            open(group);
        } else {
            if (type.type().isStored()) {
                loop.catalog().markChosen(); // HostStoreCheck must find this group in the catalog at the next start.
            }
            (own.moves() == 0 ? unfounded : awaited).add(group);
        }
    }

    /**
     * {@return whether a replica of a restored group is ready for the upload of its initial data (its seed)} This
     * requires that an up-to-date catalog lists the replica.
     */
    boolean awaitsSeed(HostedGroup<?, ?, ?> group) {
        return unseeded.contains(group);
    }

    /** Opens a replica whose upload is complete. */
    void onSeeded(HostedGroup<?, ?, ?> group) {
        if (unseeded.remove(group)) {
            open(group);
        }
    }

    private void letArrive() {
        arriving.entrySet()
                .removeIf(one -> one.getKey().isStopped() || loop.nowNanos() - one.getValue() >= ARRIVING_NANOS);
        while (!awaited.isEmpty() && arriving.size() < ARRIVING_MAX) {
            HostedGroup<?, ?, ?> next = awaited.remove();
            if (open(next)) {
                arriving.put(next, loop.nowNanos());
            }
        }
    }

    private boolean open(HostedGroup<?, ?, ?> group) {
        if (!group.isStopped()) {
            directories.open(group);
        }
        return !group.isStopped();
    }

    private void delete(HostedGroup<?, ?, ?> group) {
        byId.remove(group.entry().id());
        arriving.remove(group);
        unseeded.remove(group);
        group.stop(null);

        String name = group.entry().name();
        int number = group.own().number();
        StoreLifecycle store = group.storeLifecycle();
        if (!isCurrent) {
            leftBeforeCurrent.add(number);
        }
        host.storage().delete(number, () -> {
            if (store != null && group.savesDirectories()) {
                Runnable deleted = () -> host.mailbox().add(ignored -> directories.onDeleted(group));
                store.whenClosed(() -> stores.delete(group::deleteDirectories, deleted));
            } else if (store != null) {
                store.whenClosed(() -> stores.delete(number));
            }
            host.listeners().dispatch(listener -> listener.groupLeft(name, number));
        });
    }

    /**
     * Called when this host's copy of the catalog is known to be up to date. After a crash, the copy may lack changes
     * that the host had already acted on. After each start, the host therefore proposes a command to the catalog's log.
     * Once the host has executed that command, it has also executed all those earlier changes.
     */
    void onCurrent() {
        follow();
        Set<Integer> kept = all().stream().map(group -> group.own().number()).collect(Collectors.toSet());
        for (int number : host.journal().numbers()) {
            if (!kept.contains(number)) {
                host.storage().delete(number, () -> {});
            }
        }
        deleteOrphanedStores(kept);
        isCurrent = true;
        host.catalog().groups().stream().filter(GroupEntry::ending).forEach(entry -> follow(entry.id()));
        follow();
    }

    /**
     * Deletes the stores of replicas that are no longer on this host. Each replica's part of the journal is deleted
     * before its store, so that a restart never opens a half-deleted store.
     */
    private void deleteOrphanedStores(Set<Integer> open) {
        Set<Integer> live = liveStores();
        live.addAll(open); // The catalog may have just dropped a group that is still running.
        for (int number : stores.foundAtStart()) {
            if (!live.contains(number) && !leftBeforeCurrent.contains(number)) {
                host.storage().delete(number, () -> stores.delete(number));
            }
        }
    }

    /** {@return the store numbers of the groups that the local catalog places on this host} Thread-safe. */
    Set<Integer> liveStores() {
        Set<Integer> live = new TreeSet<>();
        for (GroupEntry entry : host.catalog().groups()) {
            Placement own = entry.on(host.self());
            if (own != null && !entry.ending()) {
                live.add(own.number());
            }
        }
        return live;
    }
}
