package peerbench;

import java.util.LinkedHashMap;
import java.util.Map;

/** A kind of measurement, chosen by {@code --what}. */
abstract class Measurement {
    final Settings settings;
    private final Results results;

    Measurement(Settings settings, Results results) {
        this.settings = settings;
        this.results = results;
    }

    /** Starts a cluster, measures it, records the results and cleans up. */
    abstract void measure(Variant variant, int round) throws Exception;

    /** Called after the last round. */
    void finish() throws Exception {}

    /** Returns the length of one period of warm-up. */
    double warmUpSeconds() {
        return settings.number("warmup", 10);
    }

    double warmLimitSeconds() {
        return settings.number(Warmth.LIMIT, Warmth.LIMIT_SECONDS);
    }

    static Map<String, String> row(Cluster cluster, String step, int round) throws Exception {
        Map<String, String> row = new LinkedHashMap<>();
        row.put("variant", cluster.variant.text());
        row.put("version", cluster.version().replace(' ', '_'));
        row.put("payload", Integer.toString(cluster.env.payload()));
        row.put("step", step);
        row.put("round", Integer.toString(round));
        return row;
    }

    void record(Map<String, String> row) throws Exception {
        results.record(row, settings.results);
    }
}
