package dev.multipaxos.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StopSafety;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.tools.StoreMember.Kind;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;

/**
 * Damages the real stores of three running members whose journals are trimmed, and restarts them all. Each acknowledged
 * row must be there, or a member must refuse to serve, with advice that leads to the rows. The seed chooses the members
 * and the number of writes; {@code -Dseed=N} changes it.
 */
@Timeout(300)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "open files cannot be deleted or moved")
class DamagedStoresTest {
    private static final List<Integer> ALL = List.of(1, 2, 3);
    private static final long SEED = Long.getLong("seed", 1);

    record Scenario(Kind kind, StoreDamage damage, boolean hitsAll, long seed) {
        boolean isRepairable() {
            return kind == Kind.SQL || damage == StoreDamage.TABLES_DELETED || damage == StoreDamage.TABLES_MOVED;
        }
    }

    @TempDir
    private Path directory;

    private final List<String> addresses = Ports.freeAddresses(3);
    private final Map<Integer, StoreMember> running = new TreeMap<>();
    private final Statistics statistics = new Statistics();
    private long rows;

    static List<Scenario> sample() {
        return List.of(
                new Scenario(Kind.NODE, StoreDamage.TABLES_DELETED, true, SEED),
                new Scenario(Kind.HOST, StoreDamage.FILES_MOVED_AND_BACK, true, SEED),
                new Scenario(Kind.RANGES, StoreDamage.FILES_DELETED, true, SEED),
                new Scenario(Kind.SQL, StoreDamage.FILES_MOVED_AND_BACK_AFTER_THE_STOP, true, SEED));
    }

    static List<Scenario> matrix() {
        SplittableRandom seeds = new SplittableRandom(SEED);
        List<Scenario> all = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            for (StoreDamage damage : StoreDamage.values()) {
                all.add(new Scenario(kind, damage, false, seeds.nextInt()));
                all.add(new Scenario(kind, damage, true, seeds.nextInt()));
            }
        }
        return all;
    }

    @ParameterizedTest
    @MethodSource("sample")
    @Tag("slow")
    void acknowledged_rows_survive_a_sample_of_damages(Scenario scenario) throws IOException {
        run(scenario);
    }

    @ParameterizedTest
    @MethodSource("matrix")
    @Tag("extended")
    void acknowledged_rows_survive_every_damage_to_every_kind_of_store(Scenario scenario) throws IOException {
        run(scenario);
    }

    private void run(Scenario scenario) throws IOException {
        SplittableRandom random = new SplittableRandom(scenario.seed());
        Kind kind = scenario.kind();
        StoreDamage damage = scenario.damage();
        List<Integer> victims = scenario.hitsAll() ? ALL : List.of(random.nextInt(1, 4));
        List<Path> stores =
                victims.stream().map(id -> StoreMember.store(kind, home(id))).toList();
        ALL.forEach(id -> start(kind, id));
        Await.until(
                "the members are ready",
                () -> ALL.stream().allMatch(id -> health(id).isReady()));
        member(1).create().run();
        writeUntilTrimmed();
        awaitEqualStores();
        for (Path store : stores) {
            StoreDamage.keepEarlierCopy(store);
        }
        writeUntilTrimmed();
        write(random.nextInt(4));
        awaitSafeToStop();

        statistics.getAndResetTickerCount(TickerType.COMPACT_WRITE_BYTES);
        for (Path store : stores) {
            damage.applyTo(store);
        }
        try {
            serveOn(scenario, victims, stores, random);
        } catch (AssertionError | RuntimeException e) {
            if (!hasRocksFailed()) {
                throw e;
            }
        }
        if (hasRocksFailed()) {
            recoverFromFailedWrite(scenario, stores);
            return;
        }
        boolean isWhole = scenario.isRepairable() || damage == StoreDamage.FILES_MOVED_AND_BACK;
        if (!isWhole && scenario.hitsAll() && damage == StoreDamage.FILES_DELETED) {
            assertUnsafe(victims, member(1).safety().get());
            return; // The advice is to stop none, and the running members have shown all rows.
        }

        Map<Integer, Long> executed = new TreeMap<>();
        victims.forEach(id -> executed.put(id, member(id).executed().getAsLong()));
        stopAll();
        if (damage == StoreDamage.FILES_MOVED_AND_BACK_AFTER_THE_STOP) {
            moveBack(stores);
        } else if (!isWhole) {
            followAdvice(kind, victims, executed);
        }
        ALL.forEach(id -> start(kind, id));
        awaitSafeToStop();
        assertRows();
    }

    private void serveOn(Scenario scenario, List<Integer> victims, List<Path> stores, SplittableRandom random)
            throws IOException {
        if (scenario.isRepairable()) {
            awaitSafeToStop();
            writeUntilTrimmed();
            writeUntilTrimmed(); // Now only the repaired files have the rows of the first round.
        } else {
            assertUnsafe(victims, member(random.nextInt(1, 4)).safety().get());
            write(random.nextInt(8, 16)); // This many rows make a flush due.
        }
        if (scenario.damage() == StoreDamage.FILES_MOVED_AND_BACK) {
            moveBack(stores);
            awaitSafeToStop();
            writeUntilTrimmed();
        }
        assertRows();
    }

    private boolean hasRocksFailed() {
        return statistics.getTickerCount(TickerType.ERROR_HANDLER_BG_ERROR_COUNT) > 0;
    }

    /** If the damage meets a running flush or compaction, RocksDB refuses all writes, and the member stops. */
    private void recoverFromFailedWrite(Scenario scenario, List<Path> stores) throws IOException {
        stopAll();
        statistics.getAndResetTickerCount(TickerType.ERROR_HANDLER_BG_ERROR_COUNT);
        if (scenario.damage().deletes()) {
            assumeFalse(scenario.hitsAll(), "the advice is to restore a backup");
            Files.move(stores.get(0), directory.resolve("damaged"));
        } else {
            moveBack(stores);
        }
        ALL.forEach(id -> start(scenario.kind(), id));
        awaitSafeToStop();
        long found = member(1).writeAndCount().getAsLong();
        assertThat(found)
                .as("the rows, with or without a write that has failed")
                .isBetween(rows + 1, rows + 2);
        rows = found;
        assertRows();
    }

    /**
     * Starts the damaged members without the others, so that none of them can fetch the rows. A member need not refuse
     * if a compaction has met the damage and has written its lost tables again, so that it still has all its slots.
     */
    private void followAdvice(Kind kind, List<Integer> victims, Map<Integer, Long> executed) throws IOException {
        boolean hasCompacted = statistics.getTickerCount(TickerType.COMPACT_WRITE_BYTES) > 0;
        Map<Path, String> refusals = new TreeMap<>();
        for (int id : victims) {
            Path store = StoreMember.store(kind, home(id));
            long slots = Objects.requireNonNull(executed.get(id));
            try {
                start(kind, id);
                Await.until(
                        "member " + id + " refuses to serve",
                        () -> refusesToServe(id)
                                || (hasCompacted && member(id).executed().getAsLong() >= slots));
                if (refusesToServe(id)) {
                    refusals.put(store, health(id).problems().toString());
                }
            } catch (PaxosException | UncheckedIOException e) {
                refusals.put(store, String.valueOf(e.getMessage()));
            }
        }
        stopAll();
        for (Map.Entry<Path, String> refusal : refusals.entrySet()) {
            if (victims.equals(ALL)) {
                assertThat(refusal.getValue()).containsPattern("put .+ back");
                StoreDamage.moveBack(refusal.getKey());
            } else if (!refusal.getValue().contains("Start the")) {
                assertThat(refusal.getValue()).containsPattern("move .+ away");
                Files.move(refusal.getKey(), directory.resolve("damaged"));
            }
        }
    }

    private boolean refusesToServe(int id) {
        return Stream.of(Reason.REBUILDING, Reason.GROUPS_REBUILDING, Reason.GROUPS_STOPPED)
                .anyMatch(health(id)::has);
    }

    private void assertUnsafe(List<Integer> victims, StopSafety safety) {
        for (int id : victims) {
            assertThat(safety.isSafeToStop(id))
                    .as("member %d is safe to stop", id)
                    .isFalse();
            assertThat(health(id).has(Reason.STORAGE_DAMAGED))
                    .as("%s", health(id))
                    .isTrue();
            if (victims.equals(ALL)) {
                assertThat(safety.unsafe().get(id)).contains("stop none");
            }
        }
    }

    private void assertRows() {
        for (int id : ALL) {
            long found = member(id).writeAndCount().getAsLong();
            rows++;
            assertThat(found).as("the rows of member %d", id).isEqualTo(rows);
        }
    }

    /** A host trims its journal even while a group lacks its first slot. Such a store would have nothing to lose. */
    private void awaitEqualStores() {
        Await.until(
                "every member has executed the rows",
                () -> ALL.stream()
                                .map(id -> member(id).executed().getAsLong())
                                .distinct()
                                .count()
                        == 1);
    }

    private void awaitSafeToStop() {
        Await.until("each member is safe to stop", () -> {
            assertThat(hasRocksFailed()).isFalse();
            return ALL.stream().allMatch(member(1).safety().get()::isSafeToStop);
        });
    }

    private void write(int count) {
        for (int i = 0; i < count; i++) {
            assertThat(hasRocksFailed()).isFalse();
            member(1).write().run();
            rows++;
        }
    }

    /** Writes until only the stores have the rows that exist now. */
    private void writeUntilTrimmed() throws IOException {
        List<Path> segments = new ArrayList<>();
        for (int id : ALL) {
            segments.addAll(Directories.list(StoreMember.journal(home(id))));
        }
        segments.removeIf(file -> !String.valueOf(file.getFileName()).matches("journal-.*\\.log"));
        assertThat(segments).isNotEmpty();
        Await.until("the journals are trimmed", () -> {
            write(1);
            return segments.stream().noneMatch(Files::exists);
        });
    }

    private static void moveBack(List<Path> stores) throws IOException {
        for (Path store : stores) {
            StoreDamage.moveBack(store);
        }
    }

    private Path home(int id) {
        return directory.resolve("member-" + id);
    }

    private StoreMember member(int id) {
        return Objects.requireNonNull(running.get(id));
    }

    private NodeHealth health(int id) {
        return member(id).health().get();
    }

    private void start(Kind kind, int id) {
        running.put(id, StoreMember.start(kind, id, addresses, home(id), statistics));
    }

    @AfterEach
    void close() {
        stopAll();
        statistics.close();
    }

    private void stopAll() {
        running.values().forEach(member -> member.stop().run());
        running.clear();
    }
}
