package dev.multipaxos.testkit.junit;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.LongStream;

/**
 * The seeds and settings of a test. Each value comes from the annotation, unless a property overrides that value.
 *
 * @param events the number of events per seed
 * @param eventsFromProperty whether the number of events came from a property. If so, a replay must also set the number
 *     of events.
 * @param replays whether the seeds are being replayed with detailed output
 * @param failuresMax the number of failures after which the remaining seeds are skipped
 */
record ClusterTestPlan(List<Long> seeds, long events, boolean eventsFromProperty, boolean replays, int failuresMax) {

    private static final String PREFIX = "multipaxos.simulation.";
    static final String SEED = PREFIX + "seed";
    static final String SEEDS = PREFIX + "seeds";
    static final String FIRST = PREFIX + "first";
    static final String EVENTS = PREFIX + "events";
    static final String FRESH = "fresh";

    /**
     * Creates a plan.
     *
     * @throws IllegalArgumentException naming every invalid setting
     */
    static ClusterTestPlan of(ClusterTest test, Function<String, Optional<String>> properties) {
        List<String> problems = new ArrayList<>();
        Optional<Long> seed = number(SEED, properties, problems);
        long count = number(SEEDS, properties, problems).orElse((long) test.seeds());
        boolean fresh = properties.apply(FIRST).filter(FRESH::equals).isPresent();
        long first = fresh
                ? new SplittableRandom().nextLong() >>> 16
                : number(FIRST, properties, problems).orElse(test.first());
        Optional<Long> requested = number(EVENTS, properties, problems);
        long events = requested.orElse(test.events());
        mustBePositive("seeds", count, problems);
        mustBePositive("events", events, problems);
        mustBePositive("failuresMax", test.failuresMax(), problems);
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException("@ClusterTest: " + String.join("; ", problems));
        }
        LongStream named = seed.map(LongStream::of).orElseGet(() -> LongStream.of(test.seed()));
        boolean replays = seed.isPresent() || test.seed().length > 0;
        LongStream seeds = replays ? named : LongStream.range(first, first + count);
        return new ClusterTestPlan(seeds.boxed().toList(), events, requested.isPresent(), replays, test.failuresMax());
    }

    private static Optional<Long> number(
            String name, Function<String, Optional<String>> properties, List<String> problems) {
        return properties.apply(name).map(text -> {
            try {
                return Long.valueOf(text);
            } catch (NumberFormatException e) {
                problems.add(name + " must be a number, not '" + text + "'");
                return 1L;
            }
        });
    }

    private static void mustBePositive(String name, long number, List<String> problems) {
        if (number < 1) {
            problems.add(name + " must be at least 1, not " + number);
        }
    }

    /** {@return instructions for replaying a seed} */
    String replay(Class<?> type, String method, long seed) {
        String name = type.getName().substring(type.getPackageName().length()).replaceFirst("^\\.", "");
        return "-Dtest='" + name + "#" + method + "' -D" + SEED + "=" + seed
                + (eventsFromProperty ? " -D" + EVENTS + "=" + events : "") + ", or @ClusterTest(seed = " + seed
                + (eventsFromProperty ? ", events = " + events : "") + ")";
    }
}
