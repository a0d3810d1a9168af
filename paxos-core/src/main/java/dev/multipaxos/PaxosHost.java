package dev.multipaxos;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.runtime.host.HostSettings;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.loop.Joining;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.GroupEntry;
import dev.multipaxos.wire.HostEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs thousands of groups in one process, each with a log, a leader and a state machine of its own. They share one
 * port, one journal and a few threads, and a group with nothing to do sends and writes nothing. All hosts together keep
 * a catalog of the groups; no command of a group passes it. {@code docs/guide/groups.md} has the rest.
 *
 * <p><b>Threads.</b> All methods may be called from any thread, and none but {@link #close} waits. Their futures are
 * completed on threads where a callback may wait.
 *
 * <p><b>Failures.</b> A change of the catalog needs a majority of all hosts, and may be repeated whatever came of it.
 * It fails with {@link PaxosException.NotExecuted} if it cannot be, or as a command does. A state machine that throws
 * stops its group on this host; a storage that fails stops the host.
 */
public final class PaxosHost implements AutoCloseable {

    private final HostRuntime runtime;
    private final List<GroupType<?, ?, ?>> types;
    private final Duration callDeadline;
    private final Limits limits;
    private final String address;

    private PaxosHost(HostSettings settings, String address) {
        this.address = address;
        this.runtime = HostRuntime.start(settings);
        this.types = settings.types();
        this.callDeadline = settings.timing().callDeadline();
        this.limits = settings.limits();
    }

    /** {@return a builder} */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Creates a group on the three hosts that have the fewest, or on all if there are fewer than three. If there is one
     * of this name and type already, nothing changes.
     *
     * @param type one of this host's types
     * @param name its name, unique among the groups of all types; letter case counts
     * @param <S> the state machine
     * @param <C> commands
     * @param <R> their answers
     * @return the group, once the catalog has it; its first calls wait for a leader
     * @throws IllegalArgumentException as {@link #group}
     */
    public <S extends StateMachine<C, R>, C, R> CompletableFuture<PaxosGroup<S, C, R>> create(
            GroupType<S, C, R> type, String name) {
        PaxosGroup<S, C, R> group = group(type, name);
        return runtime.calls().create(type, name, 0).thenApply(id -> group);
    }

    /**
     * Creates a group on so many hosts, as {@link #create(GroupType, String)} does.
     *
     * @param type one of this host's types
     * @param name its name
     * @param replicas on how many hosts it runs, for ever; 1 to 9
     * @param <S> the state machine
     * @param <C> commands
     * @param <R> their answers
     * @return the group, once the catalog has it
     * @throws IllegalArgumentException as {@link #group}, or if the number is out of range
     */
    public <S extends StateMachine<C, R>, C, R> CompletableFuture<PaxosGroup<S, C, R>> create(
            GroupType<S, C, R> type, String name, int replicas) {
        if (replicas < 1 || replicas > 9) {
            throw new IllegalArgumentException("replicas " + replicas + " must be between 1 and 9");
        }
        PaxosGroup<S, C, R> group = group(type, name);
        return runtime.calls().create(type, name, replicas).thenApply(id -> group);
    }

    /**
     * Stands for a group. Whether there is one, and where, its calls find out.
     *
     * @param type one of this host's types
     * @param name its name
     * @param <S> the state machine
     * @param <C> commands
     * @param <R> their answers
     * @return what takes its calls
     * @throws IllegalArgumentException if the host was not started with this very type; or if the name is empty, longer
     *     than {@link GroupType#NAME_BYTES_MAX}, or has control characters or spaces at its ends
     */
    public <S extends StateMachine<C, R>, C, R> PaxosGroup<S, C, R> group(GroupType<S, C, R> type, String name) {
        check(type);
        return new PaxosGroup<>(runtime.calls(), type, GroupType.checkName("group", name), callDeadline);
    }

    private void check(GroupType<?, ?, ?> type) {
        if (!types.contains(Objects.requireNonNull(type, "type"))) {
            throw new IllegalArgumentException(
                    "this " + type + " is none of the objects that the host was given with types(…): " + types);
        }
    }

    /**
     * Ends a group for good, and deletes its state. If there is none of this name, nothing happens.
     *
     * @param name its name
     * @return ends when it can choose nothing any more, and the name is free; or {@link PaxosException.OutcomeUnknown}
     *     if most of its hosts are away, and then it ends when they are back
     */
    public CompletableFuture<Void> remove(String name) {
        return runtime.calls().remove(GroupType.checkName("group", name), false).thenAccept(id -> {});
    }

    /**
     * Removes a group most of whose hosts are lost for good. If they are only cut off, they go on serving it until they
     * hear of this.
     *
     * @param name its name
     * @return ends when the name is free
     */
    public CompletableFuture<Void> forceRemove(String name) {
        return runtime.calls().remove(GroupType.checkName("group", name), true).thenAccept(id -> {});
    }

    /**
     * Moves all groups off a host, dead or alive, and then removes it for good. Where the other hosts are too few,
     * start a new one first, by {@link Builder#join}. It goes on by itself, whoever crashes meanwhile.
     *
     * @param host its id, which never returns
     * @return how many groups this call has moved, when the directory of the host can be deleted; or {@link
     *     PaxosException.OutcomeUnknown} if it takes more than an hour
     */
    public CompletableFuture<Integer> retire(int host) {
        return runtime.calls().retire(host);
    }

    /**
     * Moves groups until the hosts that this one hears have about equally many, as after one was added.
     *
     * @return how many moves that took, when no group is moving any more; or as {@link #retire}
     */
    public CompletableFuture<Integer> spread() {
        return runtime.calls().spread();
    }

    /** {@return the names of the groups on all hosts, the eldest first, as far as this one has heard} */
    public List<String> names() {
        return runtime.catalog().groups().stream()
                .filter(group -> !group.ending())
                .map(GroupEntry::name)
                .toList();
    }

    /** {@return how each group on this host is, by their names; wakes none} */
    public List<GroupStatus> groups() {
        return runtime.groups().stream()
                .map(HostedGroup::status)
                .sorted(Comparator.comparing(GroupStatus::name))
                .toList();
    }

    /** {@return how the host is; looks at every group and wakes none. Also works when the host has stopped} */
    public HostStatus status() {
        return runtime.status();
    }

    /**
     * Rewrites the files of this host that are in clear text or under an old key, so that the old keys can be removed.
     * It reloads the keys, takes snapshots, deletes the old part of the journal regardless of {@link Retention}, and
     * copies the snapshots that remain. Commands continue meanwhile. {@code docs/guide/encryption.md} has the procedure.
     *
     * @param deadline how long the caller waits; at most a day counts
     * @return the status of the storage once no such file is left. It fails with {@link PaxosException.Unavailable} if the
     *     current key is not supplied or files remain at the deadline, with {@link PaxosException.SnapshotFailed}, or with {@link
     *     PaxosException.NodeStopped}. It is safe to call it again
     * @throws IllegalArgumentException if the deadline is not positive
     */
    public CompletableFuture<EncryptionStatus> finishKeyRotation(Duration deadline) {
        return runtime.finishKeyRotation(deadline);
    }

    /**
     * Has something told from now on how much all groups of a type do on this host, as {@link PaxosNode#addMeter} does.
     * It is called by several threads at a time, and is not told of forces, which belong to no type.
     *
     * @param type one of this host's types
     * @param meter counts, and never waits
     */
    public void addMeter(GroupType<?, ?, ?> type, NodeMeter meter) {
        check(type);
        runtime.meters(type).add(Objects.requireNonNull(meter, "meter"));
    }

    /**
     * Tells a meter no more; what is being told just now may still arrive. Does nothing if it was not added.
     *
     * @param type one of this host's types
     * @param meter as it was given to {@link #addMeter}
     */
    public void removeMeter(GroupType<?, ?, ?> type, NodeMeter meter) {
        check(type);
        runtime.meters(type).remove(meter);
    }

    /**
     * {@return the {@code host:port} at which others reach this host} It is what {@link Builder#member} or
     * {@link Builder#join} was told, whatever {@link Builder#bind} says. Also works when the host has stopped.
     */
    public String address() {
        return address;
    }

    /** {@return the bounds that it was started with} */
    public Limits limits() {
        return limits;
    }

    /** {@return the types that it was started with} */
    public List<GroupType<?, ?, ?>> types() {
        return List.copyOf(types);
    }

    /**
     * Stops the host as {@link PaxosNode#close} stops a node. The other hosts notice that its connections end, and
     * elect leaders for its groups at once.
     */
    @Override
    public void close() {
        runtime.close();
    }

    /**
     * Describes a host; {@link #member} or {@link #join}, {@link #storage}, {@link #transport} and {@link #types} must
     * be given.
     */
    public static final class Builder {

        private final List<GroupType<?, ?, ?>> types = new ArrayList<>();
        private int id;
        private @Nullable Membership membership;
        private @Nullable Joining joining;
        private @Nullable DurableStorage storage;
        private @Nullable Transport transport;
        private @Nullable String bind;
        private Timing timing = Timing.defaults();
        private Limits limits = Limits.defaults();
        private Retention retention = Retention.defaults();
        private int version;
        private int groupsMax = 20_000;
        private HostListener listener = new HostListener() {};

        private Builder() {}

        /**
         * Says which of the founding hosts this is, as {@link PaxosNode.Builder#member} does.
         *
         * @param id this host's id, 1 to 9,999
         * @param membership all founding hosts, without zones or quorums of their own; the same on every one of them
         * @return this
         */
        public Builder member(int id, Membership membership) {
            this.id = id;
            this.membership = Objects.requireNonNull(membership, "membership");
            this.joining = null;
            return this;
        }

        /**
         * Says that this host comes to others that run, in place of {@link #member}. It becomes one of them by itself,
         * and gets groups that are created or moved from then on. There may be 64 hosts.
         *
         * @param self this host: an id that none ever had, or 0 for the next one, and where others reach it
         * @param seeds addresses of some hosts, {@code host:port}, at least one
         * @return this
         */
        public Builder join(Member self, String... seeds) {
            this.id = self.id();
            this.membership = null;
            this.joining = new Joining(
                    self.address(),
                    Bytes.EMPTY,
                    List.of(),
                    Stream.of(seeds).map(String::strip).toList(),
                    self.zone());
            return this;
        }

        /**
         * Adds types of groups that this host can run. It gets no others, and does not start without that of a group
         * that it has.
         *
         * @param more the types, each with a name of its own
         * @return this
         */
        public Builder types(GroupType<?, ?, ?>... more) {
            types.addAll(List.of(more));
            return this;
        }

        /**
         * Gives the host its memory, for all groups.
         *
         * @param storage the storage; the host opens and closes it
         * @return this
         */
        public Builder storage(DurableStorage storage) {
            this.storage = Objects.requireNonNull(storage, "storage");
            return this;
        }

        /**
         * Gives the host its connections, for all groups.
         *
         * @param transport the transport; the host starts and closes it
         * @return this
         */
        public Builder transport(Transport transport) {
            this.transport = Objects.requireNonNull(transport, "transport");
            return this;
        }

        /**
         * Changes where the host listens; its own address unless called.
         *
         * @param bind {@code host:port}
         * @return this
         */
        public Builder bind(String bind) {
            this.bind = Objects.requireNonNull(bind, "bind");
            return this;
        }

        /**
         * Changes the times; {@link Timing#defaults} unless called.
         *
         * @param timing the times, without a lease
         * @return this
         */
        public Builder timing(Timing timing) {
            this.timing = Objects.requireNonNull(timing, "timing");
            return this;
        }

        /**
         * Changes the bounds; {@link Limits#defaults} unless called. Calls and memory are counted for all groups
         * together, and one group gets a quarter of the room for calls. {@code alpha} and {@code ring} concern the
         * catalog only.
         *
         * @param limits the bounds
         * @return this
         */
        public Builder limits(Limits limits) {
            this.limits = Objects.requireNonNull(limits, "limits");
            return this;
        }

        /**
         * Changes how long the journal gets; {@link Retention#defaults} unless called. All of it is counted for all
         * groups together. {@code unprovedBytes} has no effect, since a host tries snapshots out at once.
         *
         * @param retention what is kept
         * @return this
         */
        public Builder retention(Retention retention) {
            this.retention = Objects.requireNonNull(retention, "retention");
            return this;
        }

        /**
         * Says which version of the application this is, as {@link PaxosNode.Builder#version} does; 0 unless called.
         *
         * @param version the version, not negative
         * @return this
         */
        public Builder version(int version) {
            this.version = version;
            return this;
        }

        /**
         * Changes how many groups this host takes; 20,000 unless called. Those that it has already stay.
         *
         * @param groupsMax the number, not negative
         * @return this
         */
        public Builder groupsMax(int groupsMax) {
            this.groupsMax = groupsMax;
            return this;
        }

        /**
         * Asks to be told what happens.
         *
         * @param listener who is told
         * @return this
         */
        public Builder listener(HostListener listener) {
            this.listener = Objects.requireNonNull(listener, "listener");
            return this;
        }

        /**
         * Reads the storage, binds, and runs the host. It opens its groups in the background, and takes calls at once.
         *
         * @return the running host, which keeps its process alive until it is closed
         * @throws PaxosException.InvalidConfiguration if anything that was given makes no sense, naming all of it;
         *     nothing was touched
         * @throws PaxosException.StartFailed if the storage or the address cannot be had, or the type of a group is
         *     missing
         */
        public PaxosHost start() {
            Introduction self = new Introduction("host", id, membership, joining, bind);
            List<String> problems = self.problems(storage, transport);
            problems.addAll(self.bindProblems());
            addProblems(problems);
            if (!problems.isEmpty() || storage == null || transport == null) {
                throw new PaxosException.InvalidConfiguration(problems);
            }
            HostSettings settings = new HostSettings(
                    id,
                    self.founders(),
                    joining,
                    self.listensOn(),
                    storage,
                    transport,
                    timing,
                    limits,
                    retention,
                    version,
                    List.copyOf(types),
                    groupsMax,
                    listener,
                    types.get(0).loader());
            return new PaxosHost(settings, self.address());
        }

        private void addProblems(List<String> problems) {
            List<Member> founders = membership == null ? List.of() : membership.members();
            int highest =
                    Math.max(id, founders.stream().mapToInt(Member::id).max().orElse(0));
            if (highest > HostEntry.ID_MAX) {
                problems.add("host id " + highest + " must be at most " + HostEntry.ID_MAX);
            }
            if ((membership != null && (!membership.zones().isEmpty() || membership.phase1() != 0))
                    || (joining != null && !joining.zone().isEmpty())) {
                problems.add(
                        "hosts decide by majorities, and place groups without regard to zones: leave zones and quorums out");
            }
            if (types.isEmpty()) {
                problems.add("types(…) is missing: name at least one GroupType");
            } else if (types.stream().map(GroupType::name).distinct().count() < types.size()) {
                problems.add("each type needs a name of its own: " + types);
            }
            if (storage != null && !storage.trimsGroups()) {
                problems.add(
                        storage + " cannot keep many groups: it would have to implement DurableStorage.trimGroups");
            }
            if (!timing.lease().isZero()) {
                problems.add("Timing.lease must be zero for a host, whose groups send no heartbeats while they rest");
            }
            if (retention.snapshotEveryBytes() == 0) {
                problems.add(
                        "Retention.snapshotEveryBytes must not be 0 for a host, whose journal would grow for ever");
            }
            if (version < 0) {
                problems.add("version " + version + " must not be negative");
            }
            if (groupsMax < 0) {
                problems.add("groupsMax " + groupsMax + " must not be negative");
            }
            problems.addAll(timing.problems());
            problems.addAll(limits.problems());
            problems.addAll(retention.problems());
        }
    }
}
