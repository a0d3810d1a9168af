package dev.multipaxos.sql;

import dev.multipaxos.sql.proto.SqlProto.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Writes a log of format 1 for tables whose foreign keys mix affinities and collations. The values are few, and many
 * are equal under some conversion. Some commands are appended long after their trial runs, and so meet other rows.
 */
final class RandomForeignKeys {
    private static final int TRANSACTIONS = 250;
    private static final List<String> TABLES = List.of("t0", "t1", "t2");

    private final SplittableRandom random;

    RandomForeignKeys(SplittableRandom random) {
        this.random = random;
    }

    void write(RecordedLog log) {
        StringBuilder schema = new StringBuilder();
        for (int table = 0; table < TABLES.size(); table++) {
            schema.append(table(table));
        }
        log.migrate(schema.toString());
        List<Request> delayed = new ArrayList<>();
        for (int i = 0; i < TRANSACTIONS; i++) {
            log.rehearse(random.nextInt(4) == 0 ? new String[] {statement(), statement()} : new String[] {statement()})
                    .ifPresent(random.nextInt(3) == 0 ? delayed::add : log::append);
            if (delayed.size() > 8) {
                log.append(delayed.remove(random.nextInt(delayed.size())));
            }
        }
        log.migrate("DROP TABLE " + TABLES.get(random.nextInt(TABLES.size())));
    }

    private String table(int number) {
        String name = TABLES.get(number);
        return "CREATE TABLE %s(id %s PRIMARY KEY, k %s UNIQUE, a %s DEFAULT %s %s, b %s, UNIQUE(id, k)%s)%s;%s"
                .formatted(
                        name,
                        type(),
                        type(),
                        type(),
                        pick("NULL", "1", "'2'", "a"),
                        number == 0 && random.nextBoolean() ? "" : references(number, pick("", "(k)")),
                        type(),
                        switch (random.nextInt(4)) {
                            case 0 -> ", CONSTRAINT one FOREIGN KEY(b) " + references(number, pick("", "(k)"));
                            case 1 -> ", FOREIGN KEY(b, a) " + references(number, "(id, k)");
                            default -> "";
                        },
                        pick("", "", " WITHOUT ROWID"),
                        pick("", "CREATE INDEX by_a_%1$s ON %1$s(a);".formatted(name)));
    }

    private String references(int table, String columns) {
        return "REFERENCES " + TABLES.get(random.nextInt(table + 1)) + columns
                + pick(
                        "",
                        " ON DELETE CASCADE",
                        " ON DELETE CASCADE",
                        " ON DELETE SET NULL",
                        " ON DELETE SET DEFAULT",
                        " ON DELETE RESTRICT")
                + pick("", "", " ON UPDATE NO ACTION", " ON UPDATE RESTRICT")
                + pick("", "", " MATCH SIMPLE NOT DEFERRABLE", " DEFERRABLE INITIALLY IMMEDIATE");
    }

    private String statement() {
        String table = TABLES.get(random.nextInt(TABLES.size()));
        return switch (random.nextInt(8)) {
            case 0, 1 -> "DELETE FROM %s WHERE %s = %s".formatted(table, pick("id", "k"), value());
            case 2, 3 ->
                "UPDATE %s SET %s = %s WHERE id = %s".formatted(table, pick("id", "k", "a", "b"), value(), value());
            default ->
                "INSERT INTO %s VALUES(%s, %s, %s, %s)"
                        .formatted(table, value(), pick(value(), "NULL"), pick(value(), "NULL"), pick(value(), "NULL"));
        };
    }

    private String type() {
        return pick("", "", "INTEGER", "INT", "REAL", "TEXT", "TEXT", "TEXT COLLATE NOCASE");
    }

    private String value() {
        return pick("1", "1", "'1'", "'1'", "'01'", "1.0", "'1.0'", "2", "'2'", "'a'", "'A'");
    }

    private String pick(String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
