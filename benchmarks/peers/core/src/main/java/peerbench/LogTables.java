package peerbench;

import static peerbench.MarkdownTable.format;
import static peerbench.Rounds.key;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import peerbench.Rounds.Figure;
import peerbench.ThreadTimes.Job;

/** The published tables about one replicated log that is warm. */
final class LogTables {
    static final String REMOTE = "paxos";
    static final String EMBEDDED = "paxos@embedded";
    static final String JGROUPS = "jgroups@embedded";
    static final String JRAFT = "jraft@embedded";
    static final String FIRST_TIER = "paxos:tier=1@embedded";
    static final String MANY_CLIENTS = "w512c16";
    static final String LARGE = "w16k64";

    private static final String MICRORAFT = "microraft:store=sqlite@allinone";

    /** Polls while it is idle, which would disturb the others. It therefore runs after them, and not in turn. */
    private static final String AERON = "aeron:sync=1";

    private static final Figure RATE = key("ops");
    private static final Figure P50 = key("p50us");
    private static final Figure CPU = key("cpuusop");
    private static final String PLAINTEXT = "paxos:tls=false@embedded";
    private static final List<String> WITHOUT_TLS = List.of("ideal", "aeron", "microraft");
    private static final String IDEAL = "ideal@embedded";

    private final Published published;

    LogTables(Published published) {
        this.published = published;
    }

    /** Returns the CPU time of the replicas per operation, without that of the JIT compilers. */
    private static double cpu(Map<String, String> row) {
        return CPU.applyAsDouble(row) - key(Job.JIT.key()).applyAsDouble(row);
    }

    /** Returns the name of a variant without its topology. */
    static String title(String variant) {
        return fullTitle(variant.replaceFirst("@.*", ""));
    }

    private static String fullTitle(String variant) {
        return Variant.title(variant)
                + (WITHOUT_TLS.contains(Variant.parse(variant).peer()) ? " (no TLS)" : "");
    }

    List<String> idle() throws IOException {
        MarkdownTable table = new MarkdownTable("system", "CPU of a member, % of a core");
        for (String variant : List.of(REMOTE, "jraft", "ratis", "etcd")) {
            table.add(
                    fullTitle(variant),
                    format("%.1f", published.warm(variant, Idle.STEP).median(Cluster.CORE_PERCENT)));
        }
        return table.lines();
    }

    List<String> ratios() throws IOException {
        MarkdownTable table = new MarkdownTable("measurement", "compared with", "ratio (95 % interval)");
        compare(table, "writes/s, 16 remote clients", MANY_CLIENTS, RATE, REMOTE, AERON, "jraft", "ratis", "etcd");
        compare(
                table,
                "writes/s, embedded",
                "w512",
                RATE,
                EMBEDDED,
                PLAINTEXT,
                FIRST_TIER,
                IDEAL,
                JGROUPS,
                JRAFT,
                MICRORAFT);
        compare(table, "writes/s of 64 KiB, embedded", LARGE, RATE, EMBEDDED, PLAINTEXT, JGROUPS, JRAFT);
        compare(table, "p50 of one write at a time, remote", "w1", P50, REMOTE, "jraft", "ratis", "etcd");
        compare(
                table,
                "p50 of one write at a time, embedded",
                "w1",
                P50,
                EMBEDDED,
                PLAINTEXT,
                FIRST_TIER,
                IDEAL,
                JGROUPS,
                JRAFT,
                MICRORAFT);
        compare(table, "CPU for one write at a time, embedded", "w1", CPU, EMBEDDED, IDEAL, JGROUPS);
        compare(table, "linearizable reads/s, embedded", "r64", RATE, EMBEDDED, "ideal:log=none@embedded");
        compare(table, "lease reads/s, embedded", "r64", RATE, "paxos:lease=true@embedded", JGROUPS);
        return table.lines();
    }

    private void compare(MarkdownTable table, String title, String step, Figure figure, String own, String... others)
            throws IOException {
        Rounds above = published.warm(own, step + Slices.SUFFIX);
        for (String other : others) {
            Rounds below = published.warm(other, step + Slices.SUFFIX);
            table.add(other.equals(others[0]) ? title : "", title(other), ratio(above, below, figure));
        }
    }

    /** Aeron has a run of its own, so its slices cannot be paired with those of another system. */
    private static Ratio ratio(Rounds above, Rounds below, Figure figure) {
        if (below.text("variant").equals(AERON)) {
            return new Ratio(above.mean(figure) / below.mean(figure), Double.NaN, Double.NaN);
        }
        return figure.equals(P50) ? above.medianRatio(below, figure) : above.ratioOfMeans(below, figure);
    }

    List<String> writes() throws IOException {
        MarkdownTable table = new MarkdownTable(
                "system",
                "writes/s",
                "p50 / p99 ms",
                "CPU µs",
                "allocated B",
                "one at a time: p50 / p99 ms",
                "CPU µs",
                "allocated B",
                "fsyncs on the loop",
                "seconds until warm");
        for (String variant :
                List.of(REMOTE, AERON, "jraft", "ratis", "etcd", EMBEDDED, IDEAL, JGROUPS, JRAFT, MICRORAFT)) {
            Rounds busy = published.warm(variant, Variant.parse(variant).localLoad() ? "w512" : MANY_CLIENTS);
            Rounds single = published.warm(variant, "w1");
            table.add(
                    fullTitle(variant),
                    format("%,.0f", busy.median(RATE)),
                    latency(busy),
                    format("%,.1f", busy.median(LogTables::cpu)),
                    format("%,.0f", busy.median("allocbop")),
                    latency(single),
                    format("%,.0f", single.median(LogTables::cpu)),
                    format("%,.0f", single.median("allocbop")),
                    variant.startsWith(REMOTE)
                            ? format("%.0f %%", single.median(ThreadTimes.ON_LOOP))
                            : MarkdownTable.MISSING,
                    format("%.0f", published.warm(variant, "warmup").median("ms") / 1e3));
        }
        return table.withDashes().lines();
    }

    private static String latency(Rounds rounds) {
        return format("%.2f / %.1f", rounds.median(P50) / 1e3, rounds.median("p99us") / 1e3);
    }

    List<String> profile() throws IOException {
        MarkdownTable table = new MarkdownTable("load", "system", "I/O", "journal", "apply", "GC", "kernel");
        for (String step : List.of("w512", "w1")) {
            for (String variant : List.of(EMBEDDED, IDEAL)) {
                Rounds rounds = published.warm(variant, step);
                String title = step.equals("w1") ? "one write at a time" : "512 outstanding writes";
                List<String> cells = new ArrayList<>(List.of(variant.equals(IDEAL) ? "" : title, fullTitle(variant)));
                for (Job job : List.of(Job.IO, Job.JOURNAL, Job.APPLY, Job.GC)) {
                    cells.add(format("%.1f", rounds.median(job.key())));
                }
                cells.add(format("%.1f", rounds.median(ThreadTimes.KERNEL)));
                table.add(cells.toArray());
            }
        }
        return table.lines();
    }
}
