package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.testkit.LocalNetwork;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests deferred slots. If a slot changes no rows while a transaction holds the write lock, the slot is not stored in
 * the database immediately, but together with a later slot.
 */
class DeferredSlotsTest {
    private static final long STORED = 2;
    private static final long DEFERRED = 3;

    private final List<List<Request>> log = new ArrayList<>();
    private Path directory;
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path scratch) throws IOException {
        directory = scratch;
        member = LocalMember.upgraded(directory.resolve("member"), log);
        member.migrate("1", "CREATE TABLE t(v)");
    }

    @AfterEach
    void close() {
        member.close();
    }

    private void applyEmptySlot() {
        log.add(List.of());
        member.catchUp();
    }

    private void restartDuringTransaction(Runnable slots) throws IOException {
        assertThatThrownBy(() -> member.transact(sql -> {
                    sql.update("INSERT INTO t VALUES('never committed')");
                    slots.run();
                    member.close();
                    return true;
                }))
                .hasMessage("the member has stopped");
        member = new LocalMember(directory.resolve("member"), log);
    }

    @Test
    void a_deferred_slot_is_not_durable_until_the_next_slot_is_stored() {
        member.transact(sql -> {
            sql.update("INSERT INTO t VALUES(1)");
            applyEmptySlot();
            member.machine().checkpoint();
            assertThat(member.machine().durableSlot()).isEqualTo(STORED);
            return true;
        });
        member.machine().checkpoint();
        assertThat(member.machine().durableSlot()).isEqualTo(DEFERRED + 1);
    }

    /** Entries are the key-value state that the node keeps for itself in the database. */
    @Test
    void the_entries_of_a_deferred_slot_are_stored_with_the_next_slot() throws IOException {
        Entry added = new Entry(Bytes.utf8("added"), Bytes.utf8("value"));
        Entry removed = new Entry(Bytes.utf8("last"), null);
        restartDuringTransaction(() -> {
            member.machine().executed(DEFERRED, List.of(added, removed));
            member.machine().apply(new LocalMember.At(DEFERRED + 1, LocalMember.LOG_TIME), emptyBatch());
            member.machine().executed(DEFERRED + 1, List.of());
        });
        assertThat(member.slot()).isEqualTo(DEFERRED + 1);
        assertThat(member.entries()).containsExactly(added);
    }

    private static Request emptyBatch() {
        return Request.newBuilder().setBatch(Batch.newBuilder().setBase(1)).build();
    }

    @Test
    void a_member_that_closes_with_a_deferred_slot_reopens_without_that_slot() throws IOException {
        restartDuringTransaction(this::applyEmptySlot);
        assertThat(member.slot()).isEqualTo(STORED);
        assertThat(member.entries()).extracting(Entry::value).containsExactly(Bytes.utf8("slot " + STORED));
        assertThat(member.query("SELECT * FROM t")).isEmpty();
    }

    private SqlDatabase startWithKey(AtomicReference<String> current) {
        StorageKeys keys = new StorageKeys() {
            @Override
            public String current() {
                return Objects.requireNonNull(current.get());
            }

            @Override
            public SecretKey key(String id) {
                return new SecretKeySpec(id.repeat(32).getBytes(StandardCharsets.UTF_8), "AES");
            }
        };
        return SqlDatabase.builder(directory.resolve("node"))
                .member(1, Membership.of("1=local:1"))
                .idleLockTimeout(Duration.ofMinutes(5))
                .node(node -> node.storage(FileStorage.at(directory.resolve("node/log"), keys)
                                .withClearStores())
                        .transport(new LocalNetwork(1).transport(1)))
                .start();
    }

    /** The test rotates the encryption key in order to make the node trim its journal. */
    @Test
    @Tag("slow")
    void a_member_restarts_after_the_journal_was_trimmed_past_a_deferred_slot() throws Exception {
        AtomicReference<String> key = new AtomicReference<>("a");
        SqlDatabase database = startWithKey(key);
        try (database) {
            database.migrate("1", "CREATE TABLE t(v); INSERT INTO t VALUES('committed')");
            @SuppressWarnings("unchecked") // These are the node's types.
            PaxosNode<Request, Reply> node = (PaxosNode<Request, Reply>) database.node();
            assertThatThrownBy(() -> database.transact(sql -> {
                        sql.update("INSERT INTO t VALUES('never committed')");
                        long deferred = node.propose(LocalMember.UPGRADE).get().getCommitted();
                        key.set("b");
                        assertThat(node.finishKeyRotation(Duration.ofMinutes(1))
                                        .get()
                                        .isRotationFinished())
                                .isTrue();
                        assertThat(node.snapshot().get()).isGreaterThanOrEqualTo(deferred);
                        database.close();
                        return true;
                    }))
                    .isInstanceOf(PaxosException.class);
        }
        try (SqlDatabase again = startWithKey(key)) {
            assertThat(again.query(Consistency.LINEARIZABLE, "SELECT v FROM t")).hasToString("[{v='committed'}]");
        }
    }

    @Test
    void a_snapshot_at_a_deferred_slot_has_that_slot_and_no_uncommitted_rows() throws IOException {
        try (LocalMember other = new LocalMember(directory.resolve("other"), log)) {
            member.transact(sql -> {
                sql.update("INSERT INTO t VALUES(1)");
                applyEmptySlot();
                other.install(member);
                return true;
            });
            assertThat(other.machine().durableSlot()).isEqualTo(DEFERRED);
            assertThat(other.query("SELECT * FROM t")).isEmpty();
            other.catchUp();
            assertThat(Contents.of(other)).isEqualTo(Contents.of(member));
        }
    }
}
