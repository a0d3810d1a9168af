package peerbench;

import static peerbench.Rounds.key;

import java.io.IOException;
import java.util.List;
import peerbench.Rounds.Figure;

/** Divides the published results by those of the previous release in the same rounds, to reveal regressions. */
final class PreviousRelease {
    /** The option of a variant that ran the previous release. */
    static final String OPTION = "jars=previous";

    private final Published published;
    private final MarkdownTable table = new MarkdownTable("part", "figure", "× the previous release (quartiles)");

    PreviousRelease(Published published) {
        this.published = published;
    }

    MarkdownTable table() throws IOException {
        for (String part : List.of("remote", "embedded")) {
            String variant = part.equals("remote") ? LogTables.REMOTE : LogTables.EMBEDDED;
            add(part, variant, "w512", "writes/s", LogTables.RATE);
            add(part, variant, "w512", "CPU per write", LogTables::cpu);
            add(part, variant, "w1", "p50 of one write at a time", LogTables.P50);
            add(part, variant, "w1", "CPU for one write at a time", LogTables::cpu);
            add(part, variant, "warmup", "C2's CPU time until warm", key("c2seconds"));
        }
        add("failures", LogTables.REMOTE, "failover", "pause after the leader is killed", key("gapms"));
        add("failures", LogTables.REMOTE, "failover", "start until the first write", key("freshms"));
        addJdbc(64, "transfers/s of 64 JDBC clients", key("transfersps"));
        addJdbc(1, "p50 of one JDBC client", key("p50us"));
        return table;
    }

    private void add(String part, String variant, String step, String title, Figure figure) throws IOException {
        Rounds previous = published.rounds(part, previous(variant), step);
        table.add(part, title, published.rounds(part, variant, step).ratioText(previous, figure));
    }

    private void addJdbc(int clients, String title, Figure figure) throws IOException {
        Rounds previous = published.transfers("sql", previous("paxos-jdbc"), clients);
        table.add(
                "sql", title, published.transfers("sql", "paxos-jdbc", clients).ratioText(previous, figure));
    }

    private static String previous(String variant) {
        return variant.replaceFirst("(?=@)|$", (variant.contains(":") ? "," : ":") + OPTION);
    }
}
