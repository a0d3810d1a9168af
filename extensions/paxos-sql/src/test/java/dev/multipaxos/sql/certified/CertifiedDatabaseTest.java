package dev.multipaxos.sql.certified;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.LocalMember;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.sqlite.Connections;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a database of command format 1 applies the log and keeps its state across restarts
 * and snapshots.
 */
class CertifiedDatabaseTest {
    private static final String ACCOUNTS =
            "CREATE TABLE account(id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK(balance >= 0), note TEXT) STRICT";

    private final List<List<Request>> log = new ArrayList<>();

    @Test
    void committed_writes_survive_a_restart(@TempDir Path directory) throws IOException {
        byte[] before;
        try (LocalMember member = new LocalMember(directory, log)) {
            assertThat(member.isLost()).isTrue();
            assertThat(member.migrateInFormat1("1", ACCOUNTS).getCommitted()).isEqualTo(1);
            Reply answer = member.transactInFormat1(
                    "INSERT INTO account VALUES(1, 100, 'it''s Zoë''s \uD83D\uDE00' || char(0) || ';--'),"
                            + " (2, 50, ''), (3, 0, NULL)");
            assertThat(answer.getCommitted()).isEqualTo(2);
            before = member.dump();
        }
        try (LocalMember member = new LocalMember(directory, log)) {
            assertThat(member.slot()).isEqualTo(2);
            assertThat(member.entries()).hasSize(1);
            assertThat(member.dump()).isEqualTo(before);
            assertThat(member.query("SELECT note FROM account ORDER BY id").toString())
                    .isEqualTo("[{note='it's Zoë's \uD83D\uDE00\0;--'}, {note=''}, {note=NULL}]");
        }
    }

    @Test
    void installing_a_snapshot_produces_an_equal_database(@TempDir Path directory) throws IOException {
        try (LocalMember one = new LocalMember(directory.resolve("one"), log);
                LocalMember other = new LocalMember(directory.resolve("other"), log)) {
            one.migrateInFormat1(
                    "1",
                    ACCOUNTS,
                    "CREATE TABLE log(id INTEGER PRIMARY KEY AUTOINCREMENT, what ANY) STRICT; CREATE INDEX i ON account(note)");
            one.transactInFormat1("INSERT INTO log(what) VALUES(1), (2.5), (x''), (x'00ff'), ('t')");
            one.transactInFormat1("DELETE FROM log WHERE id > 3");
            other.executeUpTo(1);
            other.install(one);
            assertThat(other.dump()).isEqualTo(one.dump());
            one.transactInFormat1("INSERT INTO log(what) VALUES('next')");
            other.catchUp();
            assertThat(other.dump()).isEqualTo(one.dump());
            assertThat(other.query("SELECT max(id) AS id FROM log").get(0).getLong("id"))
                    .isEqualTo(6);
        }
        try (LocalMember other = new LocalMember(directory.resolve("other"), log)) {
            assertThat(other.slot()).isEqualTo(4);
        }
    }

    @Test
    void two_databases_have_equal_digests_until_a_value_differs(@TempDir Path directory) throws Exception {
        try (LocalMember one = new LocalMember(directory.resolve("one"), log);
                LocalMember other = new LocalMember(directory.resolve("other"), log)) {
            one.migrateInFormat1("1", ACCOUNTS);
            one.transactInFormat1("INSERT INTO account VALUES(-5, 1, 'a'), (7, 2, 'b')");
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
