package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.cluster.startup.ReplayMismatch;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.host.HostCalls;
import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.runtime.host.HostSettings;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.state.divergence.Disagreement;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated machine that runs the real code of a host. The machine has a disk and clocks, which survive restarts of
 * the host. Subclasses supply the group types.
 */
abstract class SimulatedHost extends SimulatedProcess {

    static final String LOOP = HostThreads.LOOP;
    static final String STORAGE = HostThreads.STORAGE;

    private static final int GROUPS_MAX = 20_000;

    /** The host's process for one incarnation. */
    private record Incarnation(HostRuntime runtime, FileStorage files, HostThreads threads) {}

    final int id;
    final SimulatedDisk disk;

    private final SimulatedHosts<?> world;
    private final @Nullable JoinConfig joinConfig;
    private final SimulatedClock clock;
    // The replicas that checkOpenedGroups has already seen in the current process, either running or failed.
    private final Set<HostedGroup<?, ?, ?>> checked = new HashSet<>();
    private @Nullable Incarnation incarnation;
    private @Nullable SimulatedTransport transport;
    private int incarnationNumber;
    private int starts;
    private long copiedBytes;
    private long pausedUntil;
    private boolean hadDiskFailure; // This is reset at each restart.
    private boolean isGone;

    SimulatedHost(SimulatedHosts<?> world, int id, @Nullable JoinConfig joinConfig) {
        this.world = world;
        this.id = id;
        this.joinConfig = joinConfig;
        this.disk = new SimulatedDisk("disk-" + id);
        Scenario scenario = world.scenario();
        this.clock = new SimulatedClock(world, id, scenario == null ? 1 : scenario.clockRate(world.random));
        if (scenario != null) {
            disk.behave(scenario, world.random);
        }
    }

    /** {@return the group types with which the host starts} */
    abstract List<GroupType<?, ?, ?>> types();

    /** Called when a group has left this host, so that its state machine's store may be deleted. */
    abstract void onGroupLeft(int store);

    /** Selects the release of the application for this start, and sets its options. */
    void deploy(MemberOptions options) {}

    /** Called when the process has ended. */
    void onEnd(boolean isClean, boolean powerLost) {}

    @Override
    final int id() {
        return id;
    }

    @Override
    final String hostName() {
        return SimulatedHosts.hostName(id);
    }

    @Override
    final int incarnationNumber() {
        return incarnationNumber;
    }

    /** {@return the number of times that the host has been started} */
    final int starts() {
        return starts;
    }

    @Override
    final boolean isUp() {
        return incarnation != null;
    }

    /**
     * {@return whether the host will never run again, because it was removed or its data directory cannot be opened}
     */
    final boolean isGone() {
        return isGone;
    }

    @Override
    final SimulatedClock clock() {
        return clock;
    }

    @Override
    final SimulatedDisk disk() {
        return disk;
    }

    @Override
    final SimulatedTransport transport() {
        return requireNonNull(transport, "the host is down");
    }

    private Incarnation incarnation() {
        return requireNonNull(incarnation, "the host is down");
    }

    final HostRuntime runtime() {
        return incarnation().runtime();
    }

    final HostCalls calls() {
        return runtime().calls();
    }

    /** {@return the group with the given name, regardless of its type, or null if it does not run on this host} */
    final HostedGroup.@Nullable Open<?, ?, ?> running(String name) {
        GroupEntry entry = isUp() ? runtime().catalog().group(name) : null;
        for (GroupType<?, ?, ?> type : types()) {
            if (entry != null && entry.type().equals(type.name())) {
                HostedGroup<?, ?, ?> group = calls().find(type, name);
                return group == null ? null : group.running();
            }
        }
        return null;
    }

    /**
     * {@return the invariant checker of the group whose state machine is being created, or null if that state machine
     * is created only to verify a snapshot}
     */
    final @Nullable GroupChecker opening(String name) {
        GroupChecker found = null;
        for (HostedGroup<?, ?, ?> group : runtime().groups()) {
            if (group.entry().name().equals(name)
                    && group.running() == null
                    && (found == null || found.id < group.entry().id())) {
                found = world.witness.opens(group.entry());
            }
        }
        return found;
    }

    /** {@return the position up to which the host's journal is durable} */
    final long position() {
        return incarnation().files().durablePosition();
    }

    /** {@return the names of the host's files that start with the prefix} */
    final List<String> files(String prefix) {
        return disk.list().stream().filter(name -> name.startsWith(prefix)).toList();
    }

    final List<String> segments() {
        return files("journal-").stream().filter(name -> name.endsWith(".log")).toList();
    }

    /** {@return whether a disk operation has failed since the last start, for example for lack of space} */
    final boolean hadDiskFailure() {
        return hadDiskFailure;
    }

    @Override
    final void note(Step.Kind kind, Supplier<String> what) {
        world.observer().at(id, kind, what);
    }

    @Override
    public String toString() {
        return "host " + id;
    }

    // ---- lifecycle and faults

    final void start() {
        if (isUp() || isGone) {
            return;
        }
        incarnationNumber++;
        starts++;
        note(Step.Kind.START, () -> "starts");
        // Close the old connections, which the peers still consider open after a power loss.
        world.network.closeConnectionsTo(id);
        transport = new SimulatedTransport(world.network, this) {
            @Override
            SimulatedNetwork.Parcel parcel(int peer, Bytes frame) {
                // In its first turn, a replica may report slots that only its snapshot records as chosen.
                if (isUp() && checked.size() != runtime().groups().size()) {
                    checkOpenedGroups();
                }
                return world.witness.sent(SimulatedHost.this, frame, false);
            }

            @Override
            SimulatedNetwork.Parcel bulkParcel(int peer, Bytes frame) {
                return world.witness.sent(SimulatedHost.this, frame, true);
            }
        };
        FileStorage files =
                FileStorage.on(disk, Runnable::run, world.random::nextLong).withSegmentBytes(world.segmentBytes);
        guarded(() -> {
            HostRuntime runtime = HostRuntime.open(settings(files), clock);
            Incarnation started = new Incarnation(runtime, files, new HostThreads(world, this, runtime));
            incarnation = started;
            world.witness.openedCatalog(runtime.catalogNode());
            started.threads().tick();
        });
    }

    private HostSettings settings(FileStorage files) {
        HostListener listener = new HostListener() {
            @Override
            public void groupStopped(String group, Throwable cause) {
                checkExpectedFailure("group \"" + group + "\" stops on host " + id, cause, true);
            }

            @Override
            public void groupLeft(String group, int store) {
                onGroupLeft(store);
            }
        };
        MemberOptions options = new MemberOptions();
        options.id = id;
        options.membership = joinConfig == null ? world.initialMembers() : Membership.of(List.of());
        options.joinConfig = joinConfig;
        options.bind = "any:1";
        options.storage =
                new ObservedHostStorage(new TrimCheck(files, disk, world::found), this::part, this::onCompaction);
        options.transport = transport();
        options.timing = world.timing;
        options.limits = world.limits;
        options.retention = world.retention;
        options.groupsMax = GROUPS_MAX;
        deploy(options);
        return new HostSettings(
                options, types(), listener, null, world.zones.getOrDefault(id, ""), world.witnesses.contains(id));
    }

    private void onCompaction(long copied) {
        copiedBytes = copied;
        if (world.isInjecting()) {
            world.observer().hit(Situation.JOURNAL_COMPACTED);
        }
    }

    /** {@return an upper bound on the bytes that the last journal compaction copied from the groups' logs} */
    final long copiedBytes() {
        return copiedBytes;
    }

    private HostInvariantChecker.@Nullable Part part(int number) {
        if (isUp() && world.witness.part(id, number) == null) {
            checkOpenedGroups();
        }
        return world.witness.part(id, number);
    }

    /** Kills the process. Its writes survive, and its connections are closed. */
    final void kill() {
        world.crash(this, false);
    }

    /** Cuts the power. Any write that was not synced may be lost, and the other hosts are not notified. */
    final void losePower() {
        world.crash(this, true);
    }

    @Override
    final void crash(boolean powerLost) {
        end(false, powerLost);
    }

    @Override
    final void stop() {
        guarded(Swarm.drainsHosts(world.seed) ? this::closeInOrder : runtime()::close);
        if (isUp()) {
            note(Step.Kind.STOP, () -> "stops gracefully");
            end(true, false);
        }
    }

    private void closeInOrder() throws IOException {
        checkOpenedGroups();
        List<GroupRuntime<?, ?>> members = runtime().groups().stream()
                .flatMap(group -> Stream.ofNullable(group.running()))
                .<GroupRuntime<?, ?>>map(HostedGroup.Open::node)
                .filter(ChecksumCheck::mustCoverAll)
                .toList();
        incarnation().threads().close();
        if (!disk.hasFailed() && !disk.hasLostPower()) {
            for (GroupRuntime<?, ?> member : members) {
                GroupChecker group = world.witness.group(member.groupId());
                group.guard(() -> group.checksums.closed(member.replica().self()));
            }
        }
    }

    private void end(boolean isClean, boolean powerLost) {
        incarnationNumber++;
        incarnation = null;
        transport = null;
        checked.clear();
        pausedUntil = 0;
        hadDiskFailure = false;
        disk.release();
        onEnd(isClean, powerLost);
        if (powerLost) {
            disk.losePower(world.random);
        } else {
            world.network.closeConnectionsTo(id);
        }
    }

    final void losePowerIn(int operations) {
        disk.losePowerIn(operations);
    }

    final void scrap() {
        isGone = true;
        kill();
    }

    @Override
    final long pausedUntil() {
        return pausedUntil;
    }

    @Override
    final void pauseUntil(long time) {
        if (isUp()) {
            note(Step.Kind.PAUSE, () -> "is paused until " + time + " µs");
            pausedUntil = Math.max(pausedUntil, time);
        }
    }

    final HostThreads workers() {
        return incarnation().threads();
    }

    final List<String> threads() {
        return incarnation().threads().names();
    }

    /** Stalls one thread for the given time. */
    final void stall(String thread, Duration time) {
        incarnation().threads().stall(thread, world.now() + time.toNanos() / 1_000);
    }

    /** Makes the host's file storage scan all its files for corruption. */
    final void scrub() {
        FileStorage files = incarnation().files();
        guarded(() -> {
            boolean more = true;
            while (more) {
                more = files.scrubStep();
            }
        });
    }

    /** Ends the faults of the disk and of the threads. A pause cannot be shortened. */
    final void heal() {
        disk.heal();
        if (isUp()) {
            threads().forEach(thread -> stall(thread, Duration.ZERO));
        }
    }

    @Override
    final void wakeLoop() {
        if (incarnation != null) {
            incarnation.threads().wakeLoop();
        }
    }

    // ---- steps

    /** Runs one iteration of the host's event loop. */
    final void turn() {
        Throwable failure = runtime().turn();
        if (failure != null) {
            fail(failure);
        } else if (checked.size() != runtime().groups().size()) {
            checkOpenedGroups();
        }
    }

    /** Checks the replicas that have opened since the last call. */
    final void checkOpenedGroups() {
        Collection<HostedGroup<?, ?, ?>> groups = runtime().groups();
        for (HostedGroup<?, ?, ?> group : groups) {
            HostedGroup.Open<?, ?, ?> open = group.running();
            if ((open != null || group.failure() != null) && checked.add(group) && open != null) {
                world.witness.opened(group.entry(), open.node());
            }
        }
        if (checked.size() > groups.size() || !checked.containsAll(groups)) {
            checked.retainAll(new HashSet<>(groups));
        }
    }

    /**
     * Reports a replica that has stopped without a failure although it is still a member. The host notifies no listener
     * of such a stop, because it takes the replica for a removed one.
     */
    final void checkNoneHasQuit() {
        for (HostedGroup<?, ?, ?> group : runtime().groups()) {
            Placement own = group.entry().on(id);
            if (own != null
                    && group.running() == null
                    && group.failure() == null
                    && group.status().state() == GroupStatus.State.STOPPED) {
                world.witness.check(
                        world.witness.group(group.entry().id()).hasRemoved(own.member()),
                        "unexpected stop: group \"%s\" stops on host %d as if member %d had been removed",
                        group.entry().name(),
                        id,
                        own.member());
            }
        }
    }

    /** Reports a replica that differs from others but keeps running. A host tells no listener of that. */
    final void checkNoneHasDiverged() {
        for (HostedGroup<?, ?, ?> group : runtime().groups()) {
            HostedGroup.Open<?, ?, ?> open = group.running();
            if (open != null) {
                GroupRuntime<?, ?> member = open.node();
                Disagreement found = member.assembly()
                        .divergenceDetector()
                        .disagreement(member.replica().register().members());
                world.witness.check(
                        found.equals(Disagreement.NONE),
                        "copies: group \"%s\" on host %d reports %s",
                        group.entry().name(),
                        id,
                        found);
            }
        }
    }

    /** Runs a step of the process, and ends the process if the step fails or the power is lost. */
    final void guarded(HostThreads.Work step) {
        int before = incarnationNumber;
        Throwable thrown = null;
        try {
            step.run();
        } catch (IOException | RuntimeException | SimulatedPowerLoss e) {
            thrown = e;
        }
        if (disk.hasLostPower()) {
            losePower();
        } else {
            hadDiskFailure |= disk.hasFailed();
            disk.clearFailure();
            if (thrown != null) {
                fail(thrown);
            }
        }
        if (incarnationNumber != before && world.isInjecting()) {
            world.restartLater(id);
        }
    }

    private void fail(Throwable cause) {
        if (cause instanceof PaxosException.StorageRefused refused
                && refused.reason() == PaxosException.StorageRefused.Reason.REMOVED) {
            isGone = true;
            world.observer().hit(Situation.HOST_REMOVED);
            world.witness.check(world.isRetired(id), "identity: host %d was removed without being retired", id);
        } else {
            checkExpectedFailure("host " + id + " stops", cause, false);
            isGone = !isUp() && disk.isFound(cause);
        }
        kill();
    }

    /** Reports a violation unless an injected fault explains why a host or group has stopped. */
    private void checkExpectedFailure(String what, Throwable failure, boolean isOfGroup) {
        note(Step.Kind.NOTE, () -> what + ": " + failure);
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ReplayMismatch) {
                world.found(new AssertionError("replay: " + what + ": " + cause.getMessage(), failure));
                return;
            }
            boolean isOfDisk = cause instanceof IOException && (hadDiskFailure || disk.hasFailed());
            if (cause instanceof GroupMachine.Thrown
                    ? isOfGroup
                    : disk.isFound(cause) || isOfDisk || disk.hasLostPower()) {
                return;
            }
        }
        world.found(new AssertionError("unexpected stop: " + what + ": " + failure, failure));
    }
}
