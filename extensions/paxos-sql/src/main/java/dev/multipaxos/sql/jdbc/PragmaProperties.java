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

/** Interprets the connection properties that have the name of a pragma, as users of sqlite-jdbc pass them. */
final class PragmaProperties {
    /** The driver's settings that take precedence over the property of a pragma. */
    private static final Map<String, String> SETTINGS = Map.of(
            "busy_timeout", "lockTimeout",
            "foreign_keys", "foreignKeys",
            "legacy_alter_table", "legacyAlterTable",
            "recursive_triggers", "recursiveTriggers");

    private PragmaProperties() {}

    /**
     * Checks the pragmas, and returns those that change a connection. None of them needs the cluster.
     *
     * @param settings the names of the driver's settings that have a value
     * @throws SqlFailure if a pragma cannot be honoured
     */
    static List<ParsedStatement> parse(Properties properties, Set<String> settings) {
        Map<String, Object> values = new TreeMap<>();
        properties.stringPropertyNames().forEach(name -> values.put(name, properties.getProperty(name)));
        properties.forEach((name, value) -> values.put(name.toString(), value)); // Pools also pass numbers and flags.
        values.keySet().removeIf(name -> !Pragmas.isKnown(name) || settings.contains(SETTINGS.get(name)));
        List<ParsedStatement> pragmas = new ArrayList<>();
        values.forEach((name, value) -> {
            String unquoted = value.toString().replace("'", "");
            ParsedStatement pragma = ParsedStatement.of("PRAGMA " + name + " = '" + unquoted + "'");
            if (pragma.kind().writes()) {
                throw SqlFailure.refused(name + " changes the database: set it in a migration instead");
            } else if (!pragma.value().isEmpty()) {
                pragmas.add(pragma);
            }
        });
        return List.copyOf(pragmas);
    }
}
