package peerbench;

import static peerbench.MarkdownTable.format;
import static peerbench.Rounds.key;
import static peerbench.Rounds.quantile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import peerbench.Rounds.Figure;
import peerbench.ThreadTimes.Job;

/**
 * Regenerates the tables and the chart of {@code docs/performance.md} from the results of {@code run.sh publish}. On
 * the page, each table stands between the comments {@code <!-- NAME -->} and {@code <!-- end -->}.
 */
final class Report {
    private static final String REMOTE = "paxos";
    private static final String EMBEDDED = "paxos@embedded";
    private static final String WITH_CDS = "paxos:cds=true@embedded";
    private static final String ROCKSDB = "paxos:store=rocksdb";
    private static final Figure RATE = key("ops");
    private static final Figure P50 = key("p50us");
    private static final Figure JIT = key(Job.JIT.key());

    private final Path directory;

    Report(Path directory) {
        this.directory = directory;
    }

    private static double cpuPerWrite(Map<String, String> row) {
        return key("cpuusop").applyAsDouble(row) - JIT.applyAsDouble(row);
    }

    private static double diskPerWrite(Map<String, String> row) {
        return key("mbps").applyAsDouble(row) * 1e6 / RATE.applyAsDouble(row);
    }

    void write(Path page) throws IOException {
        String text = Files.readString(page);
        text = replace(text, "run", Files.readAllLines(directory.resolve("run.txt")));
        text = replace(text, "ratios", ratios());
        text = replace(text, "writes", writes());
        text = replace(text, "failures", failures());
        text = replace(text, "retained", retained());
        text = replace(text, "profile", profile());
        if (Files.exists(directory.resolve("links.txt"))) {
            text = replace(text, "links", separateRun("links", LinksTable::lines));
        }
        if (Files.exists(directory.resolve("fleet.txt"))) {
            text = replace(text, "fleet", separateRun("fleet", FleetTable::lines));
        }
        Files.writeString(page, text);

        Results results = new Results();
        results.read(directory.resolve("remote.txt"));
        results.read(directory.resolve("embedded.txt"));
        Files.writeString(page.resolveSibling("images/performance.svg"), Plots.throughput(results.rows, "w512"));
    }

    private static String replace(String text, String name, List<String> lines) throws IOException {
        String begin = "<!-- " + name + " -->\n";
        int from = text.indexOf(begin);
        int to = from < 0 ? -1 : text.indexOf("<!-- end -->", from);
        if (to < 0) {
            throw new IOException("the page lacks the comments around the table " + name);
        }
        return text.substring(0, from) + begin + String.join("\n", lines) + "\n" + text.substring(to);
    }

    private Rounds rounds(String part, String variant, String step) throws IOException {
        return Rounds.read(directory.resolve(part + ".txt"), variant, step);
    }

    private List<String> ratios() throws IOException {
        MarkdownTable table = new MarkdownTable("measurement", "compared with", "ratio (quartiles)");
        String ideal = "ideal@embedded";
        String jgroups = "jgroups@embedded";
        String jgroupsCds = "jgroups:cds=true@embedded";
        compare(table, "writes/s, remote", "remote", "w512", RATE, "ideal");
        compare(table, "", "remote", "w512", RATE, "jraft");
        compare(table, "", "remote", "w512", RATE, "etcd");
        compare(table, "writes/s, embedded", "embedded", "w512", RATE, ideal);
        compare(table, "", "embedded", "w512", RATE, jgroups);
        compare(table, "CPU per write, remote", "remote", "w512", Report::cpuPerWrite, "ideal");
        compare(table, "CPU per write, embedded", "embedded", "w512", Report::cpuPerWrite, ideal);
        compare(table, "p50 of one write at a time, remote", "remote", "w1", P50, "ideal");
        compare(table, "p50 of one write at a time, embedded", "embedded", "w1", P50, ideal);
        compare(table, "", "embedded", "w1", P50, jgroups);
        compare(table, "linearizable reads/s, embedded", "embedded", "r64", RATE, ideal);
        compare(table, "", "embedded", "r64", RATE, jgroups);
        compare(table, "lease reads/s, embedded", "leases", "r64", RATE, "paxos:lease=true@embedded", jgroups);
        compare(table, "new cluster: writes/s, remote", "new", "w512", RATE, "ideal");
        compare(table, "", "new", "w512", RATE, "aeron:sync=1");
        compare(table, "new cluster: writes/s, embedded", "new", "w512", RATE, ideal);
        compare(table, "new cluster: disk bytes per write, remote", "new", "w512", Report::diskPerWrite, "ideal");
        compare(table, "new cluster: disk bytes per write, embedded", "new", "w512", Report::diskPerWrite, ideal);
        compare(table, "RocksDB: writes/s", "rocksdb", "w512", RATE, ROCKSDB, "jraft:store=rocksdb");
        compare(table, "RocksDB: p99.9", "rocksdb", "w512", key("p999us"), ROCKSDB, "jraft:store=rocksdb");
        compare(table, "start: CPU until the first write", "cold", "cold", key("firstcpu"), jgroups);
        compare(table, "the same, with class archives", "cold", "cold", key("firstcpu"), WITH_CDS, jgroupsCds);
        compare(table, "start: writes in the first 10 s", "cold", "cold", key("first"), jgroups);
        compare(table, "the same, with class archives", "cold", "cold", key("first"), WITH_CDS, jgroupsCds);
        compare(table, "start: writes/s from 13 s to 17 s", "cold", "cold", key("early"), jgroups);
        return table.lines();
    }

    /** Adds a ratio for this library with its default settings, in the other system's topology. */
    private void compare(MarkdownTable table, String title, String part, String step, Figure figure, String other)
            throws IOException {
        compare(table, title, part, step, figure, other.endsWith("@embedded") ? EMBEDDED : REMOTE, other);
    }

    private void compare(
            MarkdownTable table, String title, String part, String step, Figure figure, String own, String other)
            throws IOException {
        double[] ratios = rounds(part, own, step).ratiosTo(rounds(part, other, step), figure);
        String ratio = format("**%.2f**", quantile(ratios, 0.5));
        if (ratios.length > 1) {
            ratio += format(" (%.2f–%.2f)", quantile(ratios, 0.25), quantile(ratios, 0.75));
        }
        table.add(title, "`" + other.split("[:@]", -1)[0] + "`", ratio);
    }

    private List<String> writes() throws IOException {
        MarkdownTable table = new MarkdownTable(
                "system", "writes/s", "p50 / p99 ms", "CPU µs", "JIT µs", "allocated B", "disk B", "one at a time, ms");
        for (String variant :
                List.of(REMOTE, "ideal", "jraft", "etcd", EMBEDDED, "ideal@embedded", "jgroups@embedded")) {
            String part = variant.endsWith("@embedded") ? "embedded" : "remote";
            Rounds busy = rounds(part, variant, "w512");
            table.add(
                    "`" + variant + "`",
                    whole(busy.median(RATE)),
                    latency(busy),
                    format("%.1f", busy.median(Report::cpuPerWrite)),
                    format("%.1f", busy.median(JIT)),
                    whole(busy.median("allocbop")),
                    whole(busy.median(Report::diskPerWrite)),
                    latency(rounds(part, variant, "w1")));
        }
        return table.lines();
    }

    private List<String> failures() throws IOException {
        MarkdownTable table = new MarkdownTable("time", "system", "ms, median (range)");
        String failover = "longest pause in writes after `kill -9` of the leader";
        table.add(failover, "`paxos`", millis(REMOTE, "failover", "gapms"));
        table.add("", "`etcd`", millis("etcd:connect=any", "failover", "gapms"));
        String bootstrap = "from starting a new cluster to its first write";
        table.add(bootstrap, "`paxos`", millis(REMOTE, "recovery", "freshms"));
        table.add("", "with a class archive", millis("paxos:cds=true", "recovery", "freshms"));
        String restart = "from restarting all members to the first write";
        table.add(restart, "`paxos`", millis(REMOTE, "recovery", "ms"));
        table.add("", "with a class archive", millis("paxos:cds=true", "recovery", "ms"));
        String catchUp = "from restarting a follower until it has caught up";
        table.add(catchUp, "`paxos`", millis(EMBEDDED, "catchup", "ms"));
        return table.lines();
    }

    private List<String> separateRun(String name, Function<List<Map<String, String>>, List<String>> table)
            throws IOException {
        Results results = new Results();
        results.read(directory.resolve(name + ".txt"));
        List<String> lines = new ArrayList<>(Files.readAllLines(directory.resolve(name + "-run.txt")));
        lines.add("");
        lines.addAll(table.apply(results.rows));
        return lines;
    }

    private List<String> retained() throws IOException {
        Rounds restart = rounds("failures", "paxos:replicas=1", "recovery");
        return List.of(
                format(
                        "A single member with %,.0f MiB of files read %,.0f MiB of them for its restart.",
                        restart.median("databytes") / (1 << 20), restart.median("readbytes") / (1 << 20)),
                format(
                        "It acknowledged the first write after %.1f s, compared with %.1f s when it was empty.",
                        restart.median("ms") / 1e3, restart.median("freshms") / 1e3));
    }

    private String millis(String variant, String step, String name) throws IOException {
        double[] times = rounds("failures", variant, step).sorted(key(name));
        return format("%,.0f (%,.0f–%,.0f)", quantile(times, 0.5), times[0], times[times.length - 1]);
    }

    private List<String> profile() throws IOException {
        MarkdownTable table =
                new MarkdownTable("load", "system", "I/O", "journal", "preallocation", "apply", "JIT", "GC", "kernel");
        for (String[] load : new String[][] {
            {"writes, remote", "remote", "w512", ""},
            {"writes, embedded", "embedded", "w512", "@embedded"},
            {"one write at a time, remote", "remote", "w1", ""},
            {"reads, embedded", "embedded", "r64", "@embedded"}
        }) {
            for (String system : List.of("paxos", "ideal")) {
                Rounds rounds = rounds(load[1], system + load[3], load[2]);
                String title = system.equals("paxos") ? load[0] : "";
                List<String> cells = new ArrayList<>(List.of(title, "`" + system + "`"));
                for (Job job : List.of(Job.IO, Job.JOURNAL, Job.PREALLOCATION, Job.APPLY, Job.JIT, Job.GC)) {
                    cells.add(format("%.1f", rounds.median(job.key())));
                }
                cells.add(format("%.1f", rounds.median(ThreadTimes.KERNEL)));
                table.add(cells.toArray());
            }
        }
        return table.lines();
    }

    private static String latency(Rounds rounds) {
        return format("%.2f / %.1f", rounds.median(P50) / 1e3, rounds.median("p99us") / 1e3);
    }

    private static String whole(double value) {
        return Double.isNaN(value) ? MarkdownTable.MISSING : format("%,.0f", value);
    }
}
