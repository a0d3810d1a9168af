package dev.multipaxos.runtime.group;

import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.cluster.startup.ProtocolNumbers;
import dev.multipaxos.runtime.cluster.startup.RecoveredState;
import dev.multipaxos.runtime.cluster.startup.StartupInfo;
import dev.multipaxos.runtime.cluster.startup.StorageRecovery;
import dev.multipaxos.runtime.group.environment.Environment;
import dev.multipaxos.runtime.replication.journal.CorruptionReporter;
import dev.multipaxos.runtime.replication.peer.BootstrapCheck;
import dev.multipaxos.runtime.replication.snapshot.HostedSnapshots;
import dev.multipaxos.runtime.state.checkpoint.SaveStore;
import dev.multipaxos.runtime.state.checkpoint.StoreOwner;
import dev.multipaxos.runtime.state.divergence.BuildFingerprint;
import dev.multipaxos.runtime.state.execution.ChosenMembers;
import dev.multipaxos.runtime.state.execution.ClusterFeatureLevels;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.ResponseHasher;
import dev.multipaxos.runtime.state.execution.ResultSink;
import dev.multipaxos.runtime.state.execution.SlotExecution;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.BootstrapConfig;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Opens the storage of a member, replays its contents, and assembles a {@link GroupRuntime}. */
public final class GroupOpener {

    /**
     * Lets the caller observe the progress of a member's startup.
     *
     * @param executed set as soon as the state machine may have been modified
     * @param beforeReplay receives the execution before the state machine's store is opened
     * @param <C> the command type
     * @param <R> the result type
     */
    public record Progress<C, R>(AtomicBoolean executed, Consumer<Execution<C, R>> beforeReplay) {
        /** {@return an instance for a caller that ignores the progress} */
        public static <C, R> Progress<C, R> ignored() {
            return new Progress<>(new AtomicBoolean(), execution -> {});
        }
    }

    /** Times a replay from its first slot on, which includes reading the journal but not restoring the snapshot. */
    private static final class TimedReplay implements SlotExecution {
        private final SlotExecution slots;
        private final TimeSource time;
        private boolean hasBegun;
        private long startNanos;

        TimedReplay(SlotExecution slots, TimeSource time) {
            this.slots = slots;
            this.time = time;
        }

        @Override
        public void execute(long slot, Value value, ResultSink resultSink) {
            if (!hasBegun) {
                hasBegun = true;
                startNanos = time.nanoTime();
            }
            slots.execute(slot, value, resultSink);
        }

        long nanos() {
            return hasBegun ? time.nanoTime() - startNanos : 0;
        }
    }

    private GroupOpener() {}

    static int responseFormat(GroupConfig<?, ?> settings, Wiring wiring) {
        return ResponseHasher.format(settings.stateMachine(), settings.options().responseFormat, wiring.javaVersion());
    }

    /**
     * Opens a member. The storage is closed again if the start fails after opening it.
     *
     * @return the member, which does nothing until its owner runs its event loop and jobs
     * @throws StorageException if the storage cannot be opened or read
     */
    public static <C, R> GroupRuntime<C, R> open(
            GroupConfig<C, R> settings,
            StartupInfo start,
            Environment environment,
            Wiring wiring,
            Progress<C, R> progress)
            throws StorageException {
        DurableStorage storage = settings.storage();
        BootstrapConfig bootstrap = start.bootstrap().record();
        DurableStorage.Identity identity =
                storage.open(settings.node(), start.bootstrap().encoded());
        try { // from here on, this start owns the storage
            Execution<C, R> execution = new Execution<>(
                    settings.stateMachine(),
                    settings.commands(),
                    settings.results(),
                    new Sessions(wiring.sessions()),
                    new ClusterFeatureLevels(settings.node(), BootstrapCheck.levels(settings, bootstrap)),
                    new ChosenMembers(ProtocolNumbers.configuration(bootstrap)));
            // A store has recorded the effects of a replay before they could be checked.
            if (!execution.isDurable() && !execution.isWitness()) {
                BuildFingerprint build = environment.program();
                execution
                        .responses()
                        .enable(
                                responseFormat(settings, wiring),
                                Long.hashCode(identity.storageId() + identity.bootCount()),
                                build.isKnown() ? Long.hashCode(build.id()) | 1 : 0);
            }
            progress.beforeReplay().accept(execution);
            SlotExecution slots = wiring.execution(execution);
            Mailbox<EventDispatcher> mailbox = new Mailbox<>(settings.limits().arrivingBytes());
            CorruptionReporter corruption = new CorruptionReporter(settings.group(), mailbox);
            storage.watch(corruption);
            TimeSource time = wiring.time();
            SnapshotStore snapshots = storage.snapshots();
            if (settings.stateMachine() instanceof DirectoryStateMachine<C, R> machine) {
                if (snapshots instanceof HostedSnapshots hosted) {
                    hosted.keepFallbacks();
                }
                StoreOwner owner = new StoreOwner(identity.storageId(), environment.store());
                snapshots =
                        new SaveStore(machine, owner, settings.group(), snapshots, corruption::snapshotDamaged, time);
            }
            TimedReplay replay = new TimedReplay(slots, time);
            RecoveredState recovered = new StorageRecovery(
                            settings, start, execution, snapshots, replay, progress.executed())
                    .recover(identity, environment::isStoreInUse, time);
            GroupContext context = new GroupContext(
                    settings,
                    environment,
                    wiring,
                    recovered.identity(),
                    execution,
                    snapshots,
                    mailbox,
                    time,
                    new TurnClock(time),
                    replay.nanos());
            return new GroupRuntime<>(
                    settings, environment, time, status -> new GroupAssembly(context, start, recovered, slots, status));
        } catch (Throwable failure) {
            try {
                storage.close();
            } catch (RuntimeException | Error e) {
                failure.addSuppressed(e);
            }
            throw failure;
        }
    }
}
