package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.SqlStateMachine.Rehearsed;
import dev.multipaxos.sql.proto.SqlProto.Answer;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Three members at different log positions run random transactions. The members' databases must match each other, and
 * must also match a standalone SQLite database.
 */
class RandomTransactionsTest {
    private static final int SLOTS = 120;

    private static final String SCHEMA = """
            CREATE TABLE account(id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK(balance >= 0), note TEXT) STRICT;
            CREATE TABLE "unique"(k TEXT PRIMARY KEY, v INTEGER UNIQUE) STRICT;
            CREATE TABLE parent(id INTEGER PRIMARY KEY);
            CREATE TABLE child(id INTEGER PRIMARY KEY AUTOINCREMENT, up INTEGER REFERENCES parent(id) ON DELETE CASCADE) STRICT;
            CREATE INDEX by_parent ON child(up);
            """;

    /** A statement with its arguments. */
    private record Call(String sql, List<Object> arguments) {
        Call(String sql, Object... arguments) {
            this(sql, List.of(arguments));
        }
    }

    /**
     * Returns a random transaction. It writes every row that it reads, so the log order alone determines its outcome.
     */
    private static List<Call> wanted(SplittableRandom random) {
        int a = random.nextInt(6);
        int b = (a + 1 + random.nextInt(5)) % 6;
        int amount = 1 + random.nextInt(60);
        String k = String.valueOf(random.nextInt(8));
        return switch (random.nextInt(9)) {
            case 0, 1, 2 ->
                List.of(
                        new Call(
                                "UPDATE account SET balance = balance - ?, note = note || ? WHERE id = ?",
                                amount,
                                "-",
                                a),
                        new Call("UPDATE account SET balance = balance + ? WHERE id = ?", amount, b));
            case 3 -> List.of(new Call("INSERT OR REPLACE INTO \"unique\" VALUES(?, ?)", k, random.nextInt(8)));
            case 4 ->
                List.of(
                        new Call("DELETE FROM \"unique\" WHERE k = ?", k),
                        new Call("INSERT INTO \"unique\" VALUES(?, ?) ON CONFLICT DO NOTHING", k, random.nextInt(8)));
            case 5 -> List.of(new Call("UPDATE \"unique\" SET k = ? WHERE k = ?", k + k, k));
            case 6 -> List.of(new Call("INSERT INTO child(up) VALUES(?)", a));
            case 7 -> List.of(new Call("DELETE FROM parent WHERE id = ?", a));
            default -> List.of(new Call("INSERT INTO parent VALUES(?) ON CONFLICT DO NOTHING", a));
        };
    }

    private static Rehearsed<Boolean> rehearse(LocalMember member, List<Call> calls) {
        return member.rehearse(sql -> {
            for (Call call : calls) {
                sql.update(call.sql(), call.arguments().toArray());
            }
            return true;
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void members_match_each_other_and_a_standalone_database(long seed, @TempDir Path directory) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        List<List<Request>> log = new ArrayList<>();
        List<List<Call>> calls = new ArrayList<>(); // The list is indexed by slot.
        List<List<Answer>> answers = new ArrayList<>();
        List<LocalMember> members = new ArrayList<>();
        try (Connection plain = Connections.writer(directory.resolve("plain"))) {
            for (int id = 1; id <= 3; id++) {
                members.add(new LocalMember(directory.resolve("member-" + id), log));
            }
            answers.add(List.of(members.get(0).migrate("1", SCHEMA)));
            calls.add(List.of());
            List<Call> begin = new ArrayList<>();
            for (int i = 0; i < 6; i++) {
                begin.add(new Call("INSERT INTO account VALUES(?, 100, '')", i));
                begin.add(new Call("INSERT INTO parent VALUES(?)", i));
            }
            log.add(List.of(command(rehearse(members.get(0), begin))));
            calls.add(begin);
            while (log.size() < SLOTS) {
                LocalMember member = members.get(random.nextInt(3));
                execute(member, Math.min(log.size(), member.slot() + random.nextInt(4)), answers);
                if (member.slot() == 0) {
                    continue;
                }
                List<Call> wanted = wanted(random);
                Rehearsed<Boolean> rehearsed = rehearse(member, wanted);
                if (rehearsed.commit() != null) {
                    log.add(List.of(command(rehearsed)));
                    calls.add(wanted);
                }
            }
            for (LocalMember member : members) {
                execute(member, log.size(), answers);
            }
            byte[] dump = members.get(0).dump();
            assertThat(members.get(1).dump()).isEqualTo(dump);
            assertThat(members.get(2).dump()).isEqualTo(dump);
            assertThat(members.get(0)
                            .query("SELECT sum(balance) AS s FROM account")
                            .get(0)
                            .getLong("s"))
                    .isEqualTo(600);

            runPlain(plain, calls, answers);
            for (String table : List.of("account", "\"unique\"", "parent", "child")) {
                String sql = "SELECT * FROM " + table + " ORDER BY 1";
                assertThat(members.get(0).query(sql)).as(table).isEqualTo(Connections.query(plain, sql, List.of()));
            }
            Map<Answer.KindCase, Integer> kinds = new EnumMap<>(Answer.KindCase.class);
            answers.forEach(slot -> kinds.merge(slot.get(0).getKindCase(), 1, Integer::sum));
            assertThat(kinds).containsKeys(Answer.KindCase.COMMITTED, Answer.KindCase.CONFLICT);
        } finally {
            members.forEach(LocalMember::close);
        }
    }

    private static Request command(Rehearsed<?> rehearsed) {
        return Request.newBuilder().setCommit(rehearsed.commit()).build();
    }

    /** Applies the log up to a slot and checks that every member returns the same results. */
    private static void execute(LocalMember member, long to, List<List<Answer>> answers) {
        while (member.slot() < to) {
            List<Answer> own = member.executeUpTo(member.slot() + 1);
            if (answers.size() < member.slot()) {
                answers.add(own);
            }
            assertThat(own).as("slot %d", member.slot()).isEqualTo(answers.get((int) member.slot() - 1));
        }
    }

    private static void runPlain(Connection plain, List<List<Call>> calls, List<List<Answer>> answers)
            throws Exception {
        for (SqlText statement : SqlText.statements(SCHEMA)) {
            Connections.run(plain, statement.text());
        }
        for (int i = 0; i < calls.size(); i++) {
            if (!answers.get(i).get(0).hasCommitted()) {
                continue;
            }
            for (Call call : calls.get(i)) {
                try (PreparedStatement statement = plain.prepareStatement(call.sql())) {
                    Cells.bind(statement, Cells.ofArguments(call.arguments().toArray()));
                    statement.executeUpdate();
                }
            }
        }
    }
}
