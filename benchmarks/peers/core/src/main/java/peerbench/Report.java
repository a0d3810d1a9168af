package peerbench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Writes the results of {@code publish.sh} into the documentation. On a page, each table stands between the comments
 * {@code <!-- NAME -->} and {@code <!-- end -->}.
 */
final class Report {
    private Report() {}

    /** Updates the pages of a checkout. */
    static void write(Path checkout) throws IOException {
        Published published = new Published(checkout.resolve("benchmarks/published"));
        LogTables log = new LogTables(published);
        LayerTables layers = new LayerTables(published);
        StartTables starts = new StartTables(published);
        Path performance = checkout.resolve("docs/performance.md");
        update(checkout.resolve("README.md"), Map.of("summary", SummaryTable.lines(published)));
        update(performance, Map.of("versions", versions(published)));
        update(performance, Map.of("minute", starts.minute(), "start", starts.start(), "failures", starts.failures()));
        update(
                performance,
                Map.of(
                        "run", published.lines("run"),
                        "features", FeatureTable.lines(features(published)),
                        "ratios", log.ratios(),
                        "writes", log.writes(),
                        "links", LinksTable.lines(published.rows("links")),
                        "fleet", FleetTable.lines(published.rows("fleet")),
                        "idle", log.idle()));
        update(checkout.resolve("benchmarks/README.md"), Map.of("wakeups", published.lines("idle")));
        update(checkout.resolve("benchmarks/peers/README.md"), Map.of("profile", log.profile()));
        update(checkout.resolve("benchmarks/groups/README.md"), Map.of("busy", layers.busy(), "idle", layers.idle()));
        update(checkout.resolve("benchmarks/sql/README.md"), Map.of("transfers", layers.sql()));
        update(checkout.resolve("benchmarks/ranges/README.md"), Map.of("transfers", layers.ranges()));
    }

    /** Returns the results of the features, and those of the failover with TLS clients in the same form. */
    private static List<Map<String, String>> features(Published published) throws IOException {
        List<Map<String, String>> rows = new ArrayList<>(published.rows("features"));
        Rounds own = published.rounds("returning", LogTables.REMOTE, Fleet.CLIENTS);
        Rounds peer = published.rounds("returning", "etcd", Fleet.CLIENTS);
        for (Rounds round : Rounds.group(own.rows(), "round")) {
            Map<String, String> row = new HashMap<>(Map.of("feature", "failover"));
            Results.put(row, "ownus", 1e3 * round.median("recoveredms"));
            Results.put(
                    row,
                    "referenceus",
                    1e3 * peer.where("round", round.text("round")).median("recoveredms"));
            rows.add(row);
        }
        return rows;
    }

    private static List<String> versions(Published published) throws IOException {
        Map<String, String> versions = new TreeMap<>();
        for (String part : List.of("remote", "embedded", "failures")) {
            published.rows(part).stream()
                    .filter(row -> row.containsKey("version"))
                    .forEach(row ->
                            versions.put(Variant.parse(row.get("variant")).peer(), row.get("version")));
        }
        versions.keySet().removeAll(List.of("paxos", "ideal"));
        return List.of(
                "The other systems had these versions:",
                versions.entrySet().stream()
                        .map(peer -> "`" + peer.getKey() + "` " + peer.getValue())
                        .collect(Collectors.joining(", ", "", ".")));
    }

    private static void update(Path page, Map<String, List<String>> tables) throws IOException {
        String text = Files.readString(page);
        for (Map.Entry<String, List<String>> table : tables.entrySet()) {
            String begin = "<!-- " + table.getKey() + " -->\n";
            int from = text.indexOf(begin);
            int to = from < 0 ? -1 : text.indexOf("<!-- end -->", from);
            if (to < 0) {
                throw new IOException(page + " lacks the comments around the table " + table.getKey());
            }
            text = text.substring(0, from) + begin + String.join("\n", table.getValue()) + "\n" + text.substring(to);
        }
        Files.writeString(page, text);
    }
}
