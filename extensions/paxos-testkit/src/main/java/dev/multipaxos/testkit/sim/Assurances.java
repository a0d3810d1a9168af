package dev.multipaxos.testkit.sim;

import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.StopSafety;
import dev.multipaxos.runtime.status.Verdict;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Checks what the library says about itself. Each check asks the library, and then does what a user would do with the
 * answer. Two checks look the other way, and demand "ready" and "safe to stop" where those are true. The checks run
 * in the frozen phase, in which {@link LastingFaults} stay in place and no other fault occurs, and after the healing.
 */
final class Assurances {
    /** The time within which health is true, according to the guide. */
    private static final Duration SETTLING = Duration.ofSeconds(20);
    /** The time within which a problem ends after its cause has gone, according to the guide. */
    private static final Duration REPAIR = Duration.ofMinutes(1);

    private static final long POLL_MICROS_MAX = 200_000;
    private static final int TRICKLE_MICROS_MAX = 400_000;

    private final FrozenCluster cluster;
    private final SimulatedCluster<?> simulation;
    private final SplittableRandom random;
    private final LastingFaults faults;
    private boolean hasTrickle;

    Assurances(FrozenCluster cluster, long seed) {
        this.cluster = cluster;
        this.simulation = cluster.simulation();
        this.random = new SplittableRandom(Long.rotateLeft(seed, 14));
        this.faults = new LastingFaults(cluster, random.split());
    }

    /** Runs the frozen phase. The healing must follow. */
    void checkFrozen(FreezePlan plan) {
        reached(HealthCheck.FROZEN_PHASES);
        faults.begin(plan);
        hasTrickle = plan.hasTrickle();
        trickle(random.split());
        settle();
        hasTrickle = false;
        if (faults.areNone()) {
            reached(HealthCheck.PASSING_PROBLEMS);
            check(problemsEnd(), () -> "passing problems: a problem does not end by itself");
        }
        checkNoFalseUnready();
        checkReady();
        checkSafeToStop();
        checkTolerance();
        faults.end();
    }

    /** Checks that the members of a healed cluster are ready, name no fault that has gone, and may be stopped. */
    void checkHealed() {
        reached(HealthCheck.HEALED_HEALTH);
        check(problemsEnd(), () -> "healed health: a problem outlasts its cause");
        checkNoFalseUnsafe();
    }

    private void checkNoFalseUnready() {
        if (!dueToBeReady().isEmpty()) {
            reached(HealthCheck.FALSE_UNREADY);
            check(
                    within(REPAIR, () -> dueToBeReady().stream().allMatch(this::isReady)),
                    () -> "false unready: the members " + dueToBeReady()
                            + " are healthy and in a connected quorum, but not all are ready");
        }
    }

    private List<Integer> dueToBeReady() {
        return faults.ableToServe().stream()
                .filter(member -> cluster.isMember(member) && !Exemptions.mayLackLeader(cluster, member))
                .filter(member -> cluster.isSettled())
                .toList();
    }

    private void checkNoFalseUnsafe() {
        if (!spareMembers().isEmpty()) {
            reached(HealthCheck.FALSE_UNSAFE);
            check(
                    within(REPAIR, () -> spareMembers().stream().allMatch(cluster.stopSafety()::isSafeToStop)),
                    () -> "false unsafe: a healed cluster can spare any one of the members " + spareMembers()
                            + ", but it is " + cluster.stopSafety());
        }
    }

    /** {@return the members without which the other running members still form the quorums} */
    private List<Integer> spareMembers() {
        return cluster.running().stream()
                .filter(member -> cluster.isMember(member) && cluster.isSettled())
                .filter(member -> cluster.formQuorums(cluster.running().stream()
                        .filter(other -> !other.equals(member))
                        .collect(Collectors.toSet())))
                .toList();
    }

    private boolean isReady(int member) {
        return cluster.health(member).isReady();
    }

    /** A problem may return for a new cause, because the keep-alives of sessions fill a tiny journal again. */
    private boolean problemsEnd() {
        Map<Integer, Long> snapshots =
                cluster.running().stream().collect(Collectors.toMap(member -> member, cluster::snapshotSlot));
        Set<String> lasting = problemsWithoutCause(snapshots);
        return within(REPAIR, () -> {
            lasting.retainAll(problemsWithoutCause(snapshots));
            return lasting.isEmpty() && cluster.running().stream().allMatch(this::isReady);
        });
    }

    private Set<String> problemsWithoutCause(Map<Integer, Long> snapshotsBefore) {
        return cluster.running().stream()
                .flatMap(member -> cluster.health(member).problems().stream()
                        .filter(problem -> !hasCause(member, problem.reason()))
                        .filter(problem -> !Exemptions.outgrowsItsSnapshots(
                                cluster, member, problem.reason(), snapshotsBefore.getOrDefault(member, 0L)))
                        .map(problem -> problem.reason() + " at " + member))
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** {@return whether a problem is true even though all faults have ended} */
    private boolean hasCause(int member, Reason reason) {
        return switch (reason) {
            case UNSAFE_PLACEMENT, UNSAFE_ZONES -> true; // These describe the configuration.
            case MEMBERS_UNREACHABLE -> !cluster.isComplete(); // The healing may leave a minority down.
            case JOURNAL_UNTRIMMED -> cluster.hasUnflushedStore(member);
            default -> false;
        };
    }

    private void checkReady() {
        if (callable().stream().anyMatch(this::isReady)) {
            reached(HealthCheck.READY);
        }
        List<CallProbe> failed = failures(probesOfReadyMembers());
        if (!failed.isEmpty() && Exemptions.mayFillLog(faults)) {
            settle();
            failed = failures(probesOfReadyMembers());
        }
        checkNone(failed, "ready: a member is ready");
    }

    /** A host is ready if any of its groups serves. */
    private List<List<CallProbe>> probesOfReadyMembers() {
        List<Integer> ready = callable().stream().filter(this::isReady).toList();
        simulation.observer().world(() -> "ready: " + ready);
        return ready.stream().map(this::probesAt).toList();
    }

    private void checkSafeToStop() {
        StopSafety safety = cluster.stopSafety();
        List<Integer> safe =
                cluster.running().stream().filter(safety::isSafeToStop).toList();
        if (safe.isEmpty()) {
            return;
        }
        reached(HealthCheck.SAFE_TO_STOP);
        int member = any(safe, random);
        String claim = "safe to stop: member " + member + " was safe to stop";
        SimulatedProcess process = simulation.node(member);
        boolean lacksStore = cluster.hasStore(member) && process.disk().areStoresMissing();
        boolean hasHungDisk = faults.hasHungDisk(member);
        checkOthersServe(member, () -> faults.stop(member), claim);
        check(!lacksStore, () -> claim + ", but the files of its store are gone");
        Exemptions.prepareRestart(faults, member);
        cluster.start(member);
        if (!process.isUp() && Exemptions.mayFailToRestart(process, hasHungDisk)) {
            return;
        }
        check(
                within(REPAIR, () -> process.isUp() && isReady(member)),
                () -> claim + ", but does not become ready again");
        if (!cluster.isWitness(member) && !failures(List.of(probesAt(member))).isEmpty()) {
            settle(); // A host may not know yet that its groups have moved or were removed.
            checkNone(failures(List.of(probesAt(member))), claim + " and is ready again");
        }
    }

    /** A cluster without any warning promises the tolerance for which it was configured. */
    private void checkTolerance() {
        Verdict verdict = cluster.verdict();
        if (verdict.tolerance().matches("tolerates (at least )?\\d.*")
                || (verdict.condition() == Verdict.Condition.HEALTHY && cluster.isMeantToTolerateOne())) {
            reached(HealthCheck.TOLERANCE);
            int member = any(cluster.running(), random);
            checkOthersServe(
                    member,
                    () -> simulation.crash(simulation.node(member), random.nextBoolean()),
                    "tolerance: " + verdict.headline("member " + member + " crashed after the verdict"));
        }
    }

    private void checkOthersServe(int member, Runnable end, String claim) {
        simulation.observer().world(() -> claim);
        List<String> groups = cluster.groupsOf(member).stream()
                .filter(group -> !cluster.isRemoved(group))
                .toList();
        end.run();
        List<List<CallProbe>> probes = groups.stream().map(this::probesOf).toList();
        check(probes.stream().noneMatch(List::isEmpty), () -> claim + ", but no other member has the state");
        checkNone(failures(probes), claim);
    }

    // ---- calls

    private List<Integer> callable() {
        return cluster.running().stream()
                .filter(member -> !cluster.isWitness(member))
                .toList();
    }

    private List<CallProbe> probesAt(int member) {
        return cluster.groupsOf(member).stream()
                .map(group -> new CallProbe(cluster, member, group))
                .toList();
    }

    private List<CallProbe> probesOf(String group) {
        return callable().stream()
                .filter(member -> cluster.groupsOf(member).contains(group))
                .map(member -> new CallProbe(cluster, member, group))
                .toList();
    }

    /** Waits until one probe of each list has succeeded, and returns the probes of the lists in which none does. */
    private List<CallProbe> failures(List<List<CallProbe>> probes) {
        within(
                CallProbe.DEADLINE.multipliedBy(2).plusSeconds(1),
                () -> probes.stream().filter(Assurances::poll).count() == probes.size());
        return probes.stream()
                .filter(some -> some.stream().noneMatch(CallProbe::hasSucceeded))
                .flatMap(List::stream)
                .toList();
    }

    private static boolean poll(List<CallProbe> some) {
        return some.stream().anyMatch(CallProbe::hasSucceeded)
                || some.stream().filter(CallProbe::poll).count() == some.size();
    }

    private void trickle(SplittableRandom choice) {
        if (!hasTrickle || callable().isEmpty()) {
            return;
        }
        int member = any(callable(), choice);
        List<String> groups = cluster.groupsOf(member);
        if (!groups.isEmpty() && simulation.node(member).pausedUntil() <= simulation.now()) {
            CompletableFuture<?> unused = cluster.propose(member, any(groups, choice), Duration.ofSeconds(1));
        }
        simulation.after(1 + choice.nextInt(TRICKLE_MICROS_MAX), () -> trickle(choice));
    }

    private static <T> T any(List<T> all, SplittableRandom choice) {
        return all.get(choice.nextInt(all.size()));
    }

    // ---- time

    private void settle() {
        simulation.runUntil(simulation.now() + simulation.onSlowestClock(SETTLING));
    }

    private boolean within(Duration time, BooleanSupplier condition) {
        long until = simulation.now() + simulation.onSlowestClock(time);
        for (long pause = 1_000; !condition.getAsBoolean(); pause = Math.min(pause + pause / 4, POLL_MICROS_MAX)) {
            if (simulation.now() >= until) {
                return false;
            }
            simulation.runUntil(simulation.now() + pause);
        }
        return true;
    }

    // ---- reports

    private void reached(HealthCheck check) {
        simulation.observer().coverage().hit(check);
    }

    private void checkNone(List<CallProbe> failed, String claim) {
        check(failed.isEmpty(), () -> claim + ", but " + failed.get(0));
    }

    private void check(boolean holds, Supplier<String> otherwise) {
        Checks.check(
                holds,
                () -> otherwise.get() + "\n" + faults + "\n"
                        + cluster.running().stream()
                                .map(member -> "member " + member + " is " + cluster.health(member) + "\n")
                                .collect(Collectors.joining())
                        + cluster);
    }
}
