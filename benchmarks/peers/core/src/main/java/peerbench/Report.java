package peerbench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Writes the results of {@code publish.sh} into the documentation. On a page, each table stands between the comments
 * {@code <!-- NAME -->} and {@code <!-- end -->}.
 */
final class Report {
    private static final List<String> PARTS_WITH_PEERS =
            List.of("remote", "embedded", "start", "minute", "failures", "ranges", "links", "fleet");

    private Report() {}

    /** Updates the pages of a checkout, and prints the comparison with the previous release. */
    static void write(Path checkout) throws IOException {
        Published published = new Published(checkout.resolve("benchmarks/published"));
        LogTables log = new LogTables(published);
        LayerTables layers = new LayerTables(published);
        StartTables starts = new StartTables(published);
        Path performance = checkout.resolve("docs/performance.md");
        update(checkout.resolve("README.md"), Map.of("summary", SummaryTable.lines(published)));
        update(performance, Map.of("versions", versions(published), "clients", log.manyClients()));
        update(performance, Map.of("minute", starts.minute(), "start", starts.start(), "failures", starts.failures()));
        update(
                performance,
                Map.of(
                        "run", published.lines("run"),
                        "warmup", log.warmUp(),
                        "ratios", log.ratios(),
                        "writes", log.writes(),
                        "links", LinksTable.lines(published.rows("links")),
                        "fleet", FleetTable.lines(published.rows("fleet")),
                        "idle", log.idle(),
                        "wakeups", published.lines("idle"),
                        "profile", log.profile()));
        update(checkout.resolve("benchmarks/groups/README.md"), Map.of("busy", layers.busy(), "idle", layers.idle()));
        update(checkout.resolve("benchmarks/sql/README.md"), Map.of("transfers", layers.sql()));
        update(checkout.resolve("benchmarks/ranges/README.md"), Map.of("transfers", layers.ranges()));
        ControlTable.of(published.rows("remote").stream()
                        .filter(row -> row.get("variant").startsWith(LogTables.REMOTE))
                        .toList())
                .print(System.out);
    }

    /** Lists the versions of the other systems. If the parts were measured with different ones, it names the parts. */
    static List<String> versions(Published published) throws IOException {
        Map<String, Map<String, Set<String>>> partsByPeerAndVersion = new TreeMap<>();
        for (String part : PARTS_WITH_PEERS) {
            for (Map<String, String> row : published.rows(part)) {
                if (row.containsKey("version")) {
                    partsByPeerAndVersion
                            .computeIfAbsent(Variant.parse(row.get("variant")).peer(), _ -> new TreeMap<>())
                            .computeIfAbsent(row.get("version"), _ -> new LinkedHashSet<>())
                            .add(part);
                }
            }
        }
        partsByPeerAndVersion.keySet().removeIf(peer -> peer.startsWith("paxos") || peer.equals("ideal"));
        List<String> lines = new ArrayList<>(List.of("The other systems had these versions:", ""));
        partsByPeerAndVersion.forEach((peer, versions) -> lines.add("- `" + peer + "` " + describe(versions)));
        lines.add("");
        return lines;
    }

    private static String describe(Map<String, Set<String>> partsByVersion) {
        if (partsByVersion.size() == 1) {
            return partsByVersion.keySet().iterator().next();
        }
        return partsByVersion.entrySet().stream()
                .map(version -> version.getKey() + " in `" + String.join("`, `", version.getValue()) + "`")
                .collect(Collectors.joining("; "));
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
