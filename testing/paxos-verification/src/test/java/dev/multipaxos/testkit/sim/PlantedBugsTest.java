package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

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

    private static final Map<String, CompletableFuture<Optional<String>>> FOUND = new HashMap<>();

    static List<Plant> inCore() {
        return search(bugs(true));
    }

    static List<Plant> outsideCore() {
        return search(bugs(false));
    }

    private static List<Plant> bugs(boolean inCore) {
        return Plants.caught().stream().filter(bug -> bug.isInCore() == inCore).toList();
    }

    /**
     * Starts the searches for some bugs, and returns those bugs. The bugs that have their own test run first, because
     * some of those tests have real timeouts. The simulations follow at a low priority, so that the tests of other
     * modules get the CPU first.
     */
    private static List<Plant> search(List<Plant> bugs) {
        bugs.stream().filter(Plant::hasOwnTest).forEach(bug -> submit(bug, Thread.NORM_PRIORITY));
        bugs.stream().filter(bug -> !bug.hasOwnTest()).forEach(bug -> submit(bug, Thread.MIN_PRIORITY));
        return bugs;
    }

    @SuppressWarnings("ThreadPriorityCheck") // The priority affects only the duration of the build.
    private static void submit(Plant bug, int priority) {
        Supplier<Optional<String>> search = () -> {
            Thread.currentThread().setPriority(priority);
            return found(bug);
        };
        FOUND.put(bug.name(), CompletableFuture.supplyAsync(search, SEARCHES));
    }

    @AfterAll
    static void end() {
        SEARCHES.shutdownNow();
    }

    /**
     * Tries the recorded seeds first. They may no longer detect the bug, because any change to the simulator's random
     * choices changes the runs. In that case, the method tries a limited number of other seeds.
     */
    private static Optional<String> found(Plant bug) {
        Catch recorded = recorded(bug);
        LongFunction<@Nullable String> planted = bug.plant(recorded.events());
        String found = planted.apply(recorded.seeds().get(0));
        if (found == null) {
            found = planted.apply(recorded.seeds().get(1));
        }
        for (long seed = 1; found == null && seed <= most(recorded); seed++) {
            found = planted.apply(seed);
            if (found != null) {
                System.out.println("the recorded seeds of " + bug.name() + " are stale, and seed " + seed
                        + " catches it; run bin/planted-bugs --record");
            }
        }
        return Optional.ofNullable(found);
    }

    private static long most(Catch recorded) {
        return Math.max(SEEDS_MIN, 2 * recorded.tried());
    }

    @ParameterizedTest
    @MethodSource("inCore")
    void a_bug_in_the_protocol_core_is_caught(Plant bug) {
        assertCaught(bug);
    }

    @ParameterizedTest
    @Tag("extended")
    @MethodSource("outsideCore")
    void a_bug_outside_the_protocol_core_is_caught(Plant bug) {
        assertCaught(bug);
    }

    private static void assertCaught(Plant bug) {
        Catch recorded = recorded(bug);
        assertThat(requireNonNull(FOUND.get(bug.name())).join())
                .as(
                        "neither the recorded seeds nor the first %d seeds detect %s (%s). A change to the timing of"
                                + " messages can cause this. Run bin/planted-bugs --record, which searches much"
                                + " longer, and commit the file that it updates",
                        most(recorded), bug, bug.breaks())
                .isPresent();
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
