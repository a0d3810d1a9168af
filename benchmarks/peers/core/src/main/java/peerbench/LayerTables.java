package peerbench;

import static peerbench.MarkdownTable.format;
import static peerbench.Rounds.key;

import java.io.IOException;
import java.util.List;

/** The published tables about the layers above the log: many groups, SQL and ranges. */
final class LayerTables {
    private final Published published;

    LayerTables(Published published) {
        this.published = published;
    }

    List<String> busy() throws IOException {
        MarkdownTable table = new MarkdownTable(
                "system", "commands/s", "p99 ms", "CPU µs per command", "CPU µs per slot", "seconds until warm");
        for (Rounds rounds : Rounds.group(published.rows("groups"), "variant", "step")) {
            String variant = rounds.text("variant");
            if (rounds.text("gaveup") != null) {
                String why = "gave up at `" + rounds.text("step") + "`: "
                        + rounds.text("gaveup").replace('_', ' ');
                table.add(Variant.title(variant), why.replaceFirst("\\. .*", ""), "", "", "", "");
            } else if (rounds.text("step").equals("all")) {
                Rounds warm = published.rounds("groups", variant, "all");
                table.add(
                        Variant.title(variant),
                        format("%,.0f", warm.median("ops")),
                        format("%,.0f", warm.median("p99ms")),
                        format("%,.0f", warm.median("cpuus")),
                        format("%,.0f", warm.median("cpuusslot")),
                        format("%,.0f", warm.median("warmupseconds")));
            }
        }
        return table.withDashes().lines();
    }

    List<String> idle() throws IOException {
        MarkdownTable table = new MarkdownTable(
                "system",
                "idle process: heap, MiB",
                "threads",
                "CPU, % of a core",
                "seconds until all groups commit: after their creation",
                "after SIGKILL of one process");
        Rounds all = new Rounds(published.rows("groups"));
        for (Rounds rest : Rounds.group(all.where("step", "rest").rows(), "variant")) {
            String variant = rest.text("variant");
            Rounds kill = all.where("variant", variant).where("step", "kill"); // None if the system gave up before.
            table.add(
                    Variant.title(variant),
                    format("%,.0f", rest.median("heapmib")),
                    format("%,.0f", rest.median("threads")),
                    format("%,.0f", rest.median("idlepercent")),
                    format("%.1f", published.rounds("groups", variant, "create").median("seconds")),
                    kill.rows().isEmpty() ? MarkdownTable.MISSING : format("%.1f", kill.median("seconds")));
        }
        return table.withDashes().lines();
    }

    List<String> sql() throws IOException {
        return transfers("sql", "postgresql", "paxos-sql", "paxos-jdbc");
    }

    List<String> ranges() throws IOException {
        return transfers("ranges", "etcd", "paxos-ranges");
    }

    private List<String> transfers(String part, String peer, String... variants) throws IOException {
        MarkdownTable table =
                new MarkdownTable("system", "64 clients: transfers/s", "ratio", "one client: p50 ms", "ratio");
        Rounds peerMany = published.transfers(part, peer, 64);
        Rounds peerOne = published.transfers(part, peer, 1);
        for (String variant : variants) {
            Rounds many = published.transfers(part, variant, 64);
            Rounds one = published.transfers(part, variant, 1);
            table.add(
                    Variant.title(variant),
                    rate(many),
                    many.ratioOfMeans(peerMany, key("transfersps")),
                    latency(one),
                    one.medianRatio(peerOne, key("p50us")));
        }
        table.add(Variant.title(peer), rate(peerMany), "", latency(peerOne), "");
        return table.lines();
    }

    private static String rate(Rounds rounds) {
        return format("%,.0f", rounds.mean(key("transfersps")));
    }

    private static String latency(Rounds rounds) {
        return format("%.2f", rounds.median("p50us") / 1e3);
    }
}
