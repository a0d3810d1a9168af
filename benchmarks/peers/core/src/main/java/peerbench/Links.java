package peerbench;

import static peerbench.LinkLoad.number;
import static peerbench.Results.put;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The {@code links} measurement. It runs the {@link LinkScenarios} of a variant one after another on one cluster, and
 * changes the links between them. A scenario that fails is recorded as failed, and the next one gets a new cluster.
 */
final class Links extends Measurement {
    static final String TCP = "tcp";

    /**
     * The scenarios in their order. The round trip only falls, because TCP keeps the lowest round trip that it has seen
     * on a connection and would use too small a window after a rise.
     */
    private static final List<String> SCENARIOS = List.of(
            "share300",
            "latency300",
            "share150",
            "latency150",
            "burst150",
            "share80",
            "latency80",
            "catchup",
            "large",
            "latency30",
            "follower",
            "balancer",
            "overload2",
            "overload10",
            "slow",
            "hungapply",
            "hungdisk",
            "hungconnection",
            "hunglinks",
            "far");

    private final double megabits;

    Links(Settings settings, Results results) {
        super(settings, results);
        this.megabits = settings.number("megabits", 100);
    }

    /** Returns the selected scenarios. A variant with options runs only the scenarios at 80 ms by default. */
    private List<String> selected(Variant variant) {
        List<String> parts = Arrays.asList(settings.text("parts", "").split(",", -1));
        for (String part : parts) {
            if (SCENARIOS.stream().noneMatch(name -> selects(part, name))) {
                throw new IllegalArgumentException("--parts=" + part + " selects none of " + SCENARIOS);
            }
        }
        return SCENARIOS.stream()
                .filter(name -> parts.stream().anyMatch(part -> selects(part, name)))
                .filter(name -> variant.options().isEmpty() || settings.has("parts") || name.endsWith("80"))
                .toList();
    }

    /** Returns whether a value of {@code --parts} is a scenario's name or, if it is no such name, the start of it. */
    private static boolean selects(String part, String name) {
        return SCENARIOS.contains(part) ? name.equals(part) : name.startsWith(part);
    }

    @Override
    void measure(Variant variant, int round) throws Exception {
        List<String> remaining = new ArrayList<>(selected(variant));
        if (variant.peer().equals(TCP)) {
            if (remaining.stream().anyMatch(name -> name.startsWith("share"))) {
                measurePlainTcp(round);
            }
            return;
        }
        while (!remaining.isEmpty()) {
            try (Cluster cluster = settings.cluster(variant.with("links=true"), LinkScenarios.SMALL_BYTES)) {
                measureUntilFailure(cluster, remaining, round);
            }
        }
    }

    private void measureUntilFailure(Cluster cluster, List<String> remaining, int round) throws Exception {
        LinkScenarios scenarios = new LinkScenarios(cluster, megabits, settings.number("measure", 10));
        remaining.removeIf(name -> !scenarios.applies(name));
        if (remaining.isEmpty()) {
            return;
        }
        scenarios.start(remaining.get(0), warmUpSeconds(), warmLimitSeconds());
        while (!remaining.isEmpty()) {
            String name = remaining.remove(0);
            Map<String, String> row = row(cluster, name, round);
            row.remove("payload");
            long began = System.nanoTime();
            try {
                scenarios.run(name, row);
            } catch (IOException e) {
                row.put("failed", String.valueOf(e.getMessage()).replaceAll("\\s", "_"));
            }
            put(row, "tookseconds", LinkLoad.secondsSince(began));
            record(row);
            if (row.containsKey("failed")) {
                return;
            }
        }
    }

    /** Measures three round trips at once, each on the link between a different pair of nodes. */
    private void measurePlainTcp(int round) throws Exception {
        int[] rttMillis = {80, 150, 300};
        int count = rttMillis.length;
        List<Proc> ends = new ArrayList<>();
        try (Network network = new Network(settings.log(TCP))) {
            for (int node = 0; node < count; node++) {
                network.shape(node, (node + 1) % count, rttMillis[node], megabits);
                ends.add(network.start(node, PlainTcp.class));
            }
            for (int node = 0; node < count; node++) {
                ends.get((node + 1) % count).ask("send " + Network.host(node), 10);
            }
            Thread.sleep(5_000); // The slow start takes about 4 s at 300 ms.
            double[] before = received(ends);
            long began = System.nanoTime();
            Thread.sleep((long) (settings.number("measure", 10) * 1e3));
            double[] after = received(ends);
            double linkBytes = LinkLoad.secondsSince(began) * megabits * 1e6 / 8;
            for (int node = 0; node < count; node++) {
                Map<String, String> row = new LinkedHashMap<>();
                row.put("variant", TCP);
                row.put("step", "share" + rttMillis[node]);
                row.put("round", Integer.toString(round));
                put(row, "share", (after[node] - before[node]) / linkBytes);
                record(row);
            }
        } finally {
            for (Proc end : ends) {
                end.kill();
            }
        }
    }

    private static double[] received(List<Proc> ends) throws Exception {
        double[] bytes = new double[ends.size()];
        for (int node = 0; node < bytes.length; node++) {
            bytes[node] = number(ends.get(node).ask("received", 10), "bytes");
        }
        return bytes;
    }
}
