package dev.multipaxos.sql;

import static dev.multipaxos.sql.StoredFiles.series;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.leader.Timeouts;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Chunk;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs staged batches, compactions and delayed commits together, with crashes, leader changes and snapshots. A seed
 * decides the steps, and the background threads interleave with them freely. {@code -Dsql.firstSeed} and {@code
 * -Dsql.seeds} select other seeds.
 */
@Tag("slow")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "copies files while SQLite has locked them")
class CombinedFaultsTest {
    private static final int ROUNDS = 4;
    private static final int STEPS = 60;
    private static final String CAUGHT_UP = "the copy has caught up";

    /** At these crash points, the compaction's thread changes no file. */
    private static final Set<String> BETWEEN_STEPS =
            Set.of("free pages are returned", "the database is copied", "the copy is verified", CAUGHT_UP);

    /** The files that a crash would leave. */
    private record Image(Path directory, long durableSlot) {}

    private final List<List<Request>> log = new ArrayList<>();
    private final List<Integer> commitSlots = new ArrayList<>();
    private final List<Member> members = new ArrayList<>();
    private final AtomicInteger finishedCopies = new AtomicInteger();

    @TempDir
    private Path scratch;

    private int leader;

    /** A member from one start until its crash. */
    private final class Member {
        final Path directory;
        final LocalMember local;
        CompletableFuture<?> compaction = CompletableFuture.completedFuture(true);
        volatile @Nullable Image duringCompaction;

        Member(Image image) throws IOException {
            Duration never = Duration.ofHours(1);
            directory = image.directory();
            local = new LocalMember(directory, log, this::reached, new Timeouts(never, never, never));
            local.setFollows(true);
            local.machine().setCommitDelay(TimeUnit.MILLISECONDS.toNanos(50));
            assertThat(local.slot()).isGreaterThanOrEqualTo(image.durableSlot());
        }

        private void reached(String moment) {
            if (BETWEEN_STEPS.contains(moment)) {
                finishedCopies.addAndGet(moment.equals(CAUGHT_UP) ? 1 : 0);
                duringCompaction = image();
            }
        }

        private Image image() {
            synchronized (local) { // This keeps the apply thread away.
                try {
                    Path copy = Files.createTempDirectory(scratch, "member");
                    for (String name : StoredFiles.names(directory)) {
                        Files.copy(directory.resolve(name), copy.resolve(name));
                    }
                    return new Image(copy, local.machine().durableSlot());
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }

        void compact() {
            if (compaction.isDone()) {
                compaction.join();
                duringCompaction = null;
                compaction = CompletableFuture.runAsync(local.machine()::compact, task -> new Thread(task).start());
            }
        }

        /** Ends this member. A running compaction crashes at its last crash point, if it has reached one. */
        Image crash() {
            Image image = compaction.isDone() ? image() : duringCompaction;
            local.close();
            compaction.join();
            return image != null ? image : image();
        }

        void assertSeesItsSlots() {
            assertThat(local.query("SELECT n FROM counter").get(0).getLong("n"))
                    .isEqualTo(commitSlots.stream()
                            .filter(slot -> slot <= local.slot())
                            .count());
        }
    }

    static LongStream seeds() {
        long first = Long.getLong("sql.firstSeed", 1);
        return LongStream.range(first, first + Long.getLong("sql.seeds", 1));
    }

    @AfterEach
    void close() {
        members.forEach(Member::crash);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void members_agree_and_every_read_sees_the_applied_slots(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        for (int id = 0; id < 3; id++) {
            members.add(new Member(new Image(scratch.resolve("first-" + id), 0)));
        }
        leader().upgrade();
        elect(0);
        leader().migrate("1", """
                CREATE TABLE counter(n); INSERT INTO counter VALUES(0);
                CREATE TABLE bulk(v); CREATE TABLE audit(id INTEGER PRIMARY KEY AUTOINCREMENT, what);
                CREATE TABLE t(v); CREATE TRIGGER note AFTER INSERT ON t
                BEGIN INSERT INTO audit(what) VALUES(random()); END
                """);
        for (int round = 0; round < ROUNDS; round++) {
            write(200_000, series(3_000) + "INSERT INTO bulk SELECT printf('%0250d', i) FROM n");
            write(200_000, "DELETE FROM bulk WHERE rowid % 2 = 0 OR rowid < (SELECT max(rowid) - 3000 FROM bulk)");
            for (Member member : members) {
                member.local.catchUp();
                member.compact();
            }
            for (int step = 0; step < STEPS; step++) {
                step(random, round > 0);
            }
            write(1_000, "DELETE FROM t WHERE rowid % 2 = 0"); // This discards abandoned chunks.
            assertAllAgree();
        }
        assertThat(finishedCopies).hasPositiveValue();
        try (LocalMember reference = LocalMember.upgraded(scratch.resolve("reference"), log)) {
            assertThat(Contents.of(leader())).isEqualTo(Contents.of(reference));
        }
    }

    private LocalMember leader() {
        return members.get(leader).local;
    }

    private void elect(int id) {
        leader().setFollows(true);
        leader = id;
        leader().catchUp();
        leader().setFollows(false);
    }

    private void write(int commandBytes, String statement) {
        leader().setCommandBytesMax(commandBytes);
        leader().transact(sql -> sql.update("UPDATE counter SET n = n + 1") + sql.update(statement));
        commitSlots.add(log.size());
    }

    private void step(SplittableRandom random, boolean withFaults) throws IOException {
        int id = random.nextInt(members.size());
        Member member = members.get(id);
        switch (random.nextInt(withFaults ? 20 : 18)) {
            case 0, 1, 2, 3 -> write(1_000, "INSERT INTO t VALUES(random())");
            case 4, 5 -> write(1_000, series(3) + "INSERT INTO t SELECT randomblob(900) FROM n");
            case 6 ->
                write(1_000, random.nextBoolean() ? "DROP INDEX IF EXISTS i" : "CREATE INDEX IF NOT EXISTS i ON t(v)");
            case 7 -> abandonChunk(random.nextLong());
            case 8, 9, 10, 11, 12 -> member.local.executeUpTo(log.size() - random.nextInt(4));
            case 13, 14 -> member.assertSeesItsSlots();
            case 15 -> member.local.machine().checkpoint();
            case 16 -> member.compact();
            case 17 -> elect(id);
            case 18 -> {
                members.set(id, new Member(member.crash()));
                elect(leader);
            }
            default -> {
                LocalMember sender = members.get((id + 1) % members.size()).local;
                if (sender.slot() > member.local.slot()) {
                    member.local.install(sender);
                }
            }
        }
    }

    /** Appends a chunk of a deposed leader, which repeats the effects of the last batch. */
    private void abandonChunk(long id) {
        Batch last = log.get(commitSlots.get(commitSlots.size() - 1) - 1).get(0).getBatch();
        Chunk.Builder chunk =
                Chunk.newBuilder().setBase(last.getBase() + 1).setId(id).setEffects(last.getEffects());
        assertThat(leader().append(Request.newBuilder().setChunk(chunk).build()).hasCommitted())
                .isTrue();
    }

    private void assertAllAgree() {
        members.forEach(member -> member.local.catchUp());
        for (Member member : members) {
            member.compaction.join();
            member.assertSeesItsSlots();
        }
        var expected = Contents.of(leader());
        assertThat(members)
                .allSatisfy(member -> assertThat(Contents.of(member.local)).isEqualTo(expected));
    }
}
