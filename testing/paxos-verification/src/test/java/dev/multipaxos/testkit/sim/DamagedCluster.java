package dev.multipaxos.testkit.sim;

import static dev.multipaxos.NodeHealth.Reason.GROUPS_REBUILDING;
import static dev.multipaxos.NodeHealth.Reason.REBUILDING;
import static java.util.stream.Collectors.joining;

import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.Timing;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.operator.RestoredGroup;
import dev.multipaxos.operator.SurvivingStores;
import dev.multipaxos.storage.FileStorage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** Three {@link DamagedMember}s in simulated time, their application, and the procedures of their operator. */
final class DamagedCluster {
    private static final Duration TICK = Timing.defaults().tick();
    private static final int IDLE_TICKS = 10;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** Members that all lack data count as stuck once they have asked each other and campaigned for this long. */
    private static final long STUCK_TICKS =
            20 * Timing.defaults().electionTimeout().dividedBy(TICK);

    final List<DamagedMember> members = new ArrayList<>();
    private final DamagedMember.Setup setup;
    private final Map<Integer, Long> acknowledged = new LinkedHashMap<>(); // The slot of each command.
    private final List<String> history = new ArrayList<>();
    private List<String> addresses = List.of();
    private int lastNumber;
    private long keptSlot; // The highest slot that was acknowledged before the last recovery.
    private int generation;
    private long ticks;
    private long lackingSinceTick;

    DamagedCluster(DamagedMember.Setup setup) {
        this.setup = setup;
        newMachines();
        members.forEach(DamagedMember::start);
        check(within(PATIENCE, this::isWhole), "the cluster does not bootstrap");
        if (setup.isHost()) {
            await(members.get(0).createGroup());
        }
    }

    private void newMachines() {
        generation++;
        addresses =
                IntStream.range(0, 3).mapToObj(i -> "m" + generation + i + ":1").toList();
        members.clear();
        addresses.forEach(address -> members.add(new DamagedMember(address, addresses, setup)));
    }

    // ---- time

    private void tick() {
        setup.network().pass(TICK);
        boolean isIdleDue = ++ticks % IDLE_TICKS == 0;
        do {
            for (DamagedMember member : members) {
                member.step(isIdleDue);
            }
            isIdleDue = false;
        } while (setup.network().deliver());
    }

    void pass(Duration time) {
        within(time, () -> false);
    }

    /** Lets the members check their files while the leader has voted for a command that no other member has seen. */
    void passWithCommandInFlight() {
        for (DamagedMember member : members) {
            if (!member.isWitness) {
                CompletableFuture<?> unused = member.propose(++lastNumber);
            }
            for (int step = 0; step < IDLE_TICKS; step++) {
                member.step(true);
            }
        }
    }

    /** {@return whether the condition holds} Time passes until it does, but no more than the given time. */
    boolean within(Duration time, BooleanSupplier condition) {
        for (long left = time.dividedBy(TICK); left > 0 && !condition.getAsBoolean(); left--) {
            tick();
        }
        return condition.getAsBoolean();
    }

    void await(CompletableFuture<?> call) {
        check(within(PATIENCE, call::isDone), "a call does not end");
        call.join();
    }

    // ---- the application

    /**
     * Proposes a command at a running member, or at another one in place of a witness. That member must then have
     * every acknowledged command.
     */
    boolean write(DamagedMember at) {
        if (at.process() == null) {
            return false;
        } else if (at.isWitness) {
            return members.stream().filter(member -> !member.isWitness).anyMatch(this::write);
        }
        int number = ++lastNumber;
        CompletableFuture<Long> call = at.propose(number);
        within(PATIENCE, () -> call.isDone() || at.hasFailed());
        if (!call.isDone() || call.isCompletedExceptionally()) {
            return false;
        }
        check(call.join() > keptSlot, "reused slot: the old cluster has acknowledged slot " + keptSlot);
        acknowledged.put(number, call.join());
        check(at.hasFailed() || hasAll(at), "silent loss: " + at.address + " serves without acknowledged commands");
        return true;
    }

    private boolean hasAll(DamagedMember member) {
        return member.isWitness
                || member.numbers().stream()
                        .filter(acknowledged::containsKey)
                        .toList()
                        .equals(List.copyOf(acknowledged.keySet()));
    }

    private boolean isWhole() {
        List<DiscoveredProcess<String, Long>> running = members.stream()
                .map(DamagedMember::process)
                .filter(Objects::nonNull)
                .toList();
        return running.size() == members.size()
                && AutomaticCluster.isWhole(running)
                && running.stream().noneMatch(process -> process.health().has(GROUPS_REBUILDING));
    }

    /** {@return whether all members become ready, without a command of the application} */
    boolean becomesWhole() {
        return becomes(this::isWhole);
    }

    List<DamagedMember> failed() {
        return members.stream().filter(DamagedMember::hasFailed).toList();
    }

    /** {@return whether all members become ready, serve a command, and have all acknowledged commands} */
    boolean heals() {
        return heals(false);
    }

    /** Like {@link #heals()}. If the state may exist on no member, the wait also ends once the members are stuck. */
    boolean heals(boolean mayLackState) {
        lackingSinceTick = ticks;
        return becomes(() -> isWhole() || (mayLackState && isStuck()))
                && isWhole()
                && members.stream().allMatch(member -> IntStream.range(0, 2).anyMatch(attempt -> write(member)))
                && becomes(() -> members.stream().allMatch(this::hasAll));
    }

    private boolean isStuck() {
        if (!members.stream().allMatch(member -> member.has(REBUILDING) || member.has(GROUPS_REBUILDING))) {
            lackingSinceTick = ticks;
        }
        return ticks - lackingSinceTick >= STUCK_TICKS;
    }

    /** Checks that no running member still reports lost files. */
    void checkRepaired() {
        check(
                members.stream().noneMatch(member -> member.has(NodeHealth.Reason.STORAGE_DAMAGED)),
                "a repair does not end");
    }

    /** Takes a snapshot on each member that can. */
    void snapshot() {
        members.stream()
                .filter(member -> setup.isHost() || !member.isWitness)
                .forEach(member -> await(member.snapshot()));
    }

    private boolean becomes(BooleanSupplier condition) {
        return within(PATIENCE, () -> ticks % IDLE_TICKS == 0 && (!failed().isEmpty() || condition.getAsBoolean()))
                && failed().isEmpty();
    }

    // ---- the operator

    /** Replaces a member as the guide says for {@code cluster(…)}: restarts it with an empty directory. */
    void replace(DamagedMember member) {
        note("replace " + member.report());
        member.stop(false);
        DamagedMember successor = new DamagedMember(member.address, addresses, setup);
        members.set(members.indexOf(member), successor);
        successor.start();
    }

    /**
     * Starts a new cluster from the best of some directories, like {@code paxos recover --allow-incomplete}.
     *
     * @param mayLose whether the recovery may report the loss of acknowledged commands
     * @return false if every directory is refused
     */
    boolean recover(List<SimulatedDisk> disks, boolean mayLose) throws IOException {
        List<DamagedMember> owners = setup.layout().hasStores() ? List.copyOf(members) : List.of();
        SurvivingStores stores = replica ->
                owners.stream().map(owner -> owner.stored(replica.store())).toList();
        List<SimulatedDisk> usable = new ArrayList<>();
        long bestSlot = 0;
        for (SimulatedDisk disk : disks) {
            try (Restoration restoration = Restoration.ofSurvivor(setup.storage(disk.copy()), stores)) {
                long slot = slotOf(restoration);
                note("recover offers slot " + slot + ": " + restoration.trouble());
                usable.add(slot > bestSlot ? 0 : usable.size(), disk);
                bestSlot = Math.max(bestSlot, slot);
            } catch (IOException e) {
                note("recover refuses a directory: " + e);
            }
        }
        if (bestSlot == 0) {
            return false;
        }
        List<FileStorage> survivors =
                usable.stream().map(disk -> setup.storage(disk.copy())).toList();
        try (Restoration restoration = setup.isHost()
                ? Restoration.ofSurvivingHosts(survivors, stores)
                : Restoration.ofSurvivor(survivors.get(0), stores)) {
            long slot = slotOf(restoration);
            keptSlot = acknowledged.values().stream().reduce(0L, Math::max);
            boolean loses = acknowledged.values().removeIf(its -> its > slot);
            check(mayLose || !loses, "the recovery ends at slot " + slot + ", although the disks have more");
            check(
                    !loses
                            || restoration.groups().stream()
                                    .noneMatch(its -> its.state() == RestoredGroup.State.COMPLETE),
                    "silent loss: the recovery reports a group as complete");
            acknowledged.replaceAll((number, its) -> Math.min(its, slot));
            newMachines();
            Membership membership = Membership.of(IntStream.range(0, 3)
                    .mapToObj(i -> new Member(i + 1, addresses.get(i)))
                    .toList());
            for (int i = 0; i < 3; i++) {
                FileStorage storage = setup.storage(members.get(i).directory.disk);
                restoration.allowIncomplete().allowInconsistent().restore(i + 1, membership, "recovered", storage);
            }
        }
        members.forEach(DamagedMember::start);
        return true;
    }

    private long slotOf(Restoration restoration) {
        return setup.isHost()
                ? restoration.groups().stream()
                        .mapToLong(RestoredGroup::slot)
                        .max()
                        .orElse(0)
                : restoration.slot();
    }

    // ---- reports

    void note(String event) {
        history.add(ticks * TICK.toMillis() + " ms: " + event);
    }

    void check(boolean holds, String otherwise) {
        if (!holds) {
            throw new AssertionError(otherwise + "\n" + String.join("\n", history) + "\nat " + ticks * TICK.toMillis()
                    + " ms:\n" + members.stream().map(DamagedMember::report).collect(joining("\n")));
        }
    }
}
