package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.Pragmas;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;

/**
 * The connection properties that have the name of a pragma, as users of sqlite-jdbc pass them. None is refused.
 *
 * @param honoured the pragmas that change a connection; none of them needs the cluster
 * @param ignored the warning about each property that cannot be honoured, by its name
 */
record PragmaProperties(List<ParsedStatement> honoured, Map<String, String> ignored) {
    /** The driver's settings that take precedence over the property of a pragma. */
    private static final Map<String, String> SETTINGS = Map.of(
            "busy_timeout", "lockTimeout",
            "foreign_keys", "foreignKeys",
            "legacy_alter_table", "legacyAlterTable",
            "recursive_triggers", "recursiveTriggers");

    /**
     * Classifies the properties.
     *
     * @param settings the names of the driver's settings that have a value
     */
    static PragmaProperties of(Properties properties, Set<String> settings) {
        Map<String, Object> values = new TreeMap<>();
        properties.stringPropertyNames().forEach(name -> values.put(name, properties.getProperty(name)));
        properties.forEach((name, value) -> values.put(name.toString(), value)); // Pools also pass numbers and flags.
        values.keySet().removeIf(name -> !Pragmas.isKnown(name) || settings.contains(SETTINGS.get(name)));
        List<ParsedStatement> honoured = new ArrayList<>();
        Map<String, String> ignored = new TreeMap<>();
        values.forEach((name, value) -> {
            String problem;
            try {
                ParsedStatement pragma = ParsedStatement.of(
                        "PRAGMA " + name + " = '" + value.toString().replace("'", "") + "'");
                problem = pragma.kind().writes() ? "it changes the database: set it in a migration" : pragma.warning();
                if (problem.isEmpty() && !pragma.value().isEmpty()) {
                    honoured.add(pragma);
                }
            } catch (SqlFailure e) {
                problem = String.valueOf(e.getMessage());
            }
            if (!problem.isEmpty()) {
                ignored.put(name, "the property '" + name + "' has no effect: " + problem);
            }
        });
        return new PragmaProperties(honoured, ignored);
    }
}
