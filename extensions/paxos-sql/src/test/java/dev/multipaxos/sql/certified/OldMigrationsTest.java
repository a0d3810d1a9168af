package dev.multipaxos.sql.certified;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.LocalMember;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Step;
import dev.multipaxos.sql.sqlite.Cells;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests migrations that can occur in logs of format 1, and whose outcome must never change. Log time is
 * the timestamp in the log. In these tests it lies decades in the past, so a replay must not use the real clock.
 */
class OldMigrationsTest {
    private static final String TABLE = "CREATE TABLE Offer(id INTEGER PRIMARY KEY, ends TEXT)";

    private final List<List<Request>> log = new ArrayList<>();
    private Path directory;
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path scratch) throws IOException {
        directory = scratch;
        member = new LocalMember(directory.resolve("member"), log);
    }

    @AfterEach
    void close() {
        member.close();
    }

    private void createOffer(String ends) {
        member.migrateInFormat1("1", TABLE);
        member.transactInFormat1("INSERT INTO offer VALUES(1, '" + ends + "'), (2, NULL)");
    }

    /** Appends the insertion of a third offer, for the schema of the second migration. */
    private Reply insertOffer(String ends) {
        Step.Builder row = Step.newBuilder().addValues(Cells.of(3L)).addValues(Cells.of(ends));
        return member.append(Request.newBuilder()
                .setCommit(Commit.newBuilder().setSchema(2).addSteps(row))
                .build());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ALTER TABLE offer ADD CHECK(ends > datetime('now'))",
                "alter table main.\"OFFER\" add constraint c check (date(ends) >= date( -- today\n'NOW', '+1 day'))",
                "ALTER TABLE offer ADD CHECK(unixepoch(ends) > unixepoch())",
                "ALTER TABLE offer ADD CHECK(ends > strftime('%F'))",
                "ALTER TABLE offer ADD CHECK(timediff(ends, date('n' || 'ow')) LIKE '+%')",
                "ALTER TABLE offer ADD CHECK(ends > datetime('now', 'localtime'))"
            })
    void a_check_constraint_that_held_at_log_time_is_added_on_a_later_replay(String alter) throws Exception {
        createOffer("1980-01-01");
        member.query("SELECT * FROM offer"); // A pooled connection has now cached the old schema.
        assertThat(member.migrateInFormat1("2", alter).hasCommitted()).isTrue();
        assertThat(insertOffer("2999-01-01").getRefused()).contains("in a CHECK constraint");
        assertThat(member.migrateInFormat1("3", "CREATE TABLE other(id INTEGER PRIMARY KEY)")
                        .hasCommitted())
                .isTrue();
        try (LocalMember joiner = new LocalMember(directory.resolve("joiner"), log)) {
            joiner.install(member);
            assertThat(joiner.dump()).isEqualTo(member.dump());
        }
    }

    @Test
    void a_check_constraint_that_failed_at_log_time_is_refused_on_a_later_replay() {
        createOffer("1980-01-01");
        assertThat(member.migrateInFormat1("2", "ALTER TABLE offer ADD CHECK(ends < datetime('now'))")
                        .getRefused())
                .isEqualTo("constraint failed");
    }

    @Test
    void a_check_that_reads_the_clock_through_a_column_uses_log_time() {
        createOffer("now");
        assertThat(member.migrateInFormat1("2", "ALTER TABLE offer ADD CHECK(date(ends) > '2000')")
                        .getRefused())
                .isEqualTo("constraint failed");
    }

    @Test
    void a_check_with_a_date_function_but_no_clock_is_added_and_enforced() {
        createOffer("1980-01-01");
        assertThat(member.migrateInFormat1(
                                "2", "ALTER TABLE offer ADD CHECK(date(ends, '+1 day') > '1980' AND ends <> 'now')")
                        .hasCommitted())
                .isTrue();
        assertThat(insertOffer("1975-01-01").getRefused()).contains("CHECK constraint failed");
    }

    @Test
    void a_replayed_check_is_rolled_back_when_a_later_statement_fails() throws Exception {
        createOffer("1980-01-01");
        byte[] before = member.dump();
        Reply answer = member.migrateInFormat1(
                "2",
                "ALTER TABLE offer ADD CHECK(ends > datetime('now'))",
                "CREATE UNIQUE INDEX one_row ON offer(id > 0)");
        assertThat(answer.getRefused()).contains("UNIQUE");
        assertThat(member.dump()).isEqualTo(before);
        assertThat(member.transactInFormat1("INSERT INTO offer VALUES(3, '1960')")
                        .hasCommitted())
                .isTrue();
    }

    @Test
    void replaying_the_drop_of_a_parent_table_deletes_the_child_rows_as_on_the_other_members() {
        String tables = TABLE + "; CREATE TABLE bid(id INTEGER PRIMARY KEY, offer REFERENCES offer ON DELETE CASCADE)";
        member.migrateInFormat1("1", tables);
        member.transactInFormat1("INSERT INTO offer VALUES(1, '')", "INSERT INTO bid VALUES(1, 1)");
        assertThat(member.migrateInFormat1("2", "DROP TABLE offer").hasCommitted())
                .isTrue();
        assertThat(member.query("SELECT * FROM bid")).isEmpty();
    }
}
