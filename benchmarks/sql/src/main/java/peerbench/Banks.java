package peerbench;

import static peerbench.Comparison.flag;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Maps the names on the command line to the SQL databases that can be measured. */
final class Banks implements Comparison {

    @Override
    public String names() {
        return "paxos-sql, paxos-sql@allinone, paxos-jdbc, postgresql, sqlite";
    }

    @Override
    public Bank bank(String system, Map<String, String> options, Path folder) {
        return switch (system) {
            case "paxos-sql" -> new PaxosSqlServers(folder);
            case "paxos-sql@allinone" -> new PaxosSqlBank(folder, flag(options, "spread"));
            case "paxos-jdbc" ->
                new RemoteJdbcBank(folder, options.containsKey("jars") ? Proc.jars(options.remove("jars")) : List.of());
            case "postgresql" -> new PostgreSqlBank(folder);
            case "sqlite" -> new SqliteBank(folder, flag(options, "force"));
            default -> null;
        };
    }

    @Override
    public void print(List<Map<String, String>> rows, PrintStream out) {
        BankTable.print(rows, out);
        RatioTable.print(rows, "postgresql", out);
    }
}
