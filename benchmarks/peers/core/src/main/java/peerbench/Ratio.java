package peerbench;

import static peerbench.MarkdownTable.format;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * The ratio of two systems' results, with its 95 % confidence interval. The results come in pairs that were measured
 * right after each other, so a change of the machine's speed affects both. The bounds are NaN if there are too few
 * pairs.
 */
record Ratio(double value, double low, double high) {
    /** From this number of pairs on, a mean is taken to be normally distributed. */
    private static final int MEAN_PAIRS_MIN = 30;

    /** The 97.5 % quantile of Student's distribution for that number of pairs. It is lower for more pairs. */
    private static final double STUDENT = 2.05;

    /** Divides the means, so that pauses count. This suits rates and costs. The interval uses the delta method. */
    static Ratio ofMeans(double[] own, double[] other) {
        int pairs = own.length;
        double divisor = Arrays.stream(other).sum();
        double value = Arrays.stream(own).sum() / divisor;
        double squares = IntStream.range(0, pairs)
                .mapToDouble(pair -> Math.pow(own[pair] - value * other[pair], 2))
                .sum();
        double error = pairs < MEAN_PAIRS_MIN ? Double.NaN : Math.sqrt(squares * pairs / (pairs - 1)) / divisor;
        return new Ratio(value, value - STUDENT * error, value + STUDENT * error);
    }

    /**
     * Takes the median of the pairs' ratios, so that a stall does not count. This suits times. The interval is that of
     * the sign test, which needs six pairs.
     */
    static Ratio median(double[] own, double[] other) {
        int pairs = own.length;
        double[] ratios = IntStream.range(0, pairs)
                .mapToDouble(pair -> own[pair] / other[pair])
                .sorted()
                .toArray();
        int rank = -1; // The true median is below the ratio at this index with a probability of at most 2.5 %.
        double logTerm = pairs * Math.log(0.5);
        for (double tail = Math.exp(logTerm); tail <= 0.025; tail += Math.exp(logTerm)) {
            rank++;
            logTerm += Math.log((pairs - rank) / (rank + 1.0));
        }
        double value = Rounds.median(ratios);
        return rank < 0
                ? new Ratio(value, Double.NaN, Double.NaN)
                : new Ratio(value, ratios[rank], ratios[pairs - 1 - rank]);
    }

    /**
     * Returns whether the whole interval is further from 1 than any part of a control's interval. A control compares
     * two clusters of one version, and either of them could have been the faster one.
     */
    boolean isBeyond(Ratio control) {
        double noise = Math.max(control.high, 1 / control.low);
        return low > noise || high < 1 / noise;
    }

    @Override
    public String toString() {
        return format("**%.2f**", value) + (Double.isNaN(low) ? "" : format(" (%.2f–%.2f)", low, high));
    }
}
