package peerbench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RatioTest {
    private static final int TRIALS = 2_000;

    /** Simulates a system that is 1.2 times as fast as another, on a machine whose speed changes from pair to pair. */
    private static double coverage(BiFunction<double[], double[], Ratio> divide) {
        Random random = new Random(1);
        int covered = 0;
        for (int trial = 0; trial < TRIALS; trial++) {
            double[] machine = random.doubles(100, 0.5, 1.5).toArray();
            Ratio ratio = divide.apply(measure(machine, 1.2, random), measure(machine, 1, random));
            assertTrue(ratio.high() - ratio.low() < 0.25, "the changes of the machine have widened " + ratio);
            covered += ratio.low() <= 1.2 && 1.2 <= ratio.high() ? 1 : 0;
        }
        return (double) covered / TRIALS;
    }

    private static double[] measure(double[] machine, double speed, Random random) {
        return Arrays.stream(machine)
                .map(now -> now * speed * Math.exp(0.15 * random.nextGaussian()))
                .toArray();
    }

    @Test
    void each_interval_holds_the_true_ratio_in_about_95_percent_of_the_trials() {
        assertEquals(0.96, coverage(Ratio::ofMeans), 0.015);
        assertEquals(0.96, coverage(Ratio::median), 0.015);
    }

    private static Ratio medianOfOneTo(int pairs) {
        double[] ones = new double[pairs];
        Arrays.fill(ones, 1);
        return Ratio.median(IntStream.rangeClosed(1, pairs).asDoubleStream().toArray(), ones);
    }

    @Test
    void the_median_has_the_interval_of_the_sign_test_from_six_pairs_on() {
        assertEquals("**3.00**", medianOfOneTo(5).toString());
        assertEquals("**3.50** (1.00–6.00)", medianOfOneTo(6).toString());
        assertEquals(new Ratio(50.5, 40, 61), medianOfOneTo(100));
    }

    @Test
    void a_pause_lowers_the_ratio_of_rates_and_not_that_of_times() {
        double[] steady = {10, 10, 10, 10};
        assertEquals(0.75, Ratio.ofMeans(new double[] {10, 0, 10, 10}, steady).value());
        assertEquals(1, Ratio.median(new double[] {10, 900, 10, 10}, steady).value());
    }

    @Test
    void a_difference_counts_only_beyond_that_of_the_control_in_either_direction() {
        Ratio control = new Ratio(0.93, 0.9, 0.96);
        assertFalse(new Ratio(1.12, 1.09, 1.15).isBeyond(control));
        assertFalse(new Ratio(0.88, 0.85, 0.91).isBeyond(control));
        assertTrue(new Ratio(1.15, 1.12, 1.18).isBeyond(control));
        assertTrue(new Ratio(0.86, 0.83, 0.89).isBeyond(control));
        assertFalse(new Ratio(2, Double.NaN, Double.NaN).isBeyond(control));
    }
}
