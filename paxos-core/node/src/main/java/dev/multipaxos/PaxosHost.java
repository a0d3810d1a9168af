package dev.multipaxos;

import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.monitoring.ListenerGroup;
import dev.multipaxos.runtime.cluster.startup.DeferredRuntime;
import dev.multipaxos.runtime.cluster.startup.Launcher;
import dev.multipaxos.runtime.host.HostCalls;
import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.runtime.host.HostSettings;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.host.catalog.GroupBootstrap;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs thousands of groups in one process. Each group has its own log, leader and state machine. The groups share one
 * port, one journal and a few threads. An idle group sends nothing and writes nothing. The hosts replicate a catalog,
 * which lists the groups and the hosts that run them. A group's commands do not pass through the catalog. See
 * {@code docs/guide/groups.md}.
 *
 * <p><b>Threads.</b> All methods are thread-safe, and only {@link #close} blocks. A callback that is chained to a
 * returned future is allowed to block.
 *
 * <p><b>Failures.</b> A change to the catalog, such as creating a group, needs a majority of all hosts. It is safe to
 * retry the change after any outcome. An invalid change fails with {@link PaxosException.NotExecuted}. A change can
 * also fail with the same exceptions as a proposed command. If a state machine throws an exception, its group stops on
 * this host. If the storage fails, the whole host stops.
 */
public final class PaxosHost implements AutoCloseable {

    private final Launcher<HostRuntime> launcher;
    private final DeferredRuntime<HostRuntime> runtime;
    private final List<GroupType<?, ?, ?>> types;
    private final Duration callDeadline;
    private final Limits limits;
    private final String address;
    private final Transport transport;

    private PaxosHost(HostSettings settings) {
        this.address = settings.options().address();
        this.transport = settings.options().transport();
        this.launcher = HostRuntime.launch(settings);
        this.runtime = launcher.runtime();
        runtime.work()
                .longWaits()
                .limit(
                        settings.options().limits.pendingCalls(),
                        settings.options().limits.pendingBytes(),
                        "Limits.pendingCalls");
        this.types = settings.types();
        this.callDeadline = settings.options().timing.callDeadline();
        this.limits = settings.options().limits;
    }

    /** {@return a builder} */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Creates a group with three replicas, in different zones and on the hosts with the fewest groups. If there are
     * fewer than three hosts, the group starts with fewer replicas, and grows when hosts join. The call has no effect
     * if a group with this name and type exists, whatever its number of replicas.
     *
     * @param type one of this host's types
     * @param name a case-sensitive name that is unique among the groups of all types
     * @param <S> the type of the state machine
     * @param <C> the type of commands
     * @param <R> the type of results
     * @return a future that completes with the group once the group is in the catalog. The first calls on the group
     *     wait until it has elected a leader
     * @throws IllegalArgumentException for the reasons given at {@link #group}
     */
    public <S extends StateMachine<C, R>, C, R extends @Nullable Object> CompletableFuture<PaxosGroup<S, C, R>> create(
            GroupType<S, C, R> type, String name) {
        PaxosGroup<S, C, R> group = group(type, name);
        return call(calls -> calls.create(type, name, 0)).thenApply(id -> group);
    }

    /**
     * Creates a group with a given number of replicas. The call fails with {@link PaxosException.NotExecuted} if too
     * few hosts can take the group, or if the group already exists with a different number of replicas. If too few
     * hosts can take it, the message says why each host cannot. In all other respects, this method behaves like {@link
     * #create(GroupType, String)}.
     *
     * @param type one of this host's types
     * @param name the name of the group
     * @param replicas the number of hosts that run the group, from 1 to 9; {@link PaxosGroup#setReplicas} changes it
     * @param <S> the type of the state machine
     * @param <C> the type of commands
     * @param <R> the type of results
     * @return the group, once it is in the catalog
     * @throws IllegalArgumentException if the number is out of range, or for the reasons given at {@link #group}
     */
    public <S extends StateMachine<C, R>, C, R extends @Nullable Object> CompletableFuture<PaxosGroup<S, C, R>> create(
            GroupType<S, C, R> type, String name, int replicas) {
        HostCalls.checkReplicas(replicas);
        PaxosGroup<S, C, R> group = group(type, name);
        return call(calls -> calls.create(type, name, replicas)).thenApply(id -> group);
    }

    /**
     * Creates a <i>placed</i> group: one that runs on the given hosts, and moves only when it is told to. {@link
     * #spread} and the automatic repairs leave it alone, and its leader is not balanced by load. A host that replaces
     * one of its hosts inherits it. If a group with this name and type exists, the call returns that group, wherever it
     * runs. All hosts may therefore make this call at every start.
     *
     * <p>The call fails with {@link PaxosException.NotExecuted} if a host does not exist, is retired, lacks the type or
     * has reached {@link Builder#groupsMax}, or if half of the hosts are witnesses. It also fails while some hosts
     * still run a version of the library without placed groups. The named hosts need not be running.
     *
     * @param type one of this host's types
     * @param name the name of the group
     * @param hosts the ids of 1 to 9 different hosts, in any order; {@link PaxosGroup#setHosts} changes them
     * @param <S> the type of the state machine
     * @param <C> the type of commands
     * @param <R> the type of results
     * @return the group, once it is in the catalog
     * @throws IllegalArgumentException if the hosts are invalid, or for the reasons given at {@link #group}
     */
    public <S extends StateMachine<C, R>, C, R extends @Nullable Object> CompletableFuture<PaxosGroup<S, C, R>> create(
            GroupType<S, C, R> type, String name, Collection<Integer> hosts) {
        PaxosGroup<S, C, R> group = group(type, name);
        var command =
                new CatalogCommand.CreatePlaced(type.name(), name, GroupEntry.checkHosts(hosts), GroupEntry.Seed.NONE);
        return call(calls -> calls.create(command)).thenApply(id -> group);
    }

    /**
     * Returns a handle for a group. This method does not check whether the group exists or where it runs; each call on
     * the handle checks both.
     *
     * @param type one of this host's types
     * @param name the name of the group
     * @param <S> the type of the state machine
     * @param <C> the type of commands
     * @param <R> the type of results
     * @throws IllegalArgumentException if {@code type} is not one of the objects that the host was started with, or if
     *     the name is invalid. A name is invalid if it is empty, is longer than {@link GroupType#NAME_BYTES_MAX},
     *     contains control characters, or starts or ends with a space
     */
    public <S extends StateMachine<C, R>, C, R extends @Nullable Object> PaxosGroup<S, C, R> group(
            GroupType<S, C, R> type, String name) {
        check(type);
        return new PaxosGroup<>(runtime, type, GroupType.checkName("group", name), callDeadline);
    }

    private <T> CompletableFuture<T> call(Function<HostCalls, CompletableFuture<T>> call) {
        return runtime.call(callDeadline, (host, left) -> call.apply(host.calls()));
    }

    private void check(GroupType<?, ?, ?> type) {
        if (!types.contains(Objects.requireNonNull(type, "type"))) {
            throw new IllegalArgumentException(
                    "this " + type + " is not one of the GroupType instances that were passed to types(…): " + types);
        }
    }

    /**
     * Removes a group permanently and deletes its state. The call has no effect if the group does not exist.
     *
     * @param name the name of the group
     * @return a future that completes when the group can no longer commit commands and its name can be reused. The
     *     future may fail with {@link PaxosException.OutcomeUnknown}
     */
    public CompletableFuture<Void> remove(String name) {
        GroupType.checkName("group", name);
        return call(calls -> calls.remove(name, false)).thenAccept(id -> {});
    }

    /**
     * Removes a group that has permanently lost a majority of its hosts. If those hosts are in fact still running and
     * are merely cut off by a network partition, they continue to serve the group until they learn of the removal.
     *
     * @param name the name of the group
     * @return a future that completes when the group's name can be reused
     */
    public CompletableFuture<Void> forceRemove(String name) {
        GroupType.checkName("group", name);
        return call(calls -> calls.remove(name, true)).thenAccept(id -> {});
    }

    /**
     * Decommissions a host, which may be running or down. This method moves all of the host's groups to other hosts,
     * and then removes the host permanently. If too few hosts would remain, first add a host. If a group was moving to
     * the decommissioned host, the group returns to where it was if possible, and otherwise moves to another host. The
     * operation continues even if any host crashes.
     *
     * <p>If the host has {@linkplain #create(GroupType, String, Collection) placed groups}, the call changes nothing,
     * and fails with a {@link PaxosException.NotExecuted} that names them. Give them other hosts first.
     *
     * <p>A group that was created in a cluster of one or two hosts grows toward three replicas as hosts join. This
     * method may shrink such a group back to its initial size, so that a cluster of one or two hosts can replace a
     * host.
     *
     * @param host the id of the host; the id cannot be reused afterwards
     * @return a future that completes once the host's data directory can be deleted. Its value is the number of groups
     *     that this call has moved. The future fails with {@link PaxosException.OutcomeUnknown} if the operation takes
     *     more than one hour, or if the new replica of a group stops
     */
    public CompletableFuture<Integer> retire(int host) {
        return call(calls -> calls.retire(host));
    }

    /**
     * Moves groups until all reachable hosts run about the same number of groups. Use this method, for example, after
     * adding a host. This method also adds replicas to groups that have too few, and keeps the replicas of each group
     * in different zones. Placed groups stay where they are.
     *
     * @return a future that completes once no group is moving. Its value is the number of moves. The future fails in
     *     the same way as the future of {@link #retire}
     */
    public CompletableFuture<Integer> spread() {
        return call(HostCalls::spread);
    }

    /** {@return the names of the groups on all hosts, oldest first, according to this host's copy of the catalog} */
    public List<String> names() {
        HostRuntime running = runtime.get();
        return running == null
                ? List.of()
                : running.catalog().groups().stream()
                        .filter(group -> !group.ending())
                        .map(GroupEntry::name)
                        .toList();
    }

    /**
     * Lists the stores of all groups on this host, including stopped groups. A store is the database of a group's state
     * machine, and is identified by the number that the host passed to {@link GroupType.Factory}. If a store existed
     * before this call but is not listed, it is an orphan: it belongs to no group, and can be deleted once it is
     * closed. With a {@link StoreFactory}, the host deletes orphans itself.
     *
     * @return the numbers of the stores. The future fails with {@link PaxosException.Unavailable} if no majority of the
     *     hosts confirms that the list is up to date
     */
    public CompletableFuture<Set<Integer>> liveStores() {
        return call(HostCalls::liveStores);
    }

    /** {@return the status of each group on this host, sorted by name} Idle groups are not woken. */
    public List<GroupStatus> groups() {
        HostRuntime running = runtime.get();
        return running == null
                ? List.of()
                : running.groups().stream()
                        .map(HostedGroup::status)
                        .sorted(Comparator.comparing(GroupStatus::name))
                        .toList();
    }

    /**
     * {@return the status of the host} The method inspects every group, but does not wake idle groups. It also works
     * after the host has stopped.
     */
    public HostStatus status() {
        HostRuntime running = runtime.get();
        return running == null ? HostStatus.waiting(launcher.waitingStatus()) : running.status();
    }

    /**
     * Returns the status of this host's replica of a group, with the same parts as the status of a node. An idle group
     * is not woken. The ids in the status are member ids, not host ids. For a replica that was created together with
     * the group, the two ids are equal. If the replica was created by the n-th move of the group between hosts, its
     * member id is the host id plus n × 10,000.
     *
     * @param name the name of the group
     * @return the status; null if this host has no replica of the group, or the replica is opening or has stopped
     */
    public @Nullable NodeStatus replicaStatus(String name) {
        HostRuntime running = runtime.get();
        return running == null ? null : running.replicaStatus(Objects.requireNonNull(name, "name"));
    }

    /**
     * Checks which hosts can be stopped while the catalog and all groups keep serving, like {@link
     * PaxosNode#checkStopSafety}. {@link StopSafety#ofHosts} states the rule. Idle groups are not woken.
     *
     * @param deadline how long each host has to respond; a host that does not respond counts as unavailable
     * @return a future that completes with the result, or fails with {@link PaxosException.NodeStopped}
     * @throws IllegalArgumentException if the deadline is not positive
     */
    public CompletableFuture<StopSafety> checkStopSafety(Duration deadline) {
        return runtime.call(deadline, HostRuntime::checkStopSafety);
    }

    /**
     * Rewrites the files of this host that are in clear text or encrypted with an old key, so that the old keys can be
     * removed. The host reloads the keys, takes snapshots, deletes the old part of the journal regardless of {@link
     * Retention}, and re-encrypts the remaining snapshots. The host keeps serving commands meanwhile. {@code
     * docs/guide/encryption.md} describes the procedure.
     *
     * @param deadline the timeout, which is capped at one day
     * @return a future that completes with the encryption status once all these files have been rewritten. The future
     *     can fail like that of {@link PaxosNode#finishKeyRotation}. The call is safe to retry
     * @throws IllegalArgumentException if the deadline is not positive
     */
    public CompletableFuture<EncryptionStatus> finishKeyRotation(Duration deadline) {
        return runtime.call(deadline, HostRuntime::finishKeyRotation);
    }

    /**
     * Registers a meter for all groups of a type on this host, like {@link PaxosNode#addMeter}. Several threads call
     * the meter concurrently. Groups of all types share the journal, so an fsync belongs to no single type. The meter
     * therefore receives no fsync events; see {@link #addMeter(NodeMeter)}.
     *
     * @param type one of this host's types
     * @param meter the meter, which must not block
     */
    public void addMeter(GroupType<?, ?, ?> type, NodeMeter meter) {
        check(type);
        Objects.requireNonNull(meter, "meter");
        runtime.whenStarted(host -> host.meters(type).add(meter));
    }

    /**
     * Registers a meter for the host as a whole. The meter receives the fsyncs of the journal, and the
     * {@link NodeListener} events of the catalog. Those events report changes to the catalog's leader, the set of
     * hosts, the connections to those hosts, and the free disk space.
     *
     * @param meter the meter, which must not block
     */
    public void addMeter(NodeMeter meter) {
        Objects.requireNonNull(meter, "meter");
        runtime.whenStarted(host -> host.hostMeters().add(meter));
    }

    /**
     * Unregisters a meter, if it is registered. The meter may still receive events that are already in progress.
     *
     * @param meter a meter that was passed to {@link #addMeter(NodeMeter)}
     */
    public void removeMeter(NodeMeter meter) {
        runtime.whenStarted(host -> host.hostMeters().remove(meter));
    }

    /**
     * Unregisters a meter, if it is registered. The meter may still receive events that are already in progress.
     *
     * @param type one of this host's types
     * @param meter a meter that was passed to {@link #addMeter(GroupType, NodeMeter)}
     */
    public void removeMeter(GroupType<?, ?, ?> type, NodeMeter meter) {
        check(type);
        runtime.whenStarted(host -> host.meters(type).remove(meter));
    }

    /**
     * {@return the {@code host:port} at which peers reach this host} This is the address given to {@link
     * Builder#cluster}, {@link Builder#member} or {@link Builder#join}, regardless of {@link Builder#bind}. The method
     * also works after the host has stopped.
     */
    public String address() {
        return address;
    }

    /** {@return the transport that the builder was given} It belongs to the host, so do not send on it or close it. */
    public Transport transport() {
        return transport;
    }

    /**
     * Waits until this host has an id. A host lacks an id only if it was started with {@link Builder#cluster} on an
     * empty directory. Until an id is assigned, the status of such a host reports the id 0.
     *
     * @return the id. The future has no deadline, and fails with {@link PaxosException.NodeStopped} if the host stops
     *     before it has an id
     */
    public CompletableFuture<Integer> assignedId() {
        return runtime.await(started -> started.catalogNode().identity().node());
    }

    /** {@return the limits that the host was started with} */
    public Limits limits() {
        return limits;
    }

    /**
     * {@return the library's feature level that all current and future hosts are known to support} A feature level is a
     * number that identifies the features of a library version. The level is 0 while this host is joining. See
     * {@link GroupType#withFeatureLevel}.
     */
    public int featureLevel() {
        HostRuntime running = runtime.get();
        return running == null ? 0 : running.catalogNode().levels().now().level();
    }

    /** {@return the group types that the host was started with} */
    public List<GroupType<?, ?, ?>> types() {
        return List.copyOf(types);
    }

    /**
     * Stops the host, like {@link PaxosNode#close}. The other hosts notice the closed connections, and immediately
     * elect new leaders for the groups that this host was leading.
     */
    @Override
    public void close() {
        launcher.close(HostRuntime::close);
    }

    /**
     * Configures a host. {@link #storage} and {@link #transport} are required. You must also call one of
     * {@link #cluster}, {@link #member} and {@link #join}, and either {@link #types} or {@link #witness}.
     */
    public static final class Builder {

        private final List<GroupType<?, ?, ?>> types = new ArrayList<>();
        private final MemberOptions options = new MemberOptions();
        private final Set<HostListener> listeners = new LinkedHashSet<>();
        private boolean isWitness;

        private Builder() {}

        /**
         * Lets this host decide by itself whether to bootstrap a cluster, join one or resume from its data. This method
         * is an alternative to {@link #member} and {@link #join}. Every machine uses the same name and addresses at
         * every start. See {@code docs/guide/bootstrap.md}.
         *
         * <p>With an empty data directory, the host joins the running cluster, and replaces any member that had its
         * address. It bootstraps a new cluster only if every listed machine confirms that its own directory is empty
         * too, and beyond loopback only {@linkplain #allowBootstrap when an operator asks for it}. If it can neither
         * join nor bootstrap, the host waits in the background, and {@link #start} still returns. Meanwhile, its health
         * reports the problem {@link NodeHealth.Reason#JOINING}, and calls wait until their deadline.
         *
         * @param name the case-sensitive name of the cluster, which cannot be changed later
         * @param addresses the {@code host:port} of every machine, in any order
         * @param ownAddress the address of this machine, spelled as in the list. A machine that no list names takes no
         *     part in the bootstrap. It joins and serves, but votes only after it has been running for five minutes
         * @throws PaxosException.InvalidConfiguration if the name is blank, longer than 128 bytes or unprintable
         */
        public Builder cluster(String name, List<String> addresses, String ownAddress) {
            options.join(0, MemberOptionsCheck.automatic(name, addresses, ownAddress));
            return this;
        }

        /**
         * Sets whether a host with an empty data directory may create a new cluster. By default only a <i>local</i>
         * host does so by itself: one whose bind address and member addresses are all written as {@code localhost},
         * {@code 127.x.x.x} or {@code ::1}. Any other host waits for {@code paxos init} or {@link
         * dev.multipaxos.operator.Operator#init} if it uses {@link #cluster}, and fails to start if it uses {@link
         * #member}. Joining a running cluster and replacing a lost member never depend on this setting.
         *
         * <p>With false, the host creates no cluster, not even for {@code init}. With true, it also creates one when
         * the volumes of an existing cluster are merely missing. A host that has data and is not local therefore warns
         * with {@link NodeHealth.Reason#BOOTSTRAP_ALLOWED}.
         *
         * @param allowBootstrap whether a new cluster may be created
         */
        public Builder allowBootstrap(boolean allowBootstrap) {
            options.allowBootstrap = allowBootstrap;
            return this;
        }

        /**
         * Sets whether the data directory and the stores may be on a file system that ends with its container or its
         * machine's power: {@code tmpfs}, {@code ramfs} or {@code overlay}. The default is false. A host that is not
         * {@linkplain #allowBootstrap local} then fails to start there if its data directory is empty, and otherwise
         * warns with {@link NodeHealth.Reason#STORAGE_EPHEMERAL}.
         *
         * @param allowEphemeralStorage whether the loss of acknowledged commands is acceptable, as in a test
         */
        public Builder allowEphemeralStorage(boolean allowEphemeralStorage) {
            options.allowEphemeralStorage = allowEphemeralStorage;
            return this;
        }

        /**
         * Makes {@link #start} fail with {@link PaxosException.InvalidConfiguration} unless a file exists. Create the
         * file when you provision a volume. A host with a wrong data path or an unmounted volume then does not start,
         * instead of taking the empty directory for a lost disk. If the file disappears later, health reports {@code
         * STORAGE_DAMAGED}, and the member is not safe to stop.
         *
         * @param file a file of any content. Derive its path from the data directory, as in {@code
         *     directory.resolve("VOLUME")}
         */
        public Builder requireMarker(Path file) {
            options.requireMarker = Objects.requireNonNull(file, "file");
            return this;
        }

        /**
         * Sets the failure domain of a host that uses {@link #cluster} or {@link #join}. By default it has none.
         *
         * @param zone the name of a site or rack; see {@code docs/guide/groups.md}
         */
        public Builder zone(String zone) {
            options.zone = zone.strip();
            return this;
        }

        /**
         * Makes this host one of the initial hosts, like {@link PaxosNode.Builder#member}.
         *
         * @param id this host's id, from 1 to 9,999
         * @param membership the initial hosts, without custom quorums. Every initial host must be given the same ids
         *     and addresses. Zones determine where groups are placed, and can be added or changed at any restart
         */
        public Builder member(int id, Membership membership) {
            options.member(id, membership);
            return this;
        }

        /**
         * Makes this host join a running cluster of hosts, as an alternative to {@link #member}. The host is added to
         * the cluster automatically. Groups that are created or moved afterwards can be placed on it. A cluster can
         * have up to 64 hosts.
         *
         * <p>Start the host on an empty directory. Then call {@link PaxosHost#spread}, or {@link PaxosHost#retire} if
         * the new host replaces another. A cluster of one host that was bootstrapped with {@link #member} accepts no
         * new host until that host has been restarted with this method or with {@link #cluster}.
         *
         * @param self this host's id, its zone if any, and the address at which peers reach this host. The id must
         *     never have been used by any host; 0 selects the next free id
         * @param seeds at least one {@code host:port} of a running host
         */
        public Builder join(Member self, String... seeds) {
            options.join(self, seeds);
            return this;
        }

        /**
         * Adds types of groups that this host can run. Groups of other types are not placed on this host. The host
         * fails to start if its storage contains a group whose type was not added.
         *
         * @param more the types; their names must be distinct
         */
        public Builder types(GroupType<?, ?, ?>... more) {
            types.addAll(List.of(more));
            return this;
        }

        /**
         * Makes this host a witness. A witness votes in its groups and keeps their logs, but runs no state machines and
         * leads no group. It takes groups of any type, and needs no {@link #types}. Fewer than half of a group's
         * replicas are placed on witnesses. A host that already has replicas with state machines cannot be restarted as
         * a witness. See {@code docs/guide/groups.md}.
         *
         * <p>Commands and reads on a witness fail with {@link PaxosException.NotHere}, and a {@code HostClient} sends
         * them to the full hosts. The catalog is an exception: a witness keeps a full copy of it, and can lead it until
         * a full host takes over. To replace a witness with a full host, use {@link PaxosGroup#move} or {@link
         * PaxosHost#retire}.
         */
        public Builder witness() {
            this.isWitness = true;
            return this;
        }

        /**
         * Sets the durable storage that all groups share.
         *
         * @param storage the storage; the host opens and closes it
         */
        public Builder storage(DurableStorage storage) {
            options.storage = Objects.requireNonNull(storage, "storage");
            return this;
        }

        /**
         * Sets the transport that all groups share.
         *
         * @param transport the transport; the host starts and closes it
         */
        public Builder transport(Transport transport) {
            options.transport = Objects.requireNonNull(transport, "transport");
            return this;
        }

        /**
         * Sets the address that the host listens on. The default is the address at which peers reach this host.
         *
         * @param bind {@code host:port}
         */
        public Builder bind(String bind) {
            options.bind = Objects.requireNonNull(bind, "bind");
            return this;
        }

        /**
         * Sets the timeouts and intervals. The default is {@link Timing#defaults}.
         *
         * @param timing the timeouts and intervals; leases are not supported
         */
        public Builder timing(Timing timing) {
            options.timing = Objects.requireNonNull(timing, "timing");
            return this;
        }

        /**
         * Sets the limits. The default is {@link Limits#defaults}. The limits on pending calls and on memory apply to
         * all groups together. A single group may use at most a quarter of the limit on pending calls. {@code alpha}
         * and {@code ring} apply only to the catalog.
         */
        public Builder limits(Limits limits) {
            options.limits = Objects.requireNonNull(limits, "limits");
            return this;
        }

        /**
         * Sets how much of the journal is kept, for all groups together. The default is {@link Retention#defaults}.
         * {@code unverifiedSnapshotLogBytes} affects only groups that save directories, because a host verifies other
         * snapshots immediately.
         */
        public Builder retention(Retention retention) {
            options.retention = Objects.requireNonNull(retention, "retention");
            return this;
        }

        /**
         * Sets the version of the application, like {@link PaxosNode.Builder#version}. The default is 0.
         *
         * @param version the version, not negative
         */
        public Builder version(int version) {
            options.version = version;
            return this;
        }

        /**
         * Sets the format of the responses of all groups, like {@link PaxosNode.Builder#responseFormat}. The default is
         * 0.
         *
         * @param responseFormat the format, not negative
         */
        public Builder responseFormat(int responseFormat) {
            options.responseFormat = responseFormat;
            return this;
        }

        /**
         * Sets the maximum number of groups that are placed on this host. The default is 20,000. Groups that are
         * already on the host stay there, even if they exceed the maximum.
         *
         * @param groupsMax the maximum, not negative
         */
        public Builder groupsMax(int groupsMax) {
            options.groupsMax = groupsMax;
            return this;
        }

        /**
         * Sets whether to clear the refusal markers in the data directory, like {@link
         * PaxosNode.Builder#forgetRefusal}. The default is false. Set it for one start only.
         *
         * <p>This clears the marker that keeps the host from starting after other hosts have refused its directory. It
         * also clears the marker of every replica on this host that has stopped because its state diverged. Rebuild the
         * replicas whose state is wrong with {@link PaxosGroup#move}.
         *
         * @param forgetRefusal whether to clear the markers
         */
        public Builder forgetRefusal(boolean forgetRefusal) {
            options.forgetRefusal = forgetRefusal;
            return this;
        }

        /**
         * Adds a listener for the host's events. The listeners share one dedicated thread, and are called in the order
         * in which they were added. A listener that throws does not affect the others. Add a listener that calls {@link
         * System#exit} last.
         */
        public Builder listener(HostListener listener) {
            listeners.add(Objects.requireNonNull(listener, "listener"));
            return this;
        }

        /**
         * Reads the storage, binds the port and starts the host. The host accepts calls immediately, and starts its
         * groups in the background.
         *
         * @return the running host, which keeps the JVM alive until it is closed
         * @throws PaxosException.InvalidConfiguration if a setting is invalid; the message lists all problems, and
         *     nothing has been modified
         * @throws PaxosException.StartFailed if the storage cannot be opened, the address cannot be bound, or the
         *     storage contains a group whose type was not passed to {@link #types}
         */
        public PaxosHost start() {
            MemberOptions completed = MemberOptionsCheck.completed(options);
            List<String> problems = problems(completed);
            if (!problems.isEmpty()) {
                throw new PaxosException.InvalidConfiguration(problems);
            }
            MemberOptions withoutZones = completed.with(copy -> {
                copy.membership = GroupBootstrap.catalogMembers(completed.initialMembers());
                copy.joinConfig = completed.joinConfig == null ? null : completed.joinConfig.inZone("");
            });
            return new PaxosHost(new HostSettings(
                    withoutZones,
                    List.copyOf(types),
                    ListenerGroup.ofHost(listeners),
                    types.isEmpty() ? null : types.get(0).loader(),
                    completed.memberZone(),
                    isWitness));
        }

        private List<String> problems(MemberOptions options) {
            List<String> problems = MemberOptionsCheck.problems("host", options);
            problems.addAll(MemberOptionsCheck.machineProblems(options));
            List<Member> initialMembers = options.initialMembers().members();
            int highest = Math.max(
                    options.id,
                    initialMembers.stream().mapToInt(Member::id).max().orElse(0));
            if (highest > HostEntry.ID_MAX) {
                problems.add("host id " + highest + " must be at most " + HostEntry.ID_MAX);
            }
            if (options.initialMembers().phase1() != 0) {
                problems.add("hosts use majority quorums: remove the custom quorums");
            }
            if (isWitness && initialMembers.size() == 1) {
                problems.add("a witness cannot bootstrap a cluster alone: at least one host must run state machines");
            }
            if (types.isEmpty() && !isWitness) {
                problems.add("types(…) is missing: specify at least one GroupType");
            } else if (types.stream().map(GroupType::name).distinct().count() < types.size()) {
                problems.add("each type needs a unique name: " + types);
            }
            if (options.storage != null && !options.storage.trimsGroups()) {
                problems.add(options.storage
                        + " does not support multiple groups: it must implement DurableStorage.trimGroups");
            }
            if (!options.timing.lease().isZero()) {
                problems.add("Timing.lease must be zero for a host, because quiescent groups send no heartbeats");
            }
            if (options.retention.snapshotEveryBytes() == 0) {
                problems.add("Retention.snapshotEveryBytes must not be 0 for a host, because its journal would"
                        + " grow without bound");
            }
            problems.addAll(options.valueProblems());
            problems.addAll(options.sectionProblems());
            return problems;
        }
    }
}
