package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.service.ClusterDisks;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskGuardTest {
    private static final ClusterDisks FULL = new ClusterDisks("the disk of node 2 is nearly full", 2, 1 << 20);

    private final List<List<Request>> log = new ArrayList<>();
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        member = LocalMember.upgraded(directory, log);
        member.migrate("1", """
                CREATE TABLE parent(id INTEGER PRIMARY KEY);
                CREATE TABLE child(parent REFERENCES parent ON DELETE CASCADE);
                CREATE INDEX by_parent ON child(parent);
                CREATE TABLE audit(body);
                WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000)
                INSERT INTO parent SELECT i FROM n;
                INSERT INTO child SELECT id FROM parent;
                CREATE TRIGGER audited AFTER DELETE ON parent WHEN old.id = 1000
                BEGIN INSERT INTO audit VALUES(zeroblob(200000)); END""");
        member.setDisks(FULL);
    }

    @AfterEach
    void close() {
        member.close();
    }

    private void assertRefused(String sql, String advice) {
        int slots = log.size();
        assertThatThrownBy(() -> member.update(sql))
                .isInstanceOf(PaxosException.DiskFull.class)
                .hasMessageContainingAll("the disk of node 2", advice);
        assertThat(log).hasSize(slots);
    }

    @Test
    void only_deletions_get_through_and_a_refusal_takes_no_space() {
        for (String sql : List.of(
                "INSERT INTO audit VALUES(1)",
                "WITH n AS (SELECT 1) UPDATE child SET parent = NULL",
                "CREATE INDEX i ON audit(body)",
                "ALTER TABLE audit ADD note",
                "ANALYZE")) {
            assertRefused(sql, "Only DELETE and DROP");
        }
        assertThat(member.update("/* old */ delete FROM parent WHERE id = 1")).isOne();
        assertThat(member.update("WITH n(i) AS (SELECT 2) DELETE FROM parent WHERE id IN n"))
                .isOne();
        assertThat(member.query("SELECT * FROM child")).hasSize(998);
        member.update("DROP INDEX by_parent");
        member.update("DROP TABLE child");
    }

    @Test
    void a_deletion_that_enlarges_the_database_is_refused() {
        assertRefused("DELETE FROM parent WHERE id = 1000", "triggers");
        member.update("DROP TRIGGER audited");
        assertThat(member.update("DELETE FROM parent WHERE id = 1000")).isOne();
    }

    @Test
    void a_deletion_that_does_not_fit_into_the_reserve_succeeds_in_pieces() {
        assertRefused("DELETE FROM child", "LIMIT");
        assertThat(member.update("DELETE FROM child LIMIT 50")).isEqualTo(50);
    }

    @Test
    void an_index_that_would_fill_the_disk_of_a_follower_is_refused_although_its_effects_are_small() {
        member.setDisks(ClusterDisks.UNKNOWN);
        member.update("INSERT INTO audit VALUES(hex(zeroblob(400000)))");
        member.setDisks(new ClusterDisks("", 2, 1 << 20));
        assertRefused("CREATE INDEX i ON audit(body)", "Write less");
        member.update("CREATE INDEX i ON audit(length(body))");
    }

    @Test
    void a_transaction_that_began_before_the_disks_were_full_cannot_commit_an_insert() {
        member.setDisks(ClusterDisks.UNKNOWN);
        assertThatThrownBy(() -> member.transact(sql -> {
                    sql.update("INSERT INTO audit VALUES(1)");
                    member.setDisks(FULL);
                    return true;
                }))
                .isInstanceOf(PaxosException.DiskFull.class);
        assertThat(member.query("SELECT * FROM audit")).isEmpty();
    }

    @Test
    void without_any_space_a_transaction_that_only_reads_needs_no_slot() {
        member.setDisks(new ClusterDisks(FULL.problem(), 0, 0));
        assertRefused("DROP TABLE audit", "no space even for a deletion");
        int slots = log.size();
        long rows = member.transact(sql -> sql.queryLong("SELECT count(*) FROM parent"));
        assertThat(rows).isEqualTo(1000);
        assertThat(log).hasSize(slots);
    }
}
