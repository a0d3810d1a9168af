package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.host.HostCalls;
import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.runtime.host.HostSettings;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.host.WorkerPool;
import dev.multipaxos.runtime.loop.JoinConfig;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.catalog.GroupEntry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated machine that runs the real host code. The machine has a disk, which survives restarts of the host. Each
 * step of a host thread is one simulation event.
 */
final class SteppedHost {

    static final String LOOP = "loop";
    static final String STORAGE = "storage";

    private static final long STEP_NANOS = 300_000;
    private static final long FORCE_NANOS = 2_000_000;

    private interface Step {
        void take() throws IOException;
    }

    final int id;
    final SimulatedDisk disk;
    int groupsLeft;

    private final SteppedHosts world;
    private final @Nullable JoinConfig joinConfig;
    private final Map<Ledger.Kind, GroupType<?, Long, Long>> types = new TreeMap<>();
    private final Map<Integer, Ledger.Commit> stores = new TreeMap<>();
    private @Nullable Incarnation incarnation;
    private boolean powerWillFail;
    private boolean lackedDiskSpace; // This is reset at each restart.
    private boolean isGone;

    SteppedHost(SteppedHosts world, int id, @Nullable JoinConfig joinConfig) {
        this.world = world;
        this.id = id;
        this.joinConfig = joinConfig;
        this.disk = new SimulatedDisk("disk-" + id);
        for (Ledger.Kind kind : Ledger.Kind.values()) {
            types.put(kind, describe(kind));
        }
    }

    private GroupType<?, Long, Long> describe(Ledger.Kind kind) {
        Codec<Long> numbers = Codec.int64();
        HostInvariantChecker witness = world.witness;
        return switch (kind) {
            case SMALL, LARGE ->
                GroupType.of(
                        kind.name(),
                        name -> new Ledger(witness, opens(name), kind == Ledger.Kind.LARGE),
                        Ledger.COMMANDS,
                        numbers);
            case HOLDING ->
                GroupType.of(kind.name(), name -> new Ledger.Holding(witness, opens(name)), Ledger.COMMANDS, numbers);
            case TIMED ->
                GroupType.of(kind.name(), name -> new Ledger.Timed(witness, opens(name)), Ledger.COMMANDS, numbers);
            case STORED -> GroupType.stored(kind.name(), this::openStore, Ledger.COMMANDS, numbers);
        };
    }

    private Ledger.Stored openStore(String name, int number) {
        Ledger.Commit found = stores.getOrDefault(number, Ledger.Commit.NONE);
        return new Ledger.Stored(world.witness, opens(name), found, commit -> stores.put(number, commit));
    }

    /**
     * {@return the id of the group whose state machine is being created, or 0 if the state machine only verifies a
     * snapshot}
     */
    private int opens(String name) {
        for (HostedGroup<?, ?, ?> group : runtime().groups()) {
            if (group.entry().name().equals(name) && group.running() == null) {
                world.witness.made(group.entry().id(), name);
                requireNonNull(incarnation).opening.add(group);
                return group.entry().id();
            }
        }
        return 0;
    }

    @SuppressWarnings("unchecked") // Every state machine here is a ledger.
    GroupType<Ledger, Long, Long> type(Ledger.Kind kind) {
        return (GroupType<Ledger, Long, Long>) requireNonNull(types.get(kind));
    }

    boolean isUp() {
        return incarnation != null;
    }

    /**
     * {@return whether the host will never run again, because it was removed or its data directory cannot be opened}
     */
    boolean isGone() {
        return isGone;
    }

    HostRuntime runtime() {
        return requireNonNull(incarnation, "the host is down").runtime;
    }

    HostCalls calls() {
        return runtime().calls();
    }

    /**
     * {@return the group that has the given name and uses a {@link Ledger} as its state machine, or null if it does not
     * run on this host}
     */
    HostedGroup.@Nullable Open<Ledger, Long, Long> open(String name) {
        HostedGroup<Ledger, Long, Long> group = isUp() ? calls().find(typeOf(name), name) : null;
        return group == null ? null : group.running();
    }

    /** {@return the group with the given name, regardless of its type, or null if it does not run on this host} */
    HostedGroup.@Nullable Open<?, ?, ?> running(String name) {
        GroupEntry entry = isUp() ? runtime().catalog().group(name) : null;
        for (GroupType<?, ?, ?> type : allTypes()) {
            if (entry != null && entry.type().equals(type.name())) {
                HostedGroup<?, ?, ?> group = calls().find(type, name);
                return group == null ? null : group.running();
            }
        }
        return null;
    }

    private List<GroupType<?, ?, ?>> allTypes() {
        return Stream.concat(types.values().stream(), world.otherTypes.stream()).toList();
    }

    Ledger ledger(String name) {
        return requireNonNull(open(name), "the group does not run on this host").machine();
    }

    Replica replica(String name) {
        return requireNonNull(open(name), "the group does not run on this host")
                .node()
                .replica();
    }

    GroupType<Ledger, Long, Long> typeOf(String name) {
        GroupEntry entry = runtime().catalog().group(name);
        return type(entry == null ? Ledger.Kind.SMALL : Ledger.Kind.valueOf(entry.type()));
    }

    /** {@return the position up to which the host's journal is durable} */
    long position() {
        return requireNonNull(incarnation).files.durablePosition();
    }

    /** {@return the names of the host's files that start with the prefix} */
    List<String> files(String prefix) {
        return disk.list().stream().filter(name -> name.startsWith(prefix)).toList();
    }

    List<String> segments() {
        return files("journal-").stream().filter(name -> name.endsWith(".log")).toList();
    }

    /** {@return whether a write has failed for lack of disk space since the last start} */
    boolean hasLackedDiskSpace() {
        return lackedDiskSpace;
    }

    @Override
    public String toString() {
        return "host " + id;
    }

    // ---- lifecycle and faults

    void start() {
        if (isUp() || isGone) {
            return;
        }
        world.note("host " + id + " starts");
        HostNetwork.End end = world.network.new End(id);
        FileStorage files =
                FileStorage.on(disk, Runnable::run, world.random::nextLong).withSegmentBytes(world.segmentBytes);
        HostListener listener = new HostListener() {
            @Override
            public void groupStopped(String group, Throwable cause) {
                checkExpectedFailure("group " + group + " stops on host " + id, cause);
            }

            @Override
            public void groupLeft(String group, int store) {
                stores.remove(store);
                groupsLeft++;
            }
        };
        HostSettings settings = new HostSettings(
                id,
                joinConfig == null ? world.founders() : Membership.of(List.of()),
                joinConfig,
                "any:1",
                files,
                end,
                world.timing,
                world.limits,
                world.retention,
                0,
                allTypes(),
                20_000,
                listener,
                null);
        guarded(() -> {
            Incarnation begun = new Incarnation(HostRuntime.open(settings, world), files, end);
            incarnation = begun;
            world.witness.opened(
                    BootstrapConfig.CATALOG, begun.runtime.catalogNode().replica());
            begun.tick();
        });
    }

    /** Kills the process. Its writes survive, and its connections are closed. */
    void kill() {
        end("is killed");
        world.network.closeConnectionsTo(id);
    }

    /** Cuts the power. Any write that was not synced may be lost, and the other hosts are not notified. */
    void losePower() {
        end("loses power");
        disk.losePower(world.random);
    }

    void losePowerIn(int operations) {
        powerWillFail = true;
        disk.losePowerIn(operations);
    }

    void losePowerAfterRename(int operations) {
        powerWillFail = true;
        disk.losePowerAfterRename(operations);
    }

    void scrap() {
        isGone = true;
        kill();
    }

    private void end(String how) {
        world.note("host " + id + " " + how);
        if (incarnation != null) {
            incarnation.end.close();
        }
        incarnation = null;
        powerWillFail = false;
        lackedDiskSpace = false;
        disk.release();
    }

    List<String> threads() {
        return List.copyOf(requireNonNull(incarnation).workers.keySet());
    }

    /** Stalls one thread for the given time. */
    void stall(String thread, Duration time) {
        requireNonNull(requireNonNull(incarnation).workers.get(thread)).stalledUntil =
                world.nanoTime() + time.toNanos();
    }

    /** Makes the host's file storage scan all its files for corruption. */
    void scrub() {
        FileStorage files = requireNonNull(incarnation).files;
        guarded(() -> {
            boolean more = true;
            while (more) {
                more = files.scrubStep();
            }
        });
    }

    void heal() {
        disk.heal();
        powerWillFail = false;
        if (incarnation != null) {
            incarnation.workers.values().forEach(worker -> worker.stalledUntil = 0);
        }
    }

    void wakeLoop() {
        if (incarnation != null) {
            incarnation.loop.wake();
        }
    }

    // ---- steps

    private void guarded(Step step) {
        Throwable thrown = null;
        try {
            step.take();
        } catch (IOException | RuntimeException e) {
            thrown = e;
        }
        if (disk.hasFailed() && powerWillFail) {
            losePower();
            return;
        }
        lackedDiskSpace |= disk.hasFailed();
        disk.clearFailure();
        if (thrown != null) {
            stop(thrown);
        }
    }

    private void stop(Throwable cause) {
        if (cause instanceof PaxosException.StorageRefused refused
                && refused.reason() == PaxosException.StorageRefused.Reason.REMOVED) {
            isGone = true;
            world.witness.check(world.isRetired(id), "host %d was removed without being retired", id);
        } else {
            checkExpectedFailure("host " + id + " stops", cause);
            isGone = !isUp() && disk.isFound(cause);
        }
        kill();
    }

    /** Reports a violation unless an injected fault explains why a host or group has stopped. */
    private void checkExpectedFailure(String what, Throwable failure) {
        world.note(what + ": " + failure);
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof Ledger.Thrown
                    ? what.startsWith("group")
                    : disk.isFound(cause) || isCausedByFullDisk(cause)) {
                return;
            }
        }
        world.witness.failed(what, failure);
    }

    private boolean isCausedByFullDisk(Throwable cause) {
        return cause instanceof IOException && lackedDiskSpace;
    }

    /** One run of the process. */
    private final class Incarnation {
        private final HostRuntime runtime;
        private final FileStorage files;
        private final HostNetwork.End end;
        private final Map<String, Worker> workers = new LinkedHashMap<>();
        private final List<HostedGroup<?, ?, ?>> opening = new ArrayList<>();
        private final Worker loop;
        private boolean isForcing;
        private long idleNanos;
        private long ticks;

        Incarnation(HostRuntime runtime, FileStorage files, HostNetwork.End end) {
            this.runtime = runtime;
            this.files = files;
            this.end = end;
            loop = new Worker(
                    STEP_NANOS, () -> runtime.hasMail() || runtime.nextTickNanos() <= world.nanoTime(), this::turn);
            workers.put(LOOP, loop);
            workers.put(
                    STORAGE,
                    new Worker(
                            FORCE_NANOS,
                            () -> isForcing || runtime.storage().hasWork() || idleNanos <= world.nanoTime(),
                            this::store));
            for (WorkerPool workerPool : runtime.crews()) {
                workers.put(workerPool.name(), new Worker(STEP_NANOS, workerPool::hasWork, () -> work(workerPool)));
            }
        }

        private void tick() {
            if (equals(incarnation)) {
                if (ticks++ % world.timing.heartbeatTicks() == 0) {
                    end.connectToPeers();
                }
                workers.values().forEach(Worker::wake);
                world.later(world.timing.tick().toNanos(), this::tick);
            }
        }

        private void turn() {
            Throwable failure = runtime.turn();
            if (failure != null) {
                stop(failure);
            }
            opening.removeIf(group -> {
                HostedGroup.Open<?, ?, ?> open = group.running();
                if (open != null) {
                    world.witness.opened(group.entry().id(), open.node().replica());
                }
                return open != null;
            });
        }

        private void store() throws IOException {
            if (isForcing) {
                isForcing = false;
                runtime.storage().sync();
            } else if (runtime.storage().hasWork()) {
                isForcing = true;
                runtime.storage().write();
            } else {
                runtime.storage().idle();
            }
            idleNanos = world.nanoTime() + world.timing.heartbeat().toNanos();
        }

        private void work(WorkerPool workerPool) {
            for (int left = 1 << world.random.nextInt(7);
                    left > 0 && workerPool.hasWork() && !disk.hasFailed();
                    left--) {
                workerPool.work();
            }
        }

        /** Simulates a thread. When it has work, it runs its next step after a random delay. */
        private final class Worker {
            private final long delayNanosMax;
            private final BooleanSupplier hasWork;
            private final Step step;
            private boolean isDue;
            private long stalledUntil;

            Worker(long delayNanosMax, BooleanSupplier hasWork, Step step) {
                this.delayNanosMax = delayNanosMax;
                this.hasWork = hasWork;
                this.step = step;
            }

            void wake() {
                if (!isDue && stalledUntil <= world.nanoTime() && hasWork.getAsBoolean()) {
                    isDue = true;
                    world.later(1 + world.random.nextLong(delayNanosMax), this::run);
                }
            }

            private void run() {
                isDue = false;
                if (Incarnation.this.equals(incarnation) && stalledUntil <= world.nanoTime()) {
                    guarded(step);
                    workers.values().forEach(Worker::wake);
                }
            }
        }
    }
}
