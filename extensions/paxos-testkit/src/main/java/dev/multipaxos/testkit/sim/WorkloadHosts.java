package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupType;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.wire.catalog.GroupEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Simulated hosts whose groups run {@link Workload}s. Each workload is one group type. */
final class WorkloadHosts extends SimulatedHosts<WorkloadHost> {

    private static final String FILLER = "filler";
    private static final int LARGE_GROUPS_MAX = 3;

    /** A workload, and whether its state machines have their own stores. */
    record Type(Workload<?, ?> workload, boolean isStored) {}

    private final Places places = new Places();
    private final Set<Object> machines = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Map<String, Type> types = new LinkedHashMap<>(); // by name
    private final Map<String, List<String>> typesOfNames = new LinkedHashMap<>(); // by group name
    private final Map<Integer, WorkloadGroup> groups = new TreeMap<>(); // by id
    private final List<HostedMachine> inSlot = new ArrayList<>();
    private Consumer<WorkloadGroup> onNewGroup = group -> {};
    private int largeGroups;
    private @Nullable Rollout rollout; // null unless the workload has two releases

    WorkloadHosts(long seed, int hostsMax) {
        super(seed, hostsMax);
    }

    /** Makes the initial hosts start with the earlier release. They are upgraded after the first command. */
    void rollOut(TwoReleases<?, ?> releases, int hosts) {
        BooleanSupplier mayBegin =
                () -> isInjecting() && groups.values().stream().anyMatch(group -> group.load.hasExecuted());
        rollout = new Rollout(releases, this, hosts, mayBegin, random.split());
    }

    @Nullable
    Rollout rollout() {
        return rollout;
    }

    /** {@return the rollout if it concerns the given group type, otherwise null} */
    @Nullable
    Rollout rolloutOf(String type) {
        return type.equals(FILLER) ? null : rollout;
    }

    /**
     * Defines one group type per workload, and returns {@code count} group names, which are assigned to the workloads
     * round-robin. A {@link GroupWorkload} names its own groups, and those names are used only with that workload. The
     * remaining names can be used with any workload that is not a {@code GroupWorkload}.
     */
    List<String> define(List<? extends Workload<?, ?>> workloads, int count) {
        List<String> unnamed = new ArrayList<>();
        for (Workload<?, ?> workload : workloads) {
            String type = "type-" + types.size();
            types.put(type, new Type(workload, isStored(workload, types.size())));
            if (!(workload instanceof GroupWorkload)) {
                unnamed.add(type);
            }
        }
        types.put(FILLER, new Type(new Registers(), false));
        int first = random.nextInt(workloads.size());
        for (int index = 0; index < count; index++) {
            int turn = (first + index) % workloads.size();
            String name = nameOf(workloads.get(turn), index);
            List<String> possible = workloads.get(turn) instanceof GroupWorkload ? List.of("type-" + turn) : unnamed;
            Checks.check(typesOfNames.put(name, possible) == null, () -> "workload: two groups are named " + name);
        }
        return List.copyOf(typesOfNames.keySet());
    }

    private static String nameOf(Workload<?, ?> workload, int index) {
        Workload<?, ?> latest = workload instanceof TwoReleases<?, ?> releases ? releases.to() : workload;
        return latest instanceof GroupWorkload<?, ?> named ? named.groupName(index) : "g" + index;
    }

    private <C, R> boolean isStored(Workload<C, R> workload, int index) {
        GuardedWorkload<C, R> guarded = guarded(workload, nameOf(workload, index), this::found);
        StateMachine<C, R> probe = guarded.machine();
        guarded.leave(probe);
        boolean isStored = probe instanceof StandaloneStore;
        if (workload instanceof GroupWorkload<?, ?> declared) {
            guarded.check(
                    (declared.type().isStored() && !declared.type().savesDirectories()) == isStored,
                    () -> "factory: " + declared.type()
                            + " must be declared with GroupType.stored if, and only if, its state machine is a DurableStateMachine");
        }
        return isStored;
    }

    private <C, R> GuardedWorkload<C, R> guarded(
            Workload<C, R> workload, String group, Consumer<AssertionError> found) {
        return new GuardedWorkload<>(workload, new GuardedWorkload.Hosted(group, places, machines, found));
    }

    Map<String, Type> types() {
        return types;
    }

    @Override
    WorkloadHost newHost(int id, @Nullable JoinConfig joinConfig) {
        return new WorkloadHost(this, id, joinConfig);
    }

    @Override
    GroupType<?, ?, ?> typeFor(SimulatedHost at, String name, SplittableRandom choice) {
        List<String> possible = requireNonNull(typesOfNames.get(name), name);
        return host(at.id).type(possible.get(choice.nextInt(possible.size())));
    }

    @Override
    GroupType<?, ?, ?> fillerType(SimulatedHost at) {
        return host(at.id).type(FILLER);
    }

    // ---- groups

    /** Passes each group to the consumer, now or when a host first opens it. */
    void forEachGroup(Consumer<WorkloadGroup> consumer) {
        groups.values().forEach(consumer);
        onNewGroup = consumer;
    }

    WorkloadGroup group(int id) {
        return requireNonNull(groups.get(id), "no host has opened the group");
    }

    /** {@return the group for which a host creates a state machine} */
    WorkloadGroup group(String type, GroupChecker checker) {
        if (!groups.containsKey(checker.id)) {
            boolean isLarge = !type.equals(FILLER) && largeGroups < LARGE_GROUPS_MAX && random.nextInt(5) == 0;
            largeGroups += isLarge ? 1 : 0;
            Workload<?, ?> workload = requireNonNull(types.get(type)).workload();
            WorkloadGroup group = new WorkloadGroup(
                    checker, guarded(workload, checker.name, checker::report), isLarge, random.split(), this::now);
            Rollout ofType = rolloutOf(type);
            if (ofType != null) {
                group.load.follow(ofType);
            }
            groups.put(checker.id, group);
            onNewGroup.accept(group);
        }
        return group(checker.id);
    }

    void endsSlotLater(HostedMachine machine) {
        inSlot.add(machine);
    }

    @Override
    void afterEvent() {
        throwIfViolated(); // A failed check may have left a slot incomplete.
        inSlot.forEach(HostedMachine::endSlot);
        inSlot.clear();
        if (rollout != null) {
            rollout.afterEvent();
        }
    }

    // ---- calls

    @Override
    CompletableFuture<Long> propose(int at, String name, Duration deadline) {
        return call(host(at), name, deadline, true);
    }

    @Override
    CompletableFuture<Long> read(int at, String name, Duration deadline) {
        return call(host(at), name, deadline, false);
    }

    private CompletableFuture<Long> call(WorkloadHost at, String name, Duration deadline, boolean proposes) {
        GroupEntry entry = at.runtime().catalog().group(name);
        GroupType<?, Bytes, Bytes> type = at.type(entry == null ? FILLER : entry.type());
        return call(at, type, name, deadline, proposes);
    }

    private <S extends StateMachine<Bytes, Bytes>> CompletableFuture<Long> call(
            WorkloadHost at, GroupType<S, Bytes, Bytes> type, String name, Duration deadline, boolean proposes) {
        BiFunction<HostedGroup.Open<S, Bytes, Bytes>, Duration, CompletableFuture<Long>> call = (open, left) -> {
            WorkloadGroup group = group(requireNonNull(GroupMachine.of(open)).group);
            return proposes ? group.propose(at.id, open, left) : group.read(at.id, open, left);
        };
        HostedGroup<S, Bytes, Bytes> hosted = at.calls().find(type, name);
        HostedGroup.Open<S, Bytes, Bytes> open = hosted == null ? null : hosted.running();
        if (hosted == null || open == null) {
            return at.calls().whenOpen(type, name, deadline, call);
        }
        if (isInjecting() && hosted.status().state() == GroupStatus.State.RESTING) {
            observer().hit(Situation.QUIESCENT_GROUP_CALLED);
        }
        return call.apply(open, deadline);
    }

    // ---- the end of a run

    /** Checks each group's history against its specification, as {@link Load#check} does. */
    void checkHistories(boolean withoutLog) {
        up().forEach(WorkloadHost::compareStates);
        groups.values().forEach(group -> group.checker.guard(() -> group.load.check(withoutLog)));
        throwIfViolated();
    }

    /** Releases the state machines' external resources. */
    void end() {
        places.end();
    }

    @Override
    boolean mayHavePeriodicTimers() {
        return true;
    }
}
