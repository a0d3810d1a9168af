package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Bookmark;
import dev.multipaxos.ChangeFeed;
import dev.multipaxos.ChangeFeedException;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.LockProbe;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.runtime.replication.peer.BootstrapCheck;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.stored.RecordCodec;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a backup can be restored into a new cluster, at any slot that the backup covers. */
class BackupTest {

    @TempDir
    private Path root;

    private final List<PaxosNode<Long, Long>> restored = new ArrayList<>();

    @AfterEach
    void close() {
        restored.forEach(PaxosNode::close);
    }

    private static Service<Long, Long> service() throws IOException {
        return new Service<>(Counter::new, id -> Codec.int64(), Codec.int64());
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "creating a symbolic link needs a privilege")
    void a_second_continuous_backup_is_refused_and_leaves_the_directory_locked() throws Exception {
        Path backups = Files.createDirectory(root.resolve("backups"));
        Path link = Files.createSymbolicLink(root.resolve("link"), backups);
        try (Cluster cluster = new Cluster(1).overTcp().startAll();
                Operator operator = Operator.start(NettyTransport.tcp())) {
            cluster.node(1).propose(1L).join();
            List<String> members = List.of(cluster.address(1));
            FutureTask<Boolean> first = new FutureTask<>(() -> {
                operator.follow(backups, members, Duration.ofDays(1), news -> {});
                return true;
            });
            Thread backupThread = new Thread(first);
            backupThread.start();
            try {
                Cluster.await(() -> first.isDone() || lastSlotIn(backups) > 0);
                for (Path path : List.of(backups, link)) {
                    assertThatThrownBy(() -> operator.follow(path, members, Duration.ofDays(1), news -> {}))
                            .hasMessageContaining("is in use by another continuous backup");
                }
                assertThat(LockProbe.isLocked(backups.resolve("LOCK"))).isTrue();
                Files.delete(backups.resolve("LOCK"));
                Cluster.await(() -> Files.exists(backups.resolve("LOCK")));
                assertThat(LockProbe.isLocked(backups.resolve("LOCK"))).isTrue();
            } finally {
                backupThread.interrupt();
            }
            assertThat(first.get()).isTrue();
        }
    }

    private FileStorage storage(String directory) {
        return FileStorage.at(root.resolve(directory)).withSegmentBytes(1 << 20);
    }

    private static Membership members(int count) throws IOException {
        int[] ports = Ports.free(count);
        String[] members = new String[count];
        for (int i = 0; i < count; i++) {
            members[i] = i + 1 + "=127.0.0.1:" + ports[i];
        }
        return Membership.of(members);
    }

    private PaxosNode<Long, Long> start(int node, Membership members, int alpha) {
        PaxosNode<Long, Long> started = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .member(node, members)
                .limits(Limits.defaults().withAlpha(alpha))
                .storage(storage("node-" + node))
                .transport(NettyTransport.tcp())
                .start();
        restored.add(started);
        return started;
    }

    private long sum(PaxosNode<Long, Long> node) {
        return node.reader(Counter.class)
                .read(Consistency.LINEARIZABLE, counter -> counter.sum)
                .join();
    }

    @Test
    void a_backup_is_restored_into_a_cluster_with_different_members_and_limits() throws Exception {
        Path file = root.resolve("backup");
        long before;
        try (Service<Long, Long> service = Service.steady(Counter::new, id -> Codec.int64(), Codec.int64());
                Operator operator = Operator.start(NettyTransport.tcp());
                OutputStream out = Files.newOutputStream(file)) {
            service.client.propose(40L).join();
            String member = operator.follower(List.of(service.address(1), service.address(2)));
            assertThat(member).isNotEqualTo(service.address(SteadyLeader.LEADER));
            service.client.propose(2L).join();
            before = operator.backUp(member, out);
            service.client.propose(100L).join(); // This command is not in the backup.
        }
        Membership members = members(2);
        for (int node = 1; node <= 2; node++) {
            try (Restoration restoration = Restoration.ofBackup(file).withAlpha(256)) {
                assertThat(restoration.slot()).isEqualTo(before);
                restoration.restore(node, members, "staging", storage("node-" + node));
            }
        }
        PaxosNode<Long, Long> first = start(1, members, 256);
        PaxosNode<Long, Long> second = start(2, members, 256);

        assertThat(sum(first)).isEqualTo(42);
        assertThat(second.propose(1L).join()).isEqualTo(43);
        assertThat(first.status().membership().members()).containsExactly(1, 2);
        assertThat(first.status().membership().origin()).contains("restored from cluster", "up to slot " + before);

        first.close();
        assertThat(sum(start(1, members, 256))).isEqualTo(43);
    }

    @Test
    @Tag("slow")
    void a_restored_cursor_fails_until_it_is_deleted() throws Exception {
        Path file = root.resolve("backup");
        ChangeFeed.Cursor cursor;
        try (Service<Long, Long> service = Service.steady(Counter::new, id -> Codec.int64(), Codec.int64());
                Operator operator = Operator.start(NettyTransport.tcp());
                OutputStream out = Files.newOutputStream(file)) {
            cursor = service.client.changeFeed().openCursor("index").join();
            operator.backUp(service.address(1), out);
        }
        Membership members = members(1);
        try (Restoration restoration = Restoration.ofBackup(file).withAlpha(256)) {
            restoration.restore(1, members, "staging", storage("node-1"));
        }
        ChangeFeed<Long> feed = start(1, members, 256).changeFeed();

        assertThatThrownBy(feed.openCursor("index")::join)
                .hasCauseInstanceOf(ChangeFeedException.class)
                .hasMessageContaining("was restored from a backup");
        assertThatThrownBy(feed.commit(cursor, cursor.position())::join).hasCauseInstanceOf(ChangeFeedException.class);
        assertThat(feed.deleteCursor("index").join()).isTrue();
        assertThat(feed.openCursor("index").join().position()).isGreaterThan(cursor.position());
    }

    @Test
    @Tag("slow")
    void a_continuous_backup_can_be_restored_to_any_point_in_time() throws Exception {
        Path backups = root.resolve("backups");
        List<Instant> times = new ArrayList<>();
        Bookmark seen = new Bookmark();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        try (Service<Long, Long> service = service();
                Operator operator = Operator.start(NettyTransport.tcp())) {
            service.client.propose(1L).join();
            List<String> members = List.of(service.address(1), service.address(2), service.address(3));
            for (int life = 1; life <= 2; life++) { // The second run continues where the first stopped.
                Duration every = life == 1 ? Duration.ofDays(1) : Duration.ofMillis(300);
                Thread backupThread = new Thread(() -> {
                    try {
                        operator.follow(backups, members, every, news -> {});
                    } catch (IOException | RuntimeException e) {
                        failure.set(e);
                    }
                });
                backupThread.start();
                Cluster.await(() -> failure.get() != null || lastSlotIn(backups) > 0);
                for (int i = 0; i < 5; i++) {
                    times.add(Instant.now());
                    Thread.sleep(2); // Gives each command a distinct timestamp.
                    service.client.propose(1L, seen).join();
                }
                Cluster.await(() -> failure.get() != null || lastSlotInLogFiles(backups) >= seen.slot());
                backupThread.interrupt();
                backupThread.join();
            }
        }
        assertThat(failure.get()).isNull();
        try (Service<Long, Long> another = service();
                Operator operator = Operator.start(NettyTransport.tcp())) {
            another.client.propose(1L).join();
            assertThatThrownBy(
                            () -> operator.follow(backups, List.of(another.address(1)), Duration.ofDays(1), news -> {}))
                    .hasMessageContaining("belongs to a different cluster than the backups in");
        }

        Membership alone = members(1);
        for (int i = 0; i < times.size(); i += 3) {
            FileStorage storage = storage("node-1");
            try (Restoration restoration = Restoration.ofBackup(backups, times.get(i))) {
                restoration.restore(1, alone, "at " + i, storage);
            }
            PaxosNode<Long, Long> node = start(1, alone, Limits.defaults().alpha());
            assertThat(sum(node)).as("after %d commands", i + 1).isEqualTo(i + 1);
            node.close();
            delete(root.resolve("node-1"));
        }
    }

    @Test
    @Tag("slow")
    void files_older_than_a_full_backup_can_be_deleted() throws Exception {
        Path backups = root.resolve("backups");
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Bookmark seen = new Bookmark();
        long last;
        try (Service<Long, Long> service = service();
                Operator operator = Operator.start(NettyTransport.tcp())) {
            service.client.propose(1L).join();
            List<String> members = List.of(service.address(1));
            Thread backupThread = new Thread(() -> {
                try {
                    operator.follow(backups, members, Duration.ofMillis(200), news -> {});
                } catch (IOException | RuntimeException e) {
                    failure.set(e);
                }
            });
            backupThread.start();
            long sum = 1;
            while (failure.get() == null && count(backups, "backup-") < 4) {
                service.client.propose(1L, seen).join();
                sum++;
            }
            last = sum;
            Cluster.await(() -> failure.get() != null || lastSlotInLogFiles(backups) >= seen.slot());
            backupThread.interrupt();
            backupThread.join();
        }
        assertThat(failure.get()).isNull();
        List<Path> files = files(backups, "backup-");
        String second = files.get(1).getFileName().toString().replaceAll("\\D", "");
        for (Path file : files(backups, "")) {
            String slot = file.getFileName().toString().replaceAll("\\D", "");
            if (!slot.isEmpty() && slot.compareTo(second) < 0) {
                Files.delete(file);
            }
        }
        for (Path file : files.subList(2, files.size())) { // The restore must then replay the log files.
            Files.delete(file);
        }
        Membership alone = members(1);
        try (Restoration restoration = Restoration.ofBackup(backups)) {
            assertThat(restoration.trouble()).isEmpty();
            restoration.restore(1, alone, "last", storage("node-1"));
        }
        assertThat(sum(start(1, alone, Limits.defaults().alpha()))).isEqualTo(last);
    }

    /** Returns the last slot that can be restored from the first full backup and the log files alone. */
    private long lastSlotInLogFiles(Path backups) {
        Path view = root.resolve("view");
        try {
            Files.createDirectories(view);
            List<Path> wanted = new ArrayList<>(files(backups, "log-"));
            wanted.add(files(backups, "backup-0").get(0));
            for (Path file : wanted) {
                Files.copy(file, view.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return lastSlotIn(view);
    }

    private static int count(Path directory, String begin) throws IOException {
        return Files.isDirectory(directory) ? files(directory, begin).size() : 0;
    }

    private static List<Path> files(Path directory, String begin) throws IOException {
        try (var files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().startsWith(begin))
                    .sorted()
                    .toList();
        }
    }

    private static long lastSlotIn(Path backups) {
        try (Restoration restoration = Restoration.ofBackup(backups)) {
            return restoration.slot();
        } catch (IOException e) {
            return 0; // There is no backup yet.
        }
    }

    private static void delete(Path directory) throws IOException {
        try (var files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
        Files.delete(directory);
    }

    @Test
    @Tag("slow")
    void a_new_cluster_is_restored_from_one_survivor_and_old_members_cannot_connect() throws Exception {
        Membership old = members(3);
        int alpha = Limits.defaults().alpha();
        for (int node = 1; node <= 3; node++) {
            start(node, old, alpha);
        }
        assertThat(restored.get(0).propose(7L).join()).isEqualTo(7);
        assertThat(restored.get(1).propose(5L).join()).isEqualTo(12);
        Cluster.await(() -> restored.stream()
                        .mapToLong(node -> node.status().log().executedSlot())
                        .distinct()
                        .count()
                == 1);
        restored.forEach(PaxosNode::close);
        Files.move(root.resolve("node-3"), root.resolve("survivor"));
        Files.move(root.resolve("node-1"), root.resolve("old"));
        Files.move(root.resolve("node-2"), root.resolve("node-2-old"));

        Membership left = Membership.of(old.members().subList(0, 2));
        try (Restoration restoration = Restoration.ofSurvivor(storage("survivor"))) {
            for (int node = 1; node <= 2; node++) {
                restoration.restore(node, left, "after the fire", storage("node-" + node));
            }
        }
        PaxosNode<Long, Long> first = start(1, left, alpha);
        start(2, left, alpha);
        assertThat(sum(first)).isEqualTo(12);
        assertThat(first.status().membership().origin()).contains("rescued from cluster", "as node 3 had it");

        Files.move(root.resolve("survivor"), root.resolve("node-3"));
        PaxosNode<Long, Long> third = start(3, old, alpha);
        assertThat(first.propose(1L).join()).isEqualTo(13);
        Cluster.await(
                () -> third.status().log().executedSlot() < first.status().log().executedSlot());
        assertThat(third.status().peers().connected()).isEmpty();
    }

    private static void add(PaxosNode<Long, Long> node, int times) {
        for (int i = 0; i < times; i++) {
            node.propose(1L).join();
        }
    }

    @Test
    void a_restore_without_sessions_still_applies_the_commands_logged_after_the_full_backup() throws Exception {
        Path backups = root.resolve("backups");
        Membership alone = members(1);
        PaxosNode<Long, Long> node = start(1, alone, 256);
        add(node, 1); // Opens the session.
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            Thread backupThread = new Thread(() -> {
                try {
                    operator.follow(backups, List.of(alone.members().get(0).address()), Duration.ofDays(1), news -> {});
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            backupThread.start();
            Cluster.await(() -> lastSlotIn(backups) > 0);
            add(node, 4);
            Bookmark last = new Bookmark(); // status() may not yet show the slot of a completed command.
            node.propose(1L, last).join();
            Cluster.await(() -> lastSlotIn(backups) >= last.slot());
            backupThread.interrupt();
            backupThread.join();
        }
        node.close();
        delete(root.resolve("node-1"));
        try (Restoration restoration = Restoration.ofBackup(backups)) {
            restoration.withoutSessions().restore(1, alone, "a copy", storage("node-1"));
        }
        PaxosNode<Long, Long> copy = start(1, alone, 256);
        assertThat(sum(copy)).isEqualTo(6);
        assertThat(copy.status().load().sessions()).isZero();
    }

    /**
     * Models a lagging member that receives a snapshot. Before the member has restored the snapshot, all other members
     * are lost. The survivor thus has an <i>unverified</i> (never restored) snapshot, and its journal holds older votes
     * for slots that the snapshot covers.
     */
    @Test
    void a_recovery_prefers_the_unverified_snapshot_of_a_survivor_to_its_votes() throws Exception {
        Membership alone = members(1);
        MemoryStorage others = new MemoryStorage();
        try (PaxosNode<Long, Long> node = start(new Counter(), alone, others)) {
            add(node, 5);
            node.snapshot().join();
        }
        Bytes founding = Objects.requireNonNull(others.foundingRecord());
        others.open(1, founding);
        others.replay((group, kind, slotFrom, slotTo, body) -> {});
        SnapshotStore.Id id = Objects.requireNonNull(others.snapshots().onTrial(1));
        MemoryStorage survivor = new MemoryStorage();
        survivor.open(1, founding);
        survivor.replay((group, kind, slotFrom, slotTo, body) -> {});
        for (int slot = 1; slot <= 2; slot++) {
            Record vote = new Record.Accepted(slot, new Ballot(1, 1), Value.NO_OP); // This value was never chosen.
            survivor.append(
                    1, RecordCodec.kind(vote), slot, slot, 1, 1, RecordCodec.head(vote), RecordCodec.body(vote));
        }
        survivor.sync();
        try (SnapshotStore.Reader reader =
                        Objects.requireNonNull(others.snapshots().open(id));
                SnapshotStore.Writer writer = survivor.snapshots().createOnTrial(1, id.slot())) {
            Bytes content = reader.read(0, (int) id.bytes());
            writer.write(content.array(), content.offset(), content.length());
            writer.commit();
        }
        survivor.close();
        others.close();

        MemoryStorage storage = new MemoryStorage();
        try (Restoration restoration = Restoration.ofSurvivor(survivor)) {
            assertThat(restoration.slot()).isEqualTo(id.slot());
            restoration.restore(1, alone, "the others are gone", storage);
        }
        try (PaxosNode<Long, Long> node = start(new Counter(), alone, storage)) {
            assertThat(sum(node)).isEqualTo(5);
        }
    }

    @Test
    void a_continuous_backup_refuses_a_cluster_that_was_bootstrapped_again_at_the_same_address() throws Exception {
        Membership alone = members(1);
        List<String> seed = List.of(alone.members().get(0).address());
        Path first = root.resolve("first");
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            try (PaxosNode<Long, Long> node = start(new Counter(), alone, new MemoryStorage())) {
                add(node, 1);
                long slot =
                        operator.backUp(seed, first, BackupOptions.defaults()).slot();
                Files.move(first, root.resolve(String.format(Locale.ROOT, "backup-%019d.paxos", slot)));
            }
            try (PaxosNode<Long, Long> node = start(new Counter(), alone, new MemoryStorage())) {
                add(node, 5);
                assertThatThrownBy(() -> operator.follow(root, seed, Duration.ofDays(1), news -> {}))
                        .hasMessageContaining("belongs to a different cluster than the backups in")
                        .hasMessageContaining("needs a new backup directory");
            }
        }
        assertThat(files(root, "log-")).isEmpty();
    }

    @Test
    void a_restore_from_a_survivor_that_has_lost_chosen_slots_needs_the_allow_incomplete_option() throws Exception {
        Membership alone = members(1);
        MemoryStorage survivor = new MemoryStorage();
        survivor.open(1, BootstrapConfigCodec.encode(BootstrapCheck.record(1, alone, Limits.defaults())));
        survivor.replay((group, kind, slotFrom, slotTo, body) -> {});
        Record first = new Record.Chosen(1, Value.NO_OP);
        Record mark = new Record.ChosenUpTo(3);
        survivor.append(1, RecordCodec.kind(first), 1, 1, 1, 1, RecordCodec.head(first), RecordCodec.body(first));
        survivor.append(1, RecordCodec.kind(mark), 0, 0, 1, 1, RecordCodec.head(mark), RecordCodec.body(mark));
        survivor.sync();
        survivor.close();

        MemoryStorage storage = new MemoryStorage();
        try (Restoration restoration = Restoration.ofSurvivor(survivor)) {
            assertThatThrownBy(() -> restoration.restore(1, alone, "rest", storage))
                    .hasMessageContaining("has lost slot 2");
            restoration.allowIncomplete().restore(1, alone, "rest", storage);
            assertThat(restoration.slot()).isOne();
        }
    }

    private static PaxosNode<Long, Long> start(
            StateMachine<Long, Long> machine, Membership alone, MemoryStorage storage) {
        return PaxosNode.builder(machine, Codec.int64(), Codec.int64())
                .member(1, alone)
                .storage(storage)
                .transport(NettyTransport.tcp())
                .start();
    }

    private static OwnStoreTest.DurableCounter ownStore() {
        return new OwnStoreTest.DurableCounter(new OwnStoreTest.Committed(0, 0, Map.of()));
    }

    @Test
    void a_durable_state_machine_must_start_with_an_empty_store_after_a_restore() throws Exception {
        Membership alone = members(1);
        Path file = root.resolve("backup");
        OwnStoreTest.DurableCounter old = ownStore();
        try (PaxosNode<Long, Long> node = start(old, alone, new MemoryStorage());
                Operator operator = Operator.start(NettyTransport.tcp());
                OutputStream out = Files.newOutputStream(file)) {
            node.propose(40L).join();
            operator.backUp(alone.members().get(0).address(), out);
            for (int i = 0; i < 20; i++) { // Advances the store past the backup.
                node.propose(1L).join();
            }
        }
        MemoryStorage storage = new MemoryStorage();
        try (Restoration restoration = Restoration.ofBackup(file)) {
            restoration.restore(1, alone, "again", storage);
        }
        assertThatThrownBy(() -> start(new OwnStoreTest.DurableCounter(old.durable), alone, storage))
                .hasMessageContainingAll("own store does not belong to", "start with an empty one");
        try (PaxosNode<Long, Long> node = start(ownStore(), alone, storage)) {
            assertThat(node.propose(0L).join()).isEqualTo(40);
        }
    }

    @Test
    @Tag("slow")
    void a_corrupt_backup_or_an_invalid_restore_is_rejected_and_the_error_explains_why() throws Exception {
        Path file = root.resolve("backup");
        try (Service<Long, Long> service = service();
                Operator operator = Operator.start(NettyTransport.tcp());
                OutputStream out = Files.newOutputStream(file)) {
            service.client.propose(40L).join();
            operator.backUp(service.address(1), out);
        }
        Membership alone = members(1);
        byte[] whole = Files.readAllBytes(file);
        for (int at = 0; at < whole.length; at++) {
            byte[] changed = whole.clone();
            changed[at] ^= 1;
            Files.write(file, changed);
            refusesToRestore(file, alone);
        }
        Files.write(file, Arrays.copyOf(whole, whole.length - 1));
        refusesToRestore(file, alone);
        Files.write(file, whole);
        assertThatThrownBy(() -> Restoration.ofBackup(file, 1))
                .hasMessageContaining("so an earlier state cannot be restored");
        assertThatThrownBy(() -> Restoration.ofBackup(file, Instant.EPOCH))
                .hasMessageContaining("so an earlier state cannot be restored");
        try (Restoration restoration = Restoration.ofBackup(file)) {
            assertThatThrownBy(() -> restoration.restore(2, alone, " ", storage("node-2")))
                    .isInstanceOf(PaxosException.InvalidConfiguration.class)
                    .hasMessageContaining("node 2 is not among the members")
                    .hasMessageContaining("give the new cluster a name");
            restoration.restore(1, alone, "a", storage("node-1"));
            assertThatThrownBy(() -> restoration.restore(1, alone, "b", storage("node-1")))
                    .hasMessageContaining("is not empty");
        }
    }

    private static void refusesToRestore(Path file, Membership alone) throws IOException {
        assertThatThrownBy(() -> {
                    try (Restoration restoration = Restoration.ofBackup(file)) {
                        restoration.restore(1, alone, "a", new MemoryStorage());
                    }
                })
                .isInstanceOf(IOException.class)
                .hasMessageContaining(file.toString());
    }
}
