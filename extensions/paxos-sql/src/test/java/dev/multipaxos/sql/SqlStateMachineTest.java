package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.sqlite.Connections;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that one member's database applies the log and keeps its state across restarts and snapshots. */
class SqlStateMachineTest {
    private static final String ACCOUNTS =
            "CREATE TABLE account(id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK(balance >= 0), note TEXT) STRICT";

    private final List<List<Request>> log = new ArrayList<>();

    @Test
    void committed_writes_survive_a_restart(@TempDir Path directory) throws IOException {
        DatabaseContents before;
        try (LocalMember member = new LocalMember(directory, log)) {
            assertThat(member.isLost()).isTrue();
            member.upgrade();
            member.migrate("1", ACCOUNTS);
            member.transact(sql -> sql.update(
                    "INSERT INTO account VALUES(1, 100, ?), (2, 50, ?), (3, 0, NULL)",
                    "it's Zoë's \uD83D\uDE00\0;--",
                    ""));
            before = DatabaseContents.of(member);
        }
        try (LocalMember member = new LocalMember(directory, log)) {
            assertThat(member.slot()).isEqualTo(3);
            assertThat(member.entries()).hasSize(1);
            assertThat(DatabaseContents.of(member)).isEqualTo(before);
            assertThat(member.query("SELECT note FROM account ORDER BY id").toString())
                    .isEqualTo("[{note='it's Zoë's \uD83D\uDE00\0;--'}, {note=''}, {note=NULL}]");
        }
    }

    @Test
    void a_transaction_changes_the_database_only_through_the_log(@TempDir Path directory) throws Exception {
        try (LocalMember member = LocalMember.upgraded(directory, log)) {
            member.migrate("1", ACCOUNTS);
            DatabaseContents before = DatabaseContents.of(member);
            List<DatabaseContents> beforeApplying = new CopyOnWriteArrayList<>();
            member.setProposer(command -> {
                beforeApplying.add(DatabaseContents.of(member));
                return member.propose(command);
            });
            long balance = member.transact(sql -> {
                sql.update("INSERT INTO account VALUES(1, 100, 'x')");
                return sql.queryLong("SELECT balance FROM account");
            });
            assertThat(balance).isEqualTo(100);
            assertThat(beforeApplying).containsExactly(before);
            assertThat(member.query("SELECT * FROM account")).hasSize(1);
        }
    }

    @Test
    void a_batch_of_a_stale_leader_has_no_effect_and_its_transaction_runs_again(@TempDir Path directory)
            throws IOException {
        try (LocalMember one = LocalMember.upgraded(directory.resolve("one"), log);
                LocalMember stale = new LocalMember(directory.resolve("stale"), log)) {
            one.migrate("1", ACCOUNTS, "INSERT INTO account VALUES(1, 100, NULL)");
            stale.catchUp();
            one.update("UPDATE account SET balance = balance + 10");
            stale.setCommandBytesMax(200);
            stale.update("UPDATE account SET balance = balance + 1, note = hex(randomblob(500))");
            one.catchUp();
            assertThat(log).anyMatch(slot -> slot.get(0).hasChunk());
            assertThat(one.query("SELECT balance FROM account").toString()).isEqualTo("[{balance=111}]");
            assertThat(DatabaseContents.of(stale)).isEqualTo(DatabaseContents.of(one));
        }
    }

    @Test
    void installing_a_snapshot_produces_an_equal_database(@TempDir Path directory) throws IOException {
        try (LocalMember one = LocalMember.upgraded(directory.resolve("one"), log);
                LocalMember other = new LocalMember(directory.resolve("other"), log)) {
            one.migrate(
                    "1",
                    ACCOUNTS,
                    "CREATE TABLE log(id INTEGER PRIMARY KEY AUTOINCREMENT, what ANY) STRICT; CREATE INDEX i ON account(note)");
            one.transact(sql -> sql.update("INSERT INTO log(what) VALUES(1), (2.5), (x''), (x'00ff'), ('t')"));
            one.transact(sql -> sql.update("DELETE FROM log WHERE id > 3"));
            other.executeUpTo(1);
            other.install(one);
            assertThat(DatabaseContents.of(other)).isEqualTo(DatabaseContents.of(one));
            one.transact(sql -> sql.update("INSERT INTO log(what) VALUES('next')"));
            other.catchUp();
            assertThat(DatabaseContents.of(other)).isEqualTo(DatabaseContents.of(one));
            assertThat(other.query("SELECT max(id) AS id FROM log").get(0).getLong("id"))
                    .isEqualTo(6);
        }
        try (LocalMember other = new LocalMember(directory.resolve("other"), log)) {
            assertThat(other.slot()).isEqualTo(5);
        }
    }

    @Test
    void two_databases_have_equal_digests_until_a_value_differs(@TempDir Path directory) throws Exception {
        try (LocalMember one = LocalMember.upgraded(directory.resolve("one"), log);
                LocalMember other = new LocalMember(directory.resolve("other"), log)) {
            one.migrate("1", ACCOUNTS);
            one.transact(sql -> sql.update("INSERT INTO account VALUES(-5, 1, 'a'), (7, 2, 'b')"));
            other.install(one);
            assertThat(digests(other)).isEqualTo(digests(one)).hasSizeGreaterThan(1);
            try (Connection damaged =
                    Connections.writer(directory.resolve("other").resolve("db-2"))) {
                Connections.run(damaged, "UPDATE account SET balance = 3 WHERE id = 7");
            }
            assertThat(digests(other)).isNotEqualTo(digests(one));
        }
    }

    /** Returns a member's state digests for several slots. */
    private static Set<Long> digests(LocalMember member) {
        return LongStream.range(0, 20)
                .mapToObj(slot -> member.machine()
                        .digest(new LocalMember.At(slot, Instant.EPOCH))
                        .getAsLong())
                .collect(Collectors.toSet());
    }
}
