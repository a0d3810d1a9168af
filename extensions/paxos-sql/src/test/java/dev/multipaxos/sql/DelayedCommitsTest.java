package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Chunk;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.store.Readers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests a follower that lets small slots share one SQLite transaction. Its timer is set to a day. */
class DelayedCommitsTest {
    private static final int WAL_FRAME_BYTES = 24 + 4_096;

    private final List<List<Request>> log = new ArrayList<>();
    private volatile Consumer<String> onCrashPoint = point -> {};
    private Path scratch;
    private LocalMember leader;
    private LocalMember follower;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        scratch = directory;
        // A member starts as a leader, and catches up with a read that would commit delayed slots. Its first
        // transaction waits for that read.
        follower = new LocalMember(scratch.resolve("follower"), log, point -> onCrashPoint.accept(point));
        follower.upgrade();
        follower.migrate("1", "CREATE TABLE t(v)");
        leader = LocalMember.upgraded(scratch.resolve("leader"), log);
        follower.machine().setCommitDelay(TimeUnit.DAYS.toNanos(1));
        follower.setFollows(true);
    }

    @AfterEach
    void close() {
        leader.close();
        follower.close();
    }

    private void insert(int rows) {
        for (int row = 0; row < rows; row++) {
            leader.update("INSERT INTO t VALUES(?)", row);
        }
        follower.catchUp();
    }

    /** Counts the rows that the follower has committed, without making it commit more. */
    private long committedRows() {
        try (Readers.Reader reader = follower.machine().readers().begin()) {
            return new StatementCache(reader.connection())
                    .value("SELECT count(*) FROM t")
                    .getInteger();
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    private List<Path> files(String member) throws IOException {
        try (Stream<Path> files = Files.list(scratch.resolve(member))) {
            return files.filter(Files::isRegularFile).toList();
        }
    }

    private long walFrames(String member) throws IOException {
        return files(member).stream()
                        .filter(file -> file.toString().endsWith("-wal"))
                        .mapToLong(file -> file.toFile().length())
                        .sum()
                / WAL_FRAME_BYTES;
    }

    private Batch.Builder lastBatch() {
        return log.get(log.size() - 1).get(0).getBatch().toBuilder();
    }

    @Test
    void a_follower_writes_each_page_once_for_many_slots() throws IOException {
        long ofLeader = walFrames("leader");
        long ofFollower = walFrames("follower");
        insert(20);

        assertThat(follower.query("SELECT * FROM t")).hasSize(20);
        assertThat(walFrames("follower") - ofFollower).isEqualTo(5);
        assertThat(walFrames("leader") - ofLeader).isEqualTo(20 * 5);
    }

    @Test
    void a_delayed_slot_counts_as_applied_but_not_as_durable() {
        long stored = follower.slot();
        insert(2);

        follower.machine().awaitBatch(lastBatch().getBase() + 1, Duration.ofDays(1));
        follower.machine().checkpoint();
        assertThat(follower.machine().durableSlot()).isEqualTo(stored);

        assertThat(follower.query("SELECT * FROM t")).hasSize(2);
        follower.machine().checkpoint();
        assertThat(follower.machine().durableSlot()).isEqualTo(stored + 2);
    }

    @Test
    void the_timer_commits_the_last_slots_and_lets_a_new_leader_write() throws Exception {
        leader.update("INSERT INTO t VALUES(1)");
        leader.update("INSERT INTO t VALUES(2)");
        follower.machine().setCommitDelay(TimeUnit.MILLISECONDS.toNanos(200));
        follower.catchUp();
        follower.setFollows(false);

        Await.until("the rows are committed", () -> committedRows() == 2);
        assertThat(follower.update("UPDATE t SET v = 0")).isEqualTo(2);
    }

    @Test
    void a_slot_commits_at_once_after_a_pause_or_on_a_new_leader() {
        insert(1);
        follower.setFollows(false);
        insert(1);
        assertThat(committedRows()).isEqualTo(2);

        follower.setFollows(true);
        follower.machine().setCommitDelay(0);
        insert(1);
        assertThat(committedRows()).isEqualTo(3);
    }

    @Test
    void earlier_slots_are_committed_before_a_batch_that_may_take_long() {
        List<Long> visible = new ArrayList<>();
        onCrashPoint = point -> {
            if (point.equals("a batch is applied") || point.equals("a chunk is stored")) {
                visible.add(committedRows());
            }
        };
        insert(1);
        leader.update("INSERT INTO t VALUES(zeroblob(2000))");
        insert(1);
        leader.update("INSERT INTO t VALUES('from a leader that sends no hint')");
        Request withoutHint =
                Request.newBuilder().setBatch(lastBatch().clearQuick()).build();
        log.set(log.size() - 1, List.of(withoutHint));
        insert(1);
        log.add(List.of(chunkOnLastBatch()));
        follower.catchUp();

        assertThat(visible).containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
    }

    private Request chunkOnLastBatch() {
        Chunk.Builder chunk = Chunk.newBuilder().setBase(lastBatch().getBase() + 1);
        return Request.newBuilder()
                .setChunk(chunk.setId(7).setEffects(lastBatch().getEffects()))
                .build();
    }

    @Test
    void a_rejected_batch_undoes_only_its_own_rows_even_if_a_chunk_follows_in_its_slot() {
        insert(2);
        Batch.Builder malformed = lastBatch().setBase(lastBatch().getBase() + 1);
        malformed.setEffects(malformed.getEffects().concat(ByteString.copyFrom(new byte[] {0})));
        log.add(List.of(Request.newBuilder().setBatch(malformed).build(), chunkOnLastBatch()));

        assertThat(follower.catchUp()).extracting(Reply::hasRefused).containsExactly(true, false);
        assertThat(follower.query("SELECT * FROM t")).hasSize(2);
        insert(1);
        assertThat(follower.query("SELECT * FROM t")).hasSize(3);
        assertThat(Contents.of(follower)).isEqualTo(Contents.of(leader));
    }

    @Test
    void a_snapshot_has_the_delayed_slots() throws IOException {
        insert(2);
        try (LocalMember joiner = new LocalMember(scratch.resolve("joiner"), log)) {
            joiner.install(follower);
            assertThat(joiner.query("SELECT * FROM t")).hasSize(2);
        }
    }

    @Test
    void a_follower_with_delayed_slots_installs_a_snapshot_and_continues() throws IOException {
        insert(1);
        leader.update("INSERT INTO t VALUES('skipped')");
        follower.install(leader);
        insert(1);

        assertThat(follower.query("SELECT * FROM t")).hasSize(3);
    }

    @Test
    void closing_commits_the_delayed_slots() throws IOException {
        insert(2);
        follower.close();
        follower = new LocalMember(scratch.resolve("follower"), log);

        assertThat(follower.slot()).isEqualTo(leader.slot());
        assertThat(Contents.of(follower)).isEqualTo(Contents.of(leader));
    }

    @Test
    void a_failed_commit_stops_the_member_and_is_repeated_after_a_restart() throws IOException {
        insert(2);
        onCrashPoint = point -> {
            throw new IllegalStateException("the disk has failed");
        };
        assertThatThrownBy(follower::dump).isInstanceOf(StoreFailedException.class);
        onCrashPoint = point -> {};
        assertThatThrownBy(follower::dump).isInstanceOf(StoreFailedException.class);
        assertThatThrownBy(() -> insert(1)).isInstanceOf(StoreFailedException.class);

        follower.close();
        follower = new LocalMember(scratch.resolve("follower"), log);
        follower.catchUp();
        assertThat(Contents.of(follower)).isEqualTo(Contents.of(leader));
    }

    @Test
    void a_read_whose_commit_runs_out_of_memory_stops_the_member_instead_of_hiding_slots() {
        insert(2);
        onCrashPoint = point -> {
            throw new OutOfMemoryError("injected");
        };
        assertThatThrownBy(follower::dump).isInstanceOf(StoreFailedException.class);
        onCrashPoint = point -> {};
        assertThatThrownBy(follower::dump).isInstanceOf(StoreFailedException.class);
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "copies files while SQLite has locked them")
    void a_crash_at_any_point_leaves_complete_slots() throws IOException {
        List<Path> copies = new ArrayList<>();
        onCrashPoint = point -> copies.add(copyOfFollower("copy-" + copies.size()));
        insert(2);
        log.add(List.of());
        insert(1);
        follower.query("SELECT * FROM t");
        onCrashPoint = point -> {};

        List<Long> lostSlots = new ArrayList<>();
        for (Path copy : copies) {
            try (LocalMember restarted = new LocalMember(copy, log)) {
                lostSlots.add(leader.slot() - restarted.slot());
                assertThat(restarted.entries())
                        .extracting(Entry::value)
                        .containsExactly(Bytes.utf8("slot " + restarted.slot()));
                restarted.catchUp();
                assertThat(Contents.of(restarted)).isEqualTo(Contents.of(leader));
            }
        }
        assertThat(lostSlots).containsOnly(4L, 0L);
    }

    private Path copyOfFollower(String name) {
        try {
            Path copy = Files.createDirectory(scratch.resolve(name));
            for (Path file : files("follower")) {
                Files.copy(file, copy.resolve(file.getFileName()));
            }
            return copy;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
