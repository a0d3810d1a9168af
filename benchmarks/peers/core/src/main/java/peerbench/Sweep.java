package peerbench;

import java.util.Arrays;
import java.util.Map;

/**
 * The {@code sweep} measurement. It measures writes for each combination of command size and number of outstanding
 * requests. {@link Surface} prints the results.
 */
final class Sweep extends Measurement {
    /** Stands for the maximum number of outstanding requests that the system accepts. */
    static final String LIMIT = "limit";

    Sweep(Settings settings, Results results) {
        super(settings, results);
    }

    @Override
    void measure(Variant variant, int round) throws Exception {
        int[] payloads = Arrays.stream(settings.text("payloads", "16,128,1024,16384,102400,1048576")
                        .split(","))
                .mapToInt(Integer::parseInt)
                .toArray();
        int largest = Arrays.stream(payloads).max().orElseThrow();
        for (int next = 0; next < payloads.length; ) {
            try (Cluster cluster = settings.cluster(variant, largest)) {
                cluster.start(60);
                warmUp(cluster, payloads[next]);
                boolean well = true;
                while (well
                        // If the measurement of one size fails, the next size gets a new cluster.
                        && next < payloads.length) {
                    well = isMeasured(cluster, payloads[next++], round);
                }
            }
        }
    }

    private void warmUp(Cluster cluster, int payload) throws Exception {
        double warm = warmUpSeconds(cluster);
        cluster.loader.ask("load w" + Math.min(512, openMax(cluster, payload)) + " 0 " + warm + " -", warm + 60);
    }

    private boolean isMeasured(Cluster cluster, int payload, int round) throws InterruptedException {
        for (String open : settings.text("open", "1,16,64,512," + LIMIT).split(",", 0)) {
            try {
                cell(cluster, payload, open, round);
            } catch (InterruptedException e) {
                throw e;
            } catch (Exception e) {
                System.out.println("FAILED " + cluster.variant.text() + " " + payload + " B, " + open + " open: " + e);
                return false;
            }
        }
        return true;
    }

    private void cell(Cluster cluster, int payload, String open, int round) throws Exception {
        if (cluster.variant.localLoad()) {
            cluster.connect(60); // The leader may have changed.
        }
        int most = openMax(cluster, payload);
        int outstanding = open.equals(LIMIT) ? most : Integer.parseInt(open);
        if (outstanding > most) {
            return; // With more outstanding requests than the system accepts, the run would measure only rejections.
        }
        double settle = settings.number("settle", 1);
        double measure = settings.number("measure", 3);
        long term = cluster.term();
        Map<String, String> row = row(cluster, "sweep", round);
        row.put("payload", Integer.toString(payload));
        row.put("open", open);
        row.put("outstanding", Integer.toString(outstanding));
        row.putAll(cluster.loader.ask(
                "load w" + outstanding + " " + settle + " " + measure + " -", settle + measure + 60));
        row.put("elections", Long.toString(term < 0 ? -1 : cluster.term() - term));
        record(row);
    }

    /** Switches the load to commands of this size, and returns how many of them may be outstanding. */
    private static int openMax(Cluster cluster, int payload) throws Exception {
        return Integer.parseInt(cluster.loader.ask("payload " + payload, 10).get("openmax"));
    }
}
