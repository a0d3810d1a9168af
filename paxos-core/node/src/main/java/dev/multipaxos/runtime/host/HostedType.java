package dev.multipaxos.runtime.host;

import dev.multipaxos.Codec;
import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.GroupType;
import dev.multipaxos.Limits;
import dev.multipaxos.NodeListener;
import dev.multipaxos.Retention;
import dev.multipaxos.StateMachine;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.ListenerDispatcher;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.cluster.startup.StartCheck;
import dev.multipaxos.runtime.cluster.startup.StartupInfo;
import dev.multipaxos.runtime.group.GroupOpener;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.group.environment.Environment;
import dev.multipaxos.runtime.host.catalog.GroupBootstrap;
import dev.multipaxos.runtime.host.journal.GroupStorage;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.state.checkpoint.StoreDirectory;
import dev.multipaxos.runtime.state.checkpoint.StoreOwner;
import dev.multipaxos.runtime.state.divergence.BuildFingerprint;
import dev.multipaxos.runtime.state.execution.ChosenMembers;
import dev.multipaxos.runtime.state.execution.ClusterFeatureLevels;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.MachineLayers;
import dev.multipaxos.runtime.state.execution.SnapshotInput;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.ApplicationFailure;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One group type on a host. This class creates the node for each group of that type, and holds the state that these
 * nodes share. Thread-safe.
 *
 * @param <S> the state machine type
 * @param <C> the command type
 * @param <R> the result type
 */
final class HostedType<S extends StateMachine<C, R>, C, R> {

    /** After each start of the host, this many snapshots of this group type are verified by a test restore. */
    private static final int VERIFIED_SNAPSHOTS = 16;

    /**
     * The minimum interval between comparisons of replica digests. Each group has its own interval, between this
     * minimum and twice the minimum, so that the groups do not all compare at the same time.
     */
    private static final long COMPARE_MILLIS = 60_000;

    private record Config<C, R>(
            MemberOptions options, StateMachine<C, R> stateMachine, Codec<C> commands, Codec<R> results)
            implements GroupConfig<C, R> {}

    private final HostAssembly host;
    private final GroupType<S, C, R> type;
    private final Meters meters;
    private final NodeListener listener;
    private final Limits limits;
    private final Retention retention;
    private final AtomicInteger verificationsLeft = new AtomicInteger(VERIFIED_SNAPSHOTS);
    private final GroupStateMachineReuseCheck made = new GroupStateMachineReuseCheck();
    private volatile boolean makesNewOnes;
    private @Nullable BuildFingerprint program; // guarded by this

    HostedType(HostAssembly host, GroupType<S, C, R> type) {
        this.host = host;
        this.type = type;
        this.meters = new Meters(host.self(), host.time());
        this.listener = ListenerDispatcher.toMeters(host.self(), meters);
        this.limits = host.limits().withAlpha(GroupBootstrap.ALPHA).withRing(4 * GroupBootstrap.ALPHA);
        this.retention = host.settings().nodeRetention();
    }

    GroupType<S, C, R> type() {
        return type;
    }

    /** {@return the listener that passes the events of all groups of this type to the meters} */
    NodeListener listener() {
        return listener;
    }

    Meters meters() {
        return meters;
    }

    /**
     * {@return a new state machine} The first call invokes the factory twice, so that a factory that reuses instances
     * is detected immediately.
     */
    S make(String name, int number) {
        if (!makesNewOnes && !type.isStored()) {
            makeOne(name, number);
        }
        S machine = makeOne(name, number);
        makesNewOnes = true;
        return MachineLayers.callable(machine);
    }

    private S makeOne(String name, int number) {
        S machine;
        try {
            machine = Objects.requireNonNull(
                    type.factory().make(name, number), () -> "the factory of " + type + " returned null");
        } finally {
            InterruptFlag.clear();
        }
        String wrapperProblem = MachineLayers.wrapperProblem(machine);
        if (wrapperProblem != null) {
            throw new IllegalStateException(wrapperProblem);
        } else if (!made.isNew(MachineLayers.withoutProxy(machine))) {
            throw new IllegalStateException("the factory of " + type
                    + " returned the same state machine twice, and that instance still holds its earlier"
                    + " state: the factory must create a new one each time. Use read(…) to inspect the state");
        } else if (machine instanceof DirectoryStateMachine && !type.savesDirectories()) {
            throw new IllegalStateException(machine.getClass().getName() + " saves directories: declare " + type
                    + " with GroupType.ofDirectories(…)");
        } else if (machine instanceof DurableStateMachine && !type.isStored()) {
            throw new IllegalStateException(machine.getClass().getName()
                    + " has its own store, which a later group of the same name would inherit: declare " + type
                    + " with GroupType.stored(…)");
        }
        return machine;
    }

    /**
     * Replays the group's part of the journal and returns the group's member on this host.
     *
     * @param environment creates the member's environment
     */
    GroupRuntime<C, R> open(
            GroupEntry entry,
            Placement own,
            S machine,
            GroupStorage storage,
            Function<GroupConfig<C, R>, Environment> environment)
            throws StorageException {
        int id = entry.id();
        storage.keep(id);
        if (machine instanceof DirectoryStateMachine<?, ?> saving) {
            requireLasting(entry, new StoreDirectory(saving).live());
        }
        MemberOptions options = host.settings().options().with(copy -> {
            copy.id = own.member();
            copy.group = id;
            copy.membership = null;
            copy.joinConfig = null;
            copy.bind = null;
            copy.storage = storage;
            copy.transport = new GroupTransport(host.self(), id, host.transport());
            copy.limits = limits;
            copy.retention = retention;
        });
        Config<C, R> config = new Config<>(options, machine, type.commands(), type.answers());
        NodeIdentity catalog = host.catalogNode().identity();
        boolean isRestored =
                catalog.bootstrapConfig().origin() != null || !entry.seed().equals(GroupEntry.Seed.NONE);
        Wiring wiring = new Wiring() {
            @Override
            public TimeSource time() {
                return host.time();
            }

            @Override
            public long intervalMillis() {
                return COMPARE_MILLIS + id * 7L % COMPARE_MILLIS;
            }

            @Override
            public boolean isRestored() {
                return isRestored;
            }
        };
        return GroupOpener.open(
                config,
                StartupInfo.of(
                        GroupBootstrap.of(entry, catalog.bootstrapConfig(), catalog.cluster()), entry.placements()),
                environment.apply(config),
                wiring,
                GroupOpener.Progress.ignored());
    }

    /** The start of the host could not check this directory, which only the state machine knows. */
    private void requireLasting(GroupEntry entry, Path directory) throws StorageException {
        try {
            if (StoreOwner.of(directory) == null) {
                StartCheck.Store store = new StartCheck.Store("group " + PeerText.quoted(entry.name()), directory);
                new StartCheck(host.settings().options(), List.of(store)).beforeFirstUseOfStores();
            }
        } catch (IOException e) {
            throw new StorageException(StorageException.Code.IO_FAILED, FileErrors.explain(e), e);
        }
    }

    synchronized BuildFingerprint program(StateMachine<?, ?> machine) {
        if (program == null) {
            program = BuildFingerprint.of(
                    MachineLayers.applicationClass(machine), host.settings().options().version);
        }
        return program;
    }

    /**
     * Verifies a snapshot by restoring it into a new state machine. The check is skipped once enough snapshots have
     * passed it, since they show that {@code restore} can read the output of {@code writeTo}. The check is also skipped
     * for a state machine with its own store, because such a state machine recovers from its store and needs no
     * snapshot on this host.
     *
     * @throws StorageException if the snapshot cannot be read or restored
     */
    void verify(String name, SnapshotStore.Reader snapshot) throws StorageException {
        if (type.isStored() || host.settings().isWitness() || verificationsLeft.get() <= 0) {
            return;
        }
        SnapshotInput in = new SnapshotInput(snapshot);
        try {
            NodeIdentity self = host.catalogNode().identity();
            Execution<C, R> scratch = new Execution<>(
                    make(name, 0),
                    type.commands(),
                    type.answers(),
                    new Sessions(SessionRules.STANDARD),
                    new ClusterFeatureLevels(self.node(), self.levels()),
                    new ChosenMembers(Configuration.majority(self.node())));
            SnapshotPart.Header header = SnapshotCodec.readHeader(in);
            SnapshotCodec.readConfiguration(in);
            scratch.restore(header, in);
            if (in.read() >= 0) {
                throw new IOException("it did not read to the end of the stream");
            }
            verificationsLeft.decrementAndGet();
        } catch (IOException | RuntimeException e) {
            StorageException unread = in.failure();
            if (unread != null) {
                throw unread;
            } else if (FileErrors.isProcessLimit(e)) {
                throw new StorageException(
                        StorageException.Code.IO_FAILED, "the snapshot cannot be checked: " + FileErrors.explain(e), e);
            }
            verificationsLeft.set(Integer.MAX_VALUE); // From now on, verify every snapshot of this type.
            throw new StorageException(
                    StorageException.Code.DAMAGED,
                    "`restore` of " + type + " does not read what `writeTo` writes: "
                            + (e instanceof ApplicationFailure
                                    ? ApplicationFailure.describe(Objects.requireNonNull(e.getCause()))
                                    : e)
                            + ". If `writeTo` wraps the stream, it must call flush() at the end. No data is lost, but"
                            + " the log grows until this is fixed",
                    e);
        }
    }
}
