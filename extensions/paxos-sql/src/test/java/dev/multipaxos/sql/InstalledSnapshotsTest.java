package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests snapshots of command format 1. A member that has installed such a snapshot must behave
 * like the member that created it. {@link FileSnapshotsTest} covers format 2.
 */
class InstalledSnapshotsTest {
    private final List<List<Request>> log = new ArrayList<>();
    private Path directory;
    private LocalMember one;
    private LocalMember other;

    @BeforeEach
    void open(@TempDir Path scratch) throws IOException {
        directory = scratch.resolve("other");
        one = new LocalMember(scratch.resolve("one"), log);
        other = new LocalMember(directory, log);
        one.migrateInFormat1(
                "1",
                "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER); CREATE TABLE s(id INTEGER PRIMARY KEY AUTOINCREMENT)");
        one.transactInFormat1("INSERT INTO t VALUES(1, 1), (2, 2)");
        one.transactInFormat1("INSERT INTO s VALUES(5)");
    }

    @AfterEach
    void close() {
        one.close();
        other.close();
    }

    /** Executes a command on both members. */
    private List<Reply> answers(Commit commit) {
        log.add(List.of(Request.newBuilder().setCommit(commit).build()));
        return List.of(one.catchUp().get(0), other.catchUp().get(0));
    }

    @Test
    void a_snapshot_records_when_each_table_last_changed() throws IOException {
        Commit relying = one.commitInFormat1("RELY ON t", "INSERT INTO s VALUES(6)");
        one.transactInFormat1("UPDATE t SET v = 7 WHERE id = 1");
        other.install(one);
        assertThat(answers(relying))
                .allSatisfy(answer -> assertThat(answer.getConflict()).isEqualTo("something in t has changed"));
    }

    @Test
    void a_snapshot_preserves_autoincrement_counters() throws IOException {
        Commit first = one.commitInFormat1("INSERT INTO s DEFAULT VALUES");
        one.transactInFormat1("INSERT INTO s DEFAULT VALUES");
        one.transactInFormat1("DELETE FROM s");
        other.install(one);
        assertThat(answers(first))
                .allSatisfy(answer -> assertThat(answer.getConflict()).isEqualTo("s has given the same key to others"));
    }

    @Test
    void replicas_match_after_a_snapshot_if_an_autoincrement_table_was_dropped() throws IOException {
        one.migrateInFormat1("2", "DROP TABLE s");
        other.install(one);
        assertThat(other.dump()).isEqualTo(one.dump());
    }

    @Test
    void after_a_snapshot_replicas_report_the_same_constraint_if_several_are_violated() throws IOException {
        one.migrateInFormat1(
                "2",
                "CREATE TABLE u(id INTEGER PRIMARY KEY, a, b, c); CREATE UNIQUE INDEX z ON u(a); CREATE UNIQUE INDEX m ON u(b);"
                        + " CREATE UNIQUE INDEX d ON u(c)");
        Commit late = one.commitInFormat1("INSERT INTO u VALUES(2, 1, 1, 1)");
        one.transactInFormat1("INSERT INTO u VALUES(1, 1, 1, 1)");
        other.install(one);
        List<Reply> answers = answers(late);
        assertThat(answers.get(0).getRefused()).contains("UNIQUE constraint failed");
        assertThat(answers.get(1)).isEqualTo(answers.get(0));
    }

    @Test
    void an_installed_snapshot_becomes_current_only_after_it_is_durable(@TempDir Path scratch) throws IOException {
        List<String> moments = new ArrayList<>();
        try (LocalMember third = new LocalMember(scratch.resolve("third"), log, moments::add)) {
            moments.clear();
            third.install(one);
            assertThat(moments)
                    .containsExactly("the new file is forced", "the new name is forced", "the new file counts");
        }
    }

    @Test
    void a_truncated_snapshot_changes_no_data_and_leaves_no_file() throws IOException {
        other.catchUp();
        byte[] dump = one.dump();
        for (int length : new int[] {0, 3, dump.length / 2, dump.length - 1}) {
            assertThatThrownBy(() -> other.machine()
                            .install(9, List.of(), new ByteArrayInputStream(Arrays.copyOf(dump, length))))
                    .isInstanceOf(IOException.class);
        }
        assertThat(other.dump()).isEqualTo(dump);
        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .containsExactlyInAnyOrder("CURRENT", "db-1", "db-1-wal", "db-1-shm");
        }
    }
}
