package peerbench;

import static peerbench.MarkdownTable.format;

import java.util.List;
import java.util.Map;

/** The table of the features that {@code benchmarks/features} times. */
final class FeatureTable {
    private record Feature(String key, String title, String reference) {}

    private static final String COPY = "a socket copy with fsync";
    private static final List<Feature> FEATURES = List.of(
            new Feature("backup", "`paxos backup`", COPY),
            new Feature("backup-tls", "the same with TLS and keys", COPY),
            new Feature("verify", "`paxos verify` of an encrypted backup", "a plain one"),
            new Feature("restore", "`paxos restore` of it", "a plain one"),
            new Feature("recover", "`paxos recover`", COPY),
            new Feature("member", "a new member, until its first read", COPY),
            new Feature("member-tls", "the same with TLS and keys", COPY),
            new Feature("move", "a placed group's directory moves to another host", COPY),
            new Feature("failover", "a failover, until 99 % of 300 TLS clients have a result", "etcd"),
            new Feature("status", "`paxos status`", "`paxos --version`"),
            new Feature("status-tls", "the same with a secret", "`paxos --version`"),
            new Feature("checkpoint", "a RocksDB checkpoint after one write", "RocksDB's own"),
            new Feature("read", "JDBC, remote: a read by key", "PostgreSQL"),
            new Feature("insert", "a transaction of 100 inserts, without a batch", "PostgreSQL"),
            new Feature("commit", "an insert that commits", "PostgreSQL"),
            new Feature("scan", "100,000 rows, 100 at a time", "PostgreSQL"),
            new Feature("read-embedded", "JDBC, embedded: a read by key", "sqlite-jdbc"),
            new Feature("read-three", "the same on the leader of three", "sqlite-jdbc"),
            new Feature("import", "SQL import of 500,000 rows", "a copy with sqlite-jdbc"),
            new Feature("export", "SQL export of them", "a copy with sqlite-jdbc"),
            new Feature("ranges-scan", "ranges: a scan of 100,000 keys", "etcd"),
            new Feature("ranges-backup", "a backup of them", "etcd"),
            new Feature("ranges-get", "ranges: a read by key", "etcd"),
            new Feature("ranges-put", "a transaction of 100 writes", "etcd"),
            new Feature("json", "10,000 commands with the JSON codec", "a binary codec"),
            new Feature("json-set", "encoding a set of 1,000", "Jackson"),
            new Feature("json-records", "a set of 1,000 records", "Jackson"),
            new Feature("json-map", "a map of 1,000", "Jackson"));

    private FeatureTable() {}

    /** Returns the table of those features that have results. */
    static List<String> lines(List<Map<String, String>> rows) {
        MarkdownTable table = new MarkdownTable("feature", "time", "reference", "its time", "ratio");
        for (Feature feature : FEATURES) {
            Rounds rounds = new Rounds(rows).where("feature", feature.key());
            if (!rounds.rows().isEmpty()) {
                table.add(
                        feature.title(),
                        time(rounds.median("ownus")),
                        feature.reference(),
                        time(rounds.median("referenceus")),
                        Ratio.median(figures(rounds, "ownus"), figures(rounds, "referenceus")));
            }
        }
        return table.lines();
    }

    private static double[] figures(Rounds rounds, String key) {
        return rounds.rows().stream().mapToDouble(Rounds.key(key)).toArray();
    }

    private static String time(double micros) {
        return micros < 1e3
                ? format("%.1f µs", micros)
                : micros < 1e5 ? format("%.1f ms", micros / 1e3) : format("%.2f s", micros / 1e6);
    }
}
