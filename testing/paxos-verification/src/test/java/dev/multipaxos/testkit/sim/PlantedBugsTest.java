package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Checks that the simulation detects every planted (deliberate) bug. The test replays the seeds that are recorded as
 * catching each bug. Run {@code bin/planted-bugs --record} to update these seeds.
 */
@Tag("slow")
@Tag("planted")
class PlantedBugsTest {

    private static final long SEEDS_MIN = 200;
    private static final Map<String, Catch> RECORDED = Catch.recorded();

    /** Runs one search per processor. Each search has its own copy of the library. */
    private static final ExecutorService SEARCHES =
            Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors(), search -> {
                Thread thread = new Thread(search, "planted-bugs");
                thread.setDaemon(true);
                return thread;
            });

    @TestFactory
    List<DynamicTest> a_bug_in_the_protocol_core_is_caught() {
        return startSearches(true);
    }

    @TestFactory
    @Tag("extended")
    List<DynamicTest> a_bug_outside_the_protocol_core_is_caught() {
        return startSearches(false);
    }

    /**
     * Starts the searches, and returns a test for the result of each. The bugs that have their own test run first,
     * because some of those tests have real timeouts. The simulations follow at a low priority, so that the tests of
     * other modules get the CPU first.
     */
    private static List<DynamicTest> startSearches(boolean inCore) {
        return Plants.caught().stream()
                .filter(bug -> bug.isInCore() == inCore)
                .sorted(Comparator.comparing(bug -> !bug.hasOwnTest()))
                .map(bug ->
                        dynamicTest(bug.name(), CompletableFuture.runAsync(() -> assertCaught(bug), SEARCHES)::join))
                .toList();
    }

    @AfterAll
    static void end() {
        SEARCHES.shutdownNow();
    }

    /**
     * Tries the recorded seeds first. They may no longer detect the bug, because any change to the simulator's random
     * choices changes the runs. In that case, the method tries a limited number of other seeds.
     */
    @SuppressWarnings("ThreadPriorityCheck") // The priority affects only the duration of the build.
    private static void assertCaught(Plant bug) {
        Thread.currentThread().setPriority(bug.hasOwnTest() ? Thread.NORM_PRIORITY : Thread.MIN_PRIORITY);
        Catch recorded = recorded(bug);
        long most = Math.max(SEEDS_MIN, 2 * recorded.tried());
        LongFunction<@Nullable String> planted = bug.plant(recorded.events());
        String found = planted.apply(recorded.seeds().get(0));
        if (found == null) {
            found = planted.apply(recorded.seeds().get(1));
        }
        for (long seed = 1; found == null && seed <= most; seed++) {
            found = planted.apply(seed);
            if (found != null) {
                System.out.println("the recorded seeds of " + bug.name() + " are stale, and seed " + seed
                        + " catches it; if such searches make the gate slow, run bin/planted-bugs --record");
            }
        }
        assertThat(found)
                .as(
                        "neither the recorded seeds nor the first %d seeds detect %s (%s). A change to the timing of"
                                + " messages can cause this. Run bin/planted-bugs --record, which searches much"
                                + " longer, and commit the file that it updates",
                        most, bug, bug.breaks())
                .isNotNull();
    }

    private static Catch recorded(Plant bug) {
        Catch recorded = RECORDED.get(bug.name());
        if (recorded == null) {
            throw new AssertionError("no seed is recorded for " + bug + "; run bin/planted-bugs --record to find two");
        }
        return recorded;
    }

    @Test
    void the_tests_that_must_detect_a_bug_in_the_protocol_core_pass_without_the_bug() {
        assertTestsPassWithoutBugs(true);
    }

    @Test
    @Tag("extended")
    void the_tests_that_must_detect_a_bug_outside_the_protocol_core_pass_without_the_bug() {
        assertTestsPassWithoutBugs(false);
    }

    private static void assertTestsPassWithoutBugs(boolean inCore) {
        MutantLoader none = new MutantLoader(Map.of());
        List<String> failures = Plants.mutants()
                .filter(bug -> bug.isInCore() == inCore)
                .map(Mutant::test)
                .filter(test -> !test.isEmpty())
                .distinct()
                .flatMap(test -> Stream.ofNullable(none.test(test).apply(1)))
                .toList();
        assertThat(failures).isEmpty();
    }

    @Test
    void the_unmodified_library_passes_when_it_is_loaded_by_the_mutant_loader() {
        assertThat(new MutantLoader(Map.of()).seeds(PlantedBugs.EVENTS).apply(1))
                .isNull();
    }
}
