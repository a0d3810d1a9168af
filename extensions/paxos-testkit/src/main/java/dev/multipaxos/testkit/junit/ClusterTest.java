package dev.multipaxos.testkit.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Marks a test that simulates a cluster once for each of many seeds.
 *
 * <pre>{@code
 * @ClusterTest(seeds = 50)
 * void the_ledger_is_the_same_everywhere(ClusterSimulation cluster) {
 *     cluster.run(new LedgerWorkload());
 * }
 * }</pre>
 *
 * <p>Each seed is a separate test in the report, so you can see which seeds fail and rerun a single seed from an IDE. A
 * failure message is one line that contains the seed, the violation, and instructions for replaying the run. After
 * {@link #failuresMax} seeds have failed, the rest are skipped, because a bug that appears with one seed usually
 * appears with most seeds.
 *
 * <p>The following properties override the annotation. They are JUnit configuration parameters, so by default you can
 * set them as system properties, or in {@code junit-platform.properties}:
 *
 * <table> <caption>Properties</caption> <tr><td>{@code multipaxos.simulation.seed}<td>the only seed to run. The test
 * prints the seed's scenario. If the run fails, the test also prints the last events. <tr><td>{@code
 * multipaxos.simulation.seeds}<td>the number of consecutive seeds <tr><td>{@code multipaxos.simulation.first}<td>the
 * first seed, or {@code fresh} to choose the first seed at random <tr><td>{@code multipaxos.simulation.events}<td>the
 * number of events per seed </table>
 *
 * <p>After a change to this library, the workload or the numeric settings, the same seed produces a different run. A
 * seed that once exposed a bug therefore cannot serve as a regression test. Instead, write a test that reproduces the
 * scenario that the failure message describes.
 */
@Documented
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
@Retention(RetentionPolicy.RUNTIME)
@TestTemplate
@ExtendWith(ClusterTestExtension.class)
public @interface ClusterTest {

    /** {@return the number of seeds; a run of 5,000 events takes a few hundredths of a second} */
    int seeds() default 50;

    /** {@return the first seed; the others follow consecutively} */
    long first() default 1;

    /**
     * {@return the number of events in each run while faults are enabled; after these events, the faults are
     * repaired and the cluster must make progress} With {@link ClusterSimulation#groups}, it is the number of simulated
     * milliseconds.
     */
    long events() default 5_000;

    /**
     * {@return the only seeds to run, with the same detailed output as for the property {@code
     * multipaxos.simulation.seed}; if the array is empty (the default), {@link #first} and {@link #seeds} select the
     * seeds}
     */
    long[] seed() default {};

    /** {@return the number of failures after which the remaining seeds are skipped} */
    int failuresMax() default 3;
}
