package dev.multipaxos.testkit;

import static dev.multipaxos.testkit.NewHosts.COUNTER;
import static dev.multipaxos.testkit.NewHosts.STORED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupType;
import dev.multipaxos.Retention;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.BackupReport;
import dev.multipaxos.operator.FollowListener;
import dev.multipaxos.operator.FollowStatus;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.operator.RestoredGroup.State;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests continuous backups of hosts, with real threads, files and sockets. */
class HostFollowTest {
    private final TemporaryDirectory directory;
    private final NewHosts old;
    private final Operator operator;
    private int restores;

    HostFollowTest() throws IOException {
        this.directory = TemporaryDirectory.create();
        this.old = new NewHosts(directory.resolve("old"), 1, 2, 3);
        this.operator = Operator.start(NettyTransport.tcp());
    }

    @AfterEach
    void close() throws IOException {
        operator.close();
        old.close();
        directory.close();
    }

    /** A continuous backup on its own thread. */
    private final class Follower implements FollowListener, AutoCloseable {
        private final List<String> events = new CopyOnWriteArrayList<>();
        private final FutureTask<Boolean> task;
        private final Thread thread;
        private volatile Instant complete = Instant.EPOCH;

        Follower(Operator through, Path backups) {
            task = new FutureTask<>(() -> {
                through.follow(backups, old.addresses(), Duration.ofDays(1), BackupOptions.defaults(), this);
                return true;
            });
            thread = new Thread(task);
            thread.start();
        }

        @Override
        public void event(String message) {
            events.add(message);
        }

        @Override
        public void status(FollowStatus status) {
            // The backup's lag was measured a moment ago, so the backup might not yet be complete up to the time
            // computed here. catchUp() therefore also checks the files.
            complete = Instant.now().minus(status.lag());
        }

        /** Waits until the backup has every command up to the time of this call, and returns that time. */
        Instant catchUp(Path backups) {
            Instant now = tick();
            Cluster.await(() -> task.isDone() || (complete.isAfter(now) && isComplete(backups, now)));
            assertThat(task).isNotDone();
            return now;
        }

        @Override
        public void close() throws ExecutionException {
            thread.interrupt();
            try {
                task.get();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    private static boolean isComplete(Path backups, Instant time) {
        try (Restoration restoration = Restoration.ofBackup(backups, time)) {
            return restoration.shortfall().isEmpty();
        } catch (IOException e) {
            return false; // The first full backup began after that time.
        }
    }

    /** {@return a time between the timestamps of the earlier commands and those of the later ones} */
    private static Instant tick() {
        long millis = System.currentTimeMillis() + 20;
        Cluster.await(() -> System.currentTimeMillis() > millis + 20);
        return Instant.ofEpochMilli(millis);
    }

    private void add(GroupType<?, Long, Long> type, String name, long delta) {
        old.get(1).create(type, name).thenCompose(group -> group.propose(delta)).join();
    }

    private Follower start(Operator through, Path backups) {
        Follower follower = new Follower(through, backups);
        Cluster.await(() ->
                follower.task.isDone() || follower.events.stream().anyMatch(event -> event.startsWith("copying")));
        return follower;
    }

    /**
     * Waits until the backup next confirms that it has all commands of a group. Returns false if the group stops being
     * quiescent (idle and silent) before then.
     */
    private boolean isConfirmedWithoutWaking(Follower follower, String name) {
        var group = old.get(1).group(COUNTER, name);
        Cluster.await(old::isQuiescent);
        Instant quiet = Instant.now().plusMillis(20);
        AtomicBoolean woke = new AtomicBoolean();
        Cluster.await(() -> {
            boolean isConfirmed = follower.complete.isAfter(quiet);
            woke.set(group.status().orElseThrow().state() != GroupStatus.State.RESTING);
            return isConfirmed || woke.get();
        });
        return !woke.get();
    }

    private Map<String, Long> sums(Restoration restoration) throws IOException {
        try (NewHosts fresh = new NewHosts(directory.resolve("new-" + ++restores), 1)) {
            return fresh.restore(restoration.allowDifferentMoments()).sums();
        }
    }

    @Test
    @Tag("slow")
    void any_time_can_be_restored_while_groups_are_created_and_removed() throws Exception {
        Path all = directory.resolve("all");
        Path single = directory.resolve("single");
        old.startAll();
        add(COUNTER, "a", 1);
        add(COUNTER, "idle", 9);
        Instant first;
        Instant second;
        try (Follower follower = start(operator, all);
                Follower ofOne = start(operator.group("a"), single)) {
            add(COUNTER, "a", 1);
            add(STORED, "b", 5);
            first = follower.catchUp(all);
            ofOne.catchUp(single);
            old.get(1).remove("a").join();
            second = tick();
            add(COUNTER, "a", 30);
            old.stop(3);
            add(STORED, "b", 5);
            follower.catchUp(all);
            ofOne.catchUp(single);

            // A stalled host or a leadership transfer may wake the group too, but not during every confirmation.
            Cluster.await(() -> isConfirmedWithoutWaking(follower, "idle"));
        }

        assertThat(BackupReport.verify(all, null).problems()).isEmpty();
        assertThat(sums(Restoration.ofBackup(all, first))).isEqualTo(Map.of("a", 2L, "b", 5L, "idle", 9L));
        assertThat(sums(Restoration.ofBackup(all, second))).isEqualTo(Map.of("b", 5L, "idle", 9L));
        assertThat(sums(Restoration.ofBackup(all))).isEqualTo(Map.of("a", 30L, "b", 10L, "idle", 9L));
        assertThat(sums(Restoration.ofBackup(single, first))).isEqualTo(Map.of("a", 2L));
        assertThat(sums(Restoration.ofBackup(single))).isEqualTo(Map.of("a", 30L));
        assertThat(isComplete(all, Instant.now().plusSeconds(60))).isFalse();
    }

    /**
     * While the backup is stopped, the hosts delete log entries that it has not copied. This leaves a gap in the
     * backup, and a time within that gap cannot be restored.
     */
    @Test
    @Tag("slow")
    void a_backup_that_resumes_after_a_compaction_continues_from_a_snapshot_and_refuses_times_in_the_gap()
            throws Exception {
        Path all = directory.resolve("all");
        old.retention =
                Retention.defaults().withSnapshotEveryBytes(Hosts.SEGMENT_BYTES).withKeepBytes(0);
        old.startAll();
        add(COUNTER, "busy", 1);
        add(COUNTER, "doomed", 1);
        Instant before;
        try (Follower follower = start(operator, all)) {
            before = follower.catchUp(all);
        }
        add(COUNTER, "doomed", 1);
        add(COUNTER, "busy", 1);
        Instant inGap = tick();
        old.get(1).remove("doomed").join();
        long sum = 2;
        for (int id = 1; id <= 3; id++) { // A compaction copies the slots whose snapshot is late.
            var replica = old.get(id).group(COUNTER, "busy");
            replica.propose(0L).join();
            replica.snapshot().join();
        }
        // A host that has served a backup keeps the next slots in memory until its second compaction.
        for (int compaction = 0; compaction < 2; compaction++) {
            List<Path> segments = segments();
            while (segments.stream().anyMatch(Files::exists)) {
                Hosts.all(2_000, i -> old.get(1).group(COUNTER, "busy").propose(1L));
                sum += 2_000;
            }
        }

        try (Follower follower = start(operator, all)) {
            // The gap ends at the snapshot, which may include a keep-alive that follows the last command.
            Cluster.await(() -> follower.events.stream()
                    .anyMatch(event -> event.contains("group \"busy\": its log continues after a snapshot")));
            follower.catchUp(all);
        }

        assertThat(sums(Restoration.ofBackup(all))).isEqualTo(Map.of("busy", sum));
        assertThat(sums(Restoration.ofBackup(all, before))).isEqualTo(Map.of("busy", 1L, "doomed", 1L));
        try (Restoration restoration = Restoration.ofBackup(all, inGap)) {
            assertThat(restoration.groups()).hasSize(2).allMatch(group -> group.state() == State.INCOMPLETE);
        }
    }

    /** {@return the journal segments of all hosts} */
    private List<Path> segments() throws IOException {
        List<Path> segments = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            try (Stream<Path> files = Files.list(old.directory(id))) {
                files.filter(file -> file.toString().contains("journal-")).forEach(segments::add);
            }
        }
        return segments;
    }
}
