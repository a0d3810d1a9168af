package peerbench;

import static peerbench.Comparison.flag;

import java.nio.file.Path;
import java.util.Map;

/** Maps the names on the command line to the SQL databases that can be measured. */
final class Banks implements Comparison {

    @Override
    public String names() {
        return "paxos-sql, paxos-sql@allinone, galera, postgresql, sqlite";
    }

    @Override
    public Bank bank(String system, Map<String, String> options, Path folder) {
        return switch (system) {
            case "paxos-sql" -> new PaxosSqlServers(folder);
            case "paxos-sql@allinone" -> new PaxosSqlBank(folder, flag(options, "spread"));
            case "galera" -> new GaleraBank(folder, flag(options, "spread"));
            case "postgresql" -> new PostgreSqlBank(folder);
            case "sqlite" -> new SqliteBank(folder, flag(options, "force"));
            default -> null;
        };
    }
}
