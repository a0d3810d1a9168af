package peerbench;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Measures the features that the command line names, or all of them, and prints their table. */
final class FeatureRunner {
    private interface Feature {
        void measure(Pairs pairs) throws Exception;
    }

    private FeatureRunner() {}

    static void main(String[] words) throws Exception {
        Options options =
                new Options(List.of(words), Map.of("rounds", "3", "mib", "512", "results", "target/results.txt"));
        Map<String, Feature> features = new LinkedHashMap<>();
        features.put("bulk", pairs -> new BulkTimes(pairs, false).measure());
        features.put("bulk-tls", pairs -> new BulkTimes(pairs, true).measure());
        features.put("jdbc", JdbcTimes::measure);
        features.put("import", ImportTimes::measure);
        features.put("ranges", pairs -> RangesTimes.measure(pairs, false));
        features.put("ranges-calls", pairs -> RangesTimes.measure(pairs, true));
        features.put("move", PlacementTimes::measure);
        features.put("json", JsonTimes::measure);
        features.put("checkpoint", CheckpointTimes::measure);
        Options.require(features.keySet().containsAll(options.systems), "the features are " + features.keySet());
        Results results = new Results();
        Path folder = Path.of(System.getProperty("java.io.tmpdir"), "peerbench-features");
        try {
            for (String name : options.systems.isEmpty() ? features.keySet() : options.systems) {
                Server.prepare(folder);
                features.get(name).measure(new Pairs(options, results, folder));
            }
        } finally {
            Cluster.delete(folder);
        }
        FeatureTable.lines(results.rows).forEach(System.out::println);
    }
}
