package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.ChangeFeed.Change;
import dev.multipaxos.ChangeFeed.Position;
import dev.multipaxos.ChangeFeedException;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.StopSafety;
import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.runtime.services.feed.LogBackfill;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the log which a cursor retains survives crashes and moves of a hosted group. */
@Tag("slow")
class HostRetainedLogTest {
    private static final Duration LONG = Duration.ofMinutes(2);

    private final SteppedHosts world = new SteppedHosts(1);
    private Position cursor = new Position(1, 0);

    private void create(int hosts, Ledger.Kind kind) {
        world.bootstrap(hosts);
        world.pass(world.elections(1));
        world.create(kind, "a");
        cursor = world.await(feed(hosts().get(0)).openCursor("index")).position();
    }

    private List<Integer> hosts() {
        return requireNonNull(world.catalog().group("a")).hosts();
    }

    private int otherHost() {
        return world.up().stream()
                .map(SteppedHost::id)
                .filter(id -> !hosts().contains(id))
                .findFirst()
                .orElseThrow();
    }

    private ChangeFeed<Long> feed(int host) {
        world.await("the group opens", LONG, () -> world.host(host).open("a") != null);
        return ChangeFeed.by(requireNonNull(world.host(host).open("a")).node()::feed, Ledger.COMMANDS, LONG);
    }

    private boolean isCopying(int host) {
        return Stream.ofNullable(world.host(host).open("a"))
                .map(open -> open.node().assembly().backfill())
                .anyMatch(LogBackfill::isCopying);
    }

    private List<Change<Long>> readAll(int host) {
        List<Change<Long>> changes = new ArrayList<>();
        Position end = world.await(feed(host).end());
        for (Position next = cursor; next.compareTo(end) < 0; ) {
            ChangeFeed.Page<Long> page = world.await(feed(host).read(next, Duration.ZERO));
            changes.addAll(page.changes());
            next = page.next();
        }
        return changes;
    }

    private void assertComplete(int host, List<Change<Long>> before) {
        List<Change<Long>> changes = readAll(host);
        assertThat(changes).hasSize((int) world.host(host).ledger("a").count);
        assertThat(changes.subList(0, before.size())).isEqualTo(before);
        assertThat(changes).extracting(Change::command).doesNotHaveDuplicates();
    }

    private void crashAll() {
        List<SteppedHost> up = world.up();
        up.forEach(SteppedHost::losePower);
        up.forEach(SteppedHost::start);
    }

    private void await(CompletableFuture<?> call) {
        world.await("the call ends", LONG, call::isDone);
        call.join();
    }

    private CompletableFuture<Integer> move(int from, int to) {
        return world.up().get(0).calls().move("a", from, to);
    }

    /**
     * Creates the group on hosts 1 to 3, lets host 3 miss some commands, and moves the other two replicas to hosts 4
     * and 5. Those start from snapshots, so host 3 gets a snapshot too when it returns.
     *
     * @return the changes that host 3 has missed
     */
    private List<Change<Long>> leaveHost3Behind(int segments) {
        create(5, Ledger.Kind.STORED);
        assertThat(hosts()).containsExactly(1, 2, 3);
        world.host(3).kill();
        world.write(1, "a", segments);
        List<Change<Long>> missed = readAll(1);
        await(move(1, 4));
        await(move(2, 5));
        return missed;
    }

    private void startHost3() {
        world.host(3).start();
        world.await("host 3 copies the log", LONG, () -> isCopying(3));
    }

    @ParameterizedTest
    @EnumSource(names = {"STORED", "SMALL"})
    void crashes_of_all_hosts_under_load_lose_no_change(Ledger.Kind kind) {
        create(3, kind);
        world.write(1, "a", 2);
        for (int round = 0; round < 6; round++) {
            List<Change<Long>> before = readAll(1 + round % 3);
            for (int i = 0; i < 10 + round; i++) {
                CompletableFuture<Long> unused = world.propose(1 + round % 3, "a");
                world.pass(Duration.ofNanos(world.random.nextInt(1_000_000)));
            }

            crashAll();
            // The end of the feed need not cover the interrupted commands, which the new leader may still recover.
            await(world.propose(1 + (round + 1) % 3, "a", LONG));

            assertComplete(1 + (round + 1) % 3, before);
        }
        world.awaitQuiescence();
    }

    @ParameterizedTest
    @EnumSource(names = {"STORED", "SMALL"})
    void the_log_follows_a_group_whose_replicas_all_move_at_once(Ledger.Kind kind) {
        world.retention = world.retention.withTransferBytesPerSecond(24 << 10);
        create(6, kind);
        List<Integer> old = hosts();
        world.write(old.get(0), "a", 4);
        crashAll();
        world.write(old.get(0), "a", 1);
        List<Change<Long>> before = readAll(old.get(0));
        long begun = world.nanoTime();

        List<Integer> others = world.up().stream()
                .map(SteppedHost::id)
                .filter(id -> !old.contains(id))
                .toList();
        old.stream()
                .map(id -> world.retire(world.host(others.get(0)), id))
                .toList()
                .forEach(this::await);

        assertThat(Duration.ofNanos(world.nanoTime() - begun)).isGreaterThan(Duration.ofSeconds(3));
        old.forEach(id -> world.host(id).kill());
        crashAll();
        world.write(others.get(0), "a", 4);
        crashAll();
        assertComplete(others.get(1), before);
    }

    @Test
    void a_group_shrinks_to_a_lagging_replica_only_after_that_replica_has_the_log() {
        world.retention = world.retention.withTransferBytesPerSecond(32 << 10);
        List<Change<Long>> before = leaveHost3Behind(2);
        world.await(world.host(1).calls().prefer("a", 3));
        startHost3();

        await(world.host(1).calls().setReplicas("a", 1));

        assertThat(hosts()).containsExactly(3);
        assertComplete(3, before);
    }

    @Test
    void a_witness_passes_the_log_on() {
        world.retention = world.retention.withTransferBytesPerSecond(32 << 10);
        world.witnesses.add(5);
        List<Change<Long>> before = leaveHost3Behind(2);
        startHost3();

        world.host(4).kill();

        world.await("host 3 leads", LONG, () -> world.leader("a") == 3);
        assertComplete(3, before);
    }

    @Test
    void commands_stay_fast_while_the_log_crosses_a_slow_link() {
        List<Change<Long>> before = leaveHost3Behind(6);
        world.lead(4, "a");
        world.network.link(4, 3).limit(80_000, 10_000_000);
        world.network.link(5, 3).limit(80_000, 10_000_000);
        startHost3();
        world.host(5).kill(); // From now on, every command needs the link that carries the log.
        world.pass(world.elections(2));
        world.await(world.propose(4, "a"));

        int commands = 0;
        for (; isCopying(3); commands++) {
            long begun = world.nanoTime();
            world.await(world.propose(4, "a"));
            assertThat(Duration.ofNanos(world.nanoTime() - begun)).isLessThan(Duration.ofMillis(500));
            world.pass(Duration.ofMillis(100));
        }

        assertThat(commands).isGreaterThan(10);
        assertComplete(3, before);
    }

    @Test
    void a_host_reports_a_replica_that_is_copying_the_log_and_counts_it_as_unavailable() {
        leaveHost3Behind(6);
        world.network.link(4, 3).limit(80_000, 10_000_000);
        world.network.link(5, 3).limit(80_000, 10_000_000);
        startHost3();
        world.pass(world.elections(2));
        HostRuntime host = world.host(3).runtime();

        assertThat(isCopying(3)).isTrue();
        assertThat(host.status().health().problems())
                .filteredOn(problem -> problem.reason() == NodeHealth.Reason.GROUPS_REBUILDING)
                .singleElement()
                .asString()
                .contains("is copying the log");
        assertThat(requireNonNull(host.replicaStatus("a")).health().toString())
                .contains("not ready", "is copying the log");
        assertThat(stopSafety().isSafeToStop(4)).isFalse();

        world.await("the copy ends", LONG, () -> !isCopying(3));
        assertThat(host.status().health().has(NodeHealth.Reason.GROUPS_REBUILDING))
                .isFalse();
        world.await("host 4 may stop", LONG, () -> stopSafety().isSafeToStop(4));
    }

    private StopSafety stopSafety() {
        return StopSafety.ofHosts(
                world.up().stream().map(host -> host.runtime().status()).toList());
    }

    @Test
    void a_log_that_nobody_has_fails_its_reader_and_holds_up_neither_moves_nor_other_cursors() {
        create(4, Ledger.Kind.STORED);
        int host = hosts().get(0);
        world.await(feed(host).withRetainedBytes(64 << 10).openCursor("index"));
        world.write(host, "a", 8);
        world.await(feed(host).withRetainedBytes(1 << 30).openCursor("index"));
        Position lost = cursor;
        cursor = world.await(feed(host).openCursor("cache")).position();
        world.write(host, "a", 1);
        List<Change<Long>> before = readAll(host);

        for (int from : hosts()) {
            await(move(from, otherHost()));
        }

        assertThat(readAll(hosts().get(0))).isEqualTo(before);
        assertThatThrownBy(() -> world.await(feed(hosts().get(0)).read(lost, Duration.ZERO)))
                .cause()
                .isInstanceOfSatisfying(
                        ChangeFeedException.class,
                        e -> assertThat(e.reason()).isEqualTo(ChangeFeedException.Reason.TRUNCATED));
        world.awaitQuiescence();
    }
}
