package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Chunk;
import dev.multipaxos.sql.proto.SqlProto.Effect;
import dev.multipaxos.sql.proto.SqlProto.Receipt;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests batches that are sent in chunks, which a member stages in a file and applies in the background. */
class StagingTest {
    private static final long BASE = 1;
    private static final long STORED_SLOT = 2;
    private static final long NEVER = Long.MAX_VALUE;
    private static final String ENDLESS =
            "CREATE TABLE endless AS WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)"
                    + " SELECT count(*) FROM n";

    private final List<List<Request>> log = new ArrayList<>();
    private final AtomicInteger appliedAhead = new AtomicInteger();
    private final Semaphore gate = new Semaphore(1);
    private Path scratch;
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        scratch = directory;
        member = start();
        member.upgrade();
        member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v); INSERT INTO t VALUES(1, 'old')");
    }

    private LocalMember start() throws IOException {
        return new LocalMember(scratch.resolve("member"), log, moment -> {
            if (moment.equals("a chunk is applied ahead")) {
                appliedAhead.incrementAndGet();
                gate.acquireUninterruptibly();
                gate.release();
            }
        });
    }

    @AfterEach
    void close() {
        gate.release();
        member.close();
    }

    private void awaitAppliedAhead(int chunks) throws Exception {
        Await.until("the chunks are applied ahead", () -> appliedAhead.get() >= chunks);
    }

    private static <T> CompletableFuture<T> inBackground(Supplier<T> work) {
        return CompletableFuture.supplyAsync(work, task -> new Thread(task).start());
    }

    private static ByteString encode(Effect.Builder... effects) {
        ByteString.Output out = ByteString.newOutput();
        try {
            for (Effect.Builder effect : effects) {
                effect.build().writeDelimitedTo(out);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return out.toByteString();
    }

    private static ByteString put(long id, String value) {
        return encode(
                Effect.newBuilder().setTable("t"),
                Effect.newBuilder()
                        .setPut(Row.newBuilder().addCells(Cells.of(id)).addCells(Cells.of(value))));
    }

    private static ByteString statement(String sql) {
        return encode(Effect.newBuilder().setStatement(sql));
    }

    private static Request chunk(long base, long id, int index, ByteString effects) {
        return Request.newBuilder()
                .setChunk(Chunk.newBuilder()
                        .setBase(base)
                        .setId(id)
                        .setIndex(index)
                        .setEffects(effects))
                .build();
    }

    private Request last(long base, long id, int chunks, ByteString effects) {
        return Request.newBuilder()
                .setBatch(Batch.newBuilder()
                        .setBase(base)
                        .setId(id)
                        .setChunks(chunks)
                        .setEffects(effects)
                        .setEngine(member.query("SELECT sqlite_version() AS v")
                                .get(0)
                                .getString("v")))
                .build();
    }

    private Request last(long id, int chunks) {
        return last(BASE, id, chunks, ByteString.EMPTY);
    }

    private static List<Object> values(LocalMember of, Consistency consistency, String query) {
        return Conversions.query(of.sessions(), consistency, Conversions.statement(query, true, new Object[0])).stream()
                .<Object>map(row -> row.values().get(0))
                .toList();
    }

    private static List<Object> values(LocalMember of) {
        return values(of, Consistency.LOCAL, "SELECT v FROM t ORDER BY id");
    }

    private List<Path> files(String suffix) throws IOException {
        try (Stream<Path> files = Files.list(scratch.resolve("member"))) {
            return files.filter(file -> file.toString().endsWith(suffix)).toList();
        }
    }

    private long digest() {
        return member.machine().digest(new LocalMember.At(1, Instant.EPOCH)).getAsLong();
    }

    @Test
    void reads_on_the_leader_see_the_earlier_state_while_a_large_transaction_is_applied() throws Exception {
        member.setCommandBytesMax(1_000);
        gate.acquire();
        CompletableFuture<Long> update = inBackground(() -> member.update("UPDATE t SET v = zeroblob(5000)"));
        awaitAppliedAhead(1);
        for (Consistency consistency : Consistency.values()) {
            assertThat(values(member, consistency, "SELECT v FROM t")).containsExactly("old");
        }
        assertThat(update).isNotDone();
        gate.release();
        assertThat(update.join()).isEqualTo(1);
        assertThat(values(member, Consistency.LOCAL, "SELECT length(v) FROM t")).containsExactly(5_000L);
    }

    @Test
    void reads_do_not_wait_for_a_slow_statement_whose_effects_are_small() throws Exception {
        String indexes = "SELECT name FROM pragma_index_list('t')";
        member.machine().setStagingTimes(0, NEVER);
        gate.acquire();
        CompletableFuture<Long> create = inBackground(() -> member.update("CREATE INDEX i ON t(v)"));
        awaitAppliedAhead(1);
        assertThat(values(member, Consistency.LINEARIZABLE, indexes)).isEmpty();
        gate.release();
        create.join();
        assertThat(values(member, Consistency.LOCAL, indexes)).containsExactly("i");
        assertThat(member.update("UPDATE t INDEXED BY i SET v = 'new' WHERE v = 'old'"))
                .isEqualTo(1);
    }

    @Test
    void a_local_read_does_not_wait_for_a_member_that_is_behind_at_the_last_command() throws Exception {
        Request last = last(7, 1);
        gate.acquire();
        member.append(chunk(BASE, 7, 0, put(1, "new")));
        awaitAppliedAhead(1);
        CompletableFuture<Reply> answer = member.propose(last);
        assertThat(values(member)).containsExactly("old");
        gate.release();
        assertThat(answer.join().hasCommitted()).isTrue();
        assertThat(values(member)).containsExactly("new");
    }

    @Test
    void the_digest_covers_only_committed_rows() throws Exception {
        long before = digest();
        member.append(chunk(BASE, 7, 0, put(1, "new")));
        awaitAppliedAhead(1);
        assertThat(digest()).isEqualTo(before);
        member.append(last(7, 1));
        assertThat(digest()).isNotEqualTo(before);
    }

    @Test
    void chunks_take_no_space_in_the_database_and_their_file_is_deleted() throws IOException {
        member.setCommandBytesMax(50_000);
        member.update("UPDATE t SET v = randomblob(1000000)");
        long bytes = member.query("SELECT page_count * page_size AS n FROM pragma_page_count, pragma_page_size")
                .get(0)
                .getLong("n");
        assertThat(bytes).isBetween(1_000_000L, 1_200_000L);
        assertThat(files(".tmp")).isEmpty();
    }

    @Test
    void a_receipt_that_was_applied_ahead_has_the_log_time_of_the_last_command() throws Exception {
        member.append(chunk(
                BASE,
                7,
                0,
                encode(Effect.newBuilder().setReceipt(Receipt.newBuilder().setCaller(5)))));
        awaitAppliedAhead(1);
        member.machine().apply(new LocalMember.At(member.slot() + 1, Instant.ofEpochMilli(1_234)), last(7, 1));
        member.machine().executed(member.slot() + 1, List.of());
        assertThat(Contents.of(member).get("paxos_receipt"))
                .filteredOn(row -> row.getCells(0).getInteger() == 5)
                .extracting(row -> row.getCells(3).getInteger())
                .containsExactly(1_234L);
    }

    @Test
    void receipts_expire_after_a_day_of_log_time_however_few_batches_follow() {
        assertThat(Contents.of(member).get("paxos_receipt")).hasSize(1);
        Instant later = LocalMember.LOG_TIME.plus(Duration.ofHours(25));
        member.machine().apply(new LocalMember.At(member.slot() + 1, later), last(0, 0));
        member.machine().executed(member.slot() + 1, List.of());
        assertThat(Contents.of(member).get("paxos_receipt")).isEmpty();
    }

    @Test
    void a_repeated_chunk_replaces_the_one_that_was_applied_ahead() throws Exception {
        member.append(chunk(BASE, 7, 0, put(2, "replaced")));
        awaitAppliedAhead(1);
        member.append(chunk(BASE, 7, 0, put(3, "repeated")));
        member.append(last(7, 1));
        assertThat(values(member)).containsExactly("old", "repeated");
    }

    @Test
    void chunks_that_the_last_command_does_not_count_have_no_effect() throws Exception {
        member.append(chunk(BASE, 7, 0, put(2, "counted")));
        member.append(chunk(BASE, 7, 1, put(3, "extra")));
        awaitAppliedAhead(2);
        member.append(last(BASE, 7, 1, put(4, "tail")));
        assertThat(values(member)).containsExactly("old", "counted", "tail");
    }

    @Test
    void a_missing_chunk_rejects_the_batch_and_keeps_the_other_chunks() throws Exception {
        member.append(chunk(BASE, 7, 0, put(2, "first")));
        awaitAppliedAhead(1);
        assertThat(member.append(last(7, 2)).getRefused()).isEqualTo("its effects are malformed: chunk 1 is missing");
        assertThat(values(member)).containsExactly("old");
        member.append(chunk(BASE, 7, 1, put(3, "second")));
        member.append(last(7, 2));
        assertThat(values(member)).containsExactly("old", "first", "second");
    }

    @Test
    void another_batch_rolls_back_a_schema_change_that_was_applied_ahead() throws Exception {
        member.append(chunk(BASE, 7, 0, statement("DROP TABLE t")));
        awaitAppliedAhead(1);
        member.append(last(BASE, 0, 0, put(2, "winner")));
        assertThat(member.append(last(7, 1)).hasConflict()).isTrue();
        assertThat(values(member)).containsExactly("old", "winner");
    }

    @Test
    void a_transaction_on_a_new_leader_interrupts_the_work_for_an_earlier_leader() throws Exception {
        member.append(chunk(BASE, 7, 0, put(2, "lost")));
        member.append(chunk(BASE, 7, 1, statement(ENDLESS)));
        awaitAppliedAhead(1);
        member.update("INSERT INTO t VALUES(3, 'new leader')");
        assertThat(values(member)).containsExactly("old", "new leader");
    }

    @Test
    void the_leader_discards_abandoned_chunks_so_that_the_journal_can_be_trimmed() throws Exception {
        member.append(chunk(BASE, 7, 0, put(2, "abandoned")));
        long slot = member.slot();
        member.machine().checkpoint();
        assertThat(member.machine().durableSlot()).isEqualTo(STORED_SLOT);
        member.machine().setStagingTimes(NEVER, 0);
        Await.until("the slot is durable", () -> {
            member.machine().checkpoint();
            return member.machine().durableSlot() > slot;
        });
        assertThat(files(".tmp")).isEmpty();
        assertThat(values(member)).containsExactly("old");
    }

    @Test
    void a_member_that_closes_during_a_batch_executes_its_chunks_again() throws Exception {
        member.append(chunk(BASE, 7, 0, put(2, "staged")));
        awaitAppliedAhead(1);
        member.close();
        member = start();
        assertThat(member.slot()).isEqualTo(STORED_SLOT);
        assertThat(values(member)).containsExactly("old");
        member.append(last(7, 1));
        assertThat(values(member)).containsExactly("old", "staged");
    }

    @Test
    void a_snapshot_has_the_chunks_even_if_their_batch_is_applied_before_it_is_written() throws Exception {
        member.append(chunk(BASE, 7, 0, put(2, "in the snapshot")));
        awaitAppliedAhead(1);
        long slot = member.slot();
        Snapshot snapshot = member.machine().snapshot();
        member.append(chunk(BASE, 7, 1, put(3, "in the log")));
        member.append(last(7, 2));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        snapshot.writeTo(out);
        assertThat(files(".tmp")).isEmpty();

        try (LocalMember other = new LocalMember(scratch.resolve("other"), log)) {
            other.machine().install(slot, List.of(), new ByteArrayInputStream(out.toByteArray()));
            assertThat(values(other)).containsExactly("old");
        }
        try (LocalMember other = new LocalMember(scratch.resolve("other"), log)) {
            other.catchUp();
            assertThat(values(other)).containsExactly("old", "in the snapshot", "in the log");
        }
    }

    @Test
    void an_installed_snapshot_ends_the_background_work() throws Exception {
        member.append(chunk(BASE, 7, 0, put(2, "lost")));
        awaitAppliedAhead(1);
        try (LocalMember other = new LocalMember(scratch.resolve("other"), log)) {
            other.append(last(BASE, 0, 0, put(3, "winner")));
            member.install(other);
        }
        assertThat(files(".tmp")).isEmpty();
        member.update("INSERT INTO t VALUES(4, 'later')");
        assertThat(values(member)).containsExactly("old", "winner", "later");
    }

    @Test
    @Tag("slow")
    void the_journal_is_trimmed_after_a_large_transaction_even_if_no_other_follows() throws Exception {
        MemoryStorage journal = new MemoryStorage();
        try (SqlDatabase database = SqlDatabase.builder(scratch.resolve("node"))
                .member(1, Membership.of("1=local:1"))
                .node(node -> node.storage(journal)
                        .transport(new LocalNetwork(1).transport(1))
                        .retention(Retention.defaults().withSnapshotEveryBytes(2 << 20)))
                .start()) {
            database.migrate("1", "CREATE TABLE t(v)");
            long before = database.node().status().log().executedSlot();
            database.migrate(
                    "2",
                    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 32)"
                            + " INSERT INTO t SELECT zeroblob(1000000) FROM n");
            // At most four chunks are in flight, so they take at least eight slots.
            Await.until("the chunks are trimmed", () -> journal.trimmedUpTo(1) >= before + 8);
        }
    }

    @Test
    @Tag("slow")
    void all_members_serve_embedded_and_remote_reads_while_they_apply_an_endless_statement() {
        Timing patient = Trio.STABLE.withCallDeadline(Duration.ofMinutes(2));
        try (Trio trio = Trio.overTcp(scratch.resolve("trio"), builder -> builder.node(node -> node.timing(patient)))) {
            SqlDatabase first = trio.member(1);
            first.migrate("1", "CREATE TABLE t(v); INSERT INTO t VALUES('old')");
            long base = first.read(
                    Consistency.LINEARIZABLE,
                    connection -> new StatementCache(connection)
                            .value("SELECT batch FROM paxos_format")
                            .getInteger());
            @SuppressWarnings("unchecked") // These are the node's types.
            PaxosNode<Request, Reply> node = (PaxosNode<Request, Reply>) first.node();
            node.propose(chunk(base, 7, 0, statement(ENDLESS))).join();

            try (SqlClient client = SqlClient.connect(trio.addresses())) {
                for (Consistency consistency : List.of(Consistency.LINEARIZABLE, Consistency.LOCAL)) {
                    for (int id = 1; id <= 3; id++) {
                        assertThat(trio.member(id).query(consistency, "SELECT v FROM t"))
                                .hasToString("[{v='old'}]");
                    }
                    assertThat(client.query(consistency, "SELECT v FROM t")).hasToString("[{v='old'}]");
                }
            }
            first.migrate("2", "UPDATE t SET v = 'new'");
            for (int id = 1; id <= 3; id++) {
                assertThat(trio.member(id).query(Consistency.LINEARIZABLE, "SELECT v FROM t"))
                        .hasToString("[{v='new'}]");
            }
        }
    }

    /** The model keeps the chunks in a map, and applies nothing before their batch. */
    @Test
    @Tag("slow")
    void random_chunks_and_batches_have_the_outcome_that_the_chunks_alone_decide() throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        Map<List<Integer>, String> chunks = new HashMap<>();
        List<Object> expected = new ArrayList<>(List.of("old", "", "", ""));
        member.update("INSERT INTO t VALUES(2, ''), (3, ''), (4, '')");
        long base = BASE + 1;
        for (int slot = 0; slot < 300; slot++) {
            List<Request> commands = new ArrayList<>();
            List<Boolean> accepted = new ArrayList<>();
            do {
                int id = random.nextInt(2);
                int index = random.nextInt(3);
                if (random.nextInt(4) > 0) {
                    String value = random.nextInt(10) == 0 ? "invalid" : slot + "." + commands.size();
                    ByteString effects = value.equals("invalid") ? statement("DROP TABLE none") : put(index + 2, value);
                    commands.add(chunk(base, id, index, effects));
                    chunks.put(List.of(id, index), value);
                    accepted.add(true);
                } else {
                    commands.add(last(base, id, index + 1, ByteString.EMPTY));
                    List<String> parts = Stream.of(0, 1, 2)
                            .limit(index + 1)
                            .map(part -> chunks.getOrDefault(List.of(id, part), "invalid"))
                            .toList();
                    accepted.add(!parts.contains("invalid"));
                    if (!parts.contains("invalid")) {
                        for (int part = 0; part < parts.size(); part++) {
                            expected.set(part + 1, parts.get(part));
                        }
                        chunks.clear();
                        base++;
                    }
                }
            } while (random.nextInt(3) == 0);
            log.add(commands);
            assertThat(member.catchUp().stream().map(Reply::hasCommitted)).containsExactlyElementsOf(accepted);
            assertThat(values(member)).isEqualTo(expected);
            if (random.nextInt(20) == 0) {
                member.close();
                member = start();
                member.catchUp();
            }
        }
        assertThat(base).isGreaterThan(20);
    }
}
