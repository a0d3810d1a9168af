package dev.multipaxos.testkit;

import static dev.multipaxos.testkit.NewHosts.COUNTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Bookmark;
import dev.multipaxos.ChangeFeed;
import dev.multipaxos.ChangeFeedException;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.Watch;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.RestoreGap;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the tokens, bookmarks and feed positions that callers keep stay safe after a restore or a recovery. */
@Tag("slow")
class RestoredNumbersTest {
    private static final Timing TIMING = Timing.defaults().withCallDeadline(Cluster.LONG);

    /** What a caller remembers after one command. */
    private record Kept(long token, String cookie, ChangeFeed.Position position) {}

    private final TemporaryDirectory directory;
    private final Path backup;
    private final List<String> addresses;
    private final Membership alone;
    private final Operator operator = Operator.start(NettyTransport.tcp());

    RestoredNumbersTest() throws IOException {
        this.directory = TemporaryDirectory.create();
        this.backup = directory.resolve("backup.paxos");
        this.addresses = Ports.freeAddresses(3);
        this.alone = Membership.of("1=" + addresses.get(0));
    }

    @AfterEach
    void close() throws IOException {
        operator.close();
        directory.close();
    }

    private FileStorage storage(String name) {
        return FileStorage.at(directory.resolve(name)).withSegmentBytes(Hosts.SEGMENT_BYTES);
    }

    private PaxosNode.Builder<Long, Long> builder(StateMachine<Long, Long> machine, String name) {
        return PaxosNode.builder(machine, Codec.int64(), Codec.int64())
                .storage(storage(name))
                .transport(NettyTransport.tcp())
                .timing(TIMING);
    }

    private PaxosNode<Long, Long> node(String name) {
        return builder(new Counter(), name).member(1, alone).start();
    }

    private void restore(Restoration restoration, String name) throws IOException {
        try (restoration) {
            restoration.restore(1, alone, name, storage(name));
        }
    }

    /** Adds 1 to the counter as its leader. */
    private static Kept use(LocalGroup<Long, Long> group) {
        CompletableFuture<Long> token = new CompletableFuture<>();
        Watch work = group.whileLeading(term -> token.complete(term.token()));
        try (work) {
            ChangeFeed.Position from = group.changeFeed().end().join();
            Bookmark seen = new Bookmark();
            group.propose(1L, seen).join();
            ChangeFeed.Page<Long> page = new ChangeFeed.Page<>(List.of(), from);
            while (page.changes().isEmpty()) {
                page = group.changeFeed().read(page.next(), Duration.ZERO).join();
            }
            return new Kept(
                    token.join(), seen.token(), page.changes().getFirst().position());
        }
    }

    /** Checks a restored group, which gets more commands than the old one had, against what its callers have kept. */
    private static Kept check(LocalGroup<Long, Long> group, Kept old) {
        Kept now = use(group);
        assertThat(now.token()).isGreaterThan(old.token());
        assertThat(now.position()).isGreaterThan(old.position());
        assertFeedRefuses(group, old, ChangeFeedException.Reason.TRUNCATED);
        return now;
    }

    private static void assertFeedRefuses(GroupHandle<Long, Long> group, Kept old, ChangeFeedException.Reason... why) {
        for (int i = 0; i < 20; i++) {
            group.propose(0L).join();
        }
        assertThatThrownBy(group.changeFeed().read(old.position().next(), Duration.ZERO)::join)
                .cause()
                .isInstanceOfSatisfying(
                        ChangeFeedException.class,
                        refusal -> assertThat(refusal.reason()).isIn(List.of(why)));
    }

    private static long sum(PaxosNode<Long, Long> node, Freshness freshness) {
        return node.reader(Counter.class)
                .read(freshness, counter -> counter.sum)
                .join();
    }

    private static Freshness after(Kept kept) {
        return Freshness.after(Bookmark.parse(kept.cookie()));
    }

    /** Backs up a sum of 3 in the third term, and returns what a caller keeps of a later command. */
    private Kept backUpAndContinue() throws IOException {
        for (int term = 1; term < 3; term++) {
            try (PaxosNode<Long, Long> node = node("old")) {
                use(node);
            }
        }
        try (PaxosNode<Long, Long> node = node("old")) {
            node.changeFeed().openCursor("index").join();
            use(node);
            operator.backUp(addresses.subList(0, 1), backup, BackupOptions.defaults());
            use(node);
            return use(node);
        }
    }

    /** The recoveries find no snapshot after the gaps, so the last log has three of them. */
    @Test
    void tokens_and_positions_rise_with_each_restore_and_recovery_of_a_node() throws IOException {
        Kept kept = backUpAndContinue();
        restore(Restoration.ofBackup(backup), "1");
        for (int life = 1; life <= 3; life++) {
            try (PaxosNode<Long, Long> node = node("" + life)) {
                assertThat(sum(node, after(kept))).isEqualTo(2 + life);
                kept = check(node, kept);
            }
            restore(Restoration.ofSurvivor(storage("" + life)), "" + (life + 1));
        }
        Path second = directory.resolve("second.paxos");
        try (PaxosNode<Long, Long> node = node("4")) {
            operator.backUp(addresses.subList(0, 1), second, BackupOptions.defaults());
            kept = check(node, kept);
        }
        restore(Restoration.ofBackup(second), "5");
        try (PaxosNode<Long, Long> node = node("5")) {
            assertThat(sum(node, after(kept))).isEqualTo(6);
            check(node, kept);
        }
    }

    @Test
    void two_restores_of_one_backup_refuse_each_others_positions_and_serve_each_others_bookmarks() throws IOException {
        backUpAndContinue();
        List<Kept> kept = new ArrayList<>();
        for (String name : List.of("first", "second")) {
            restore(Restoration.ofBackup(backup), name);
            try (PaxosNode<Long, Long> node = node(name)) {
                kept.add(use(node));
            }
        }
        for (String name : List.of("second", "first")) {
            Kept foreign = kept.removeFirst();
            try (PaxosNode<Long, Long> node = node(name)) {
                assertThat(sum(node, after(foreign))).isEqualTo(4);
                assertFeedRefuses(
                        node, foreign, ChangeFeedException.Reason.TRUNCATED, ChangeFeedException.Reason.AFTER_END);
            }
        }
    }

    /** The backup has a cursor, whose log the new member must not wait for. */
    @Test
    void a_member_joins_a_restored_cluster_and_leads_with_a_higher_token() throws IOException {
        Kept kept = backUpAndContinue();
        restore(Restoration.ofBackup(backup), "first");
        List<String> two = addresses.subList(0, 2);
        try (PaxosNode<Long, Long> first = builder(new Counter(), "first")
                        .cluster("sums", two, two.get(0))
                        .start();
                PaxosNode<Long, Long> second = builder(new Counter(), "second")
                        .cluster("sums", two, two.get(1))
                        .start()) {
            Cluster.await(() -> second.status().health().isReady()
                    && first.status().membership().members().size() == 2);
            assertThat(sum(second, after(kept))).isEqualTo(3);
            assertThat(first.status().health().toString()).contains("cursor \"index\" is older than the log");
            first.transferLeadership().join();
            check(second, kept);
        }
    }

    /** The first start has executed the gap in the store, before the other members have confirmed the directory. */
    @Test
    void stores_and_a_witness_are_restored_although_a_member_restarts_before_the_others_have_started()
            throws IOException {
        Kept kept = backUpAndContinue();
        Membership three = Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1), "3=" + addresses.get(2));
        try (Restoration restoration = Restoration.ofBackup(backup)) {
            for (int id = 1; id <= 3; id++) {
                restoration.restore(id, three, "new", storage("" + id));
            }
        }
        StoredSum store = new StoredSum();
        builder(store, "1").member(1, three).start().close();
        assertThat(store.slot()).isGreaterThan(RestoreGap.MIN);

        try (PaxosNode<Long, Long> first =
                        builder(store.reopened(), "1").member(1, three).start();
                PaxosNode<?, ?> witness = PaxosNode.witness()
                        .member(3, three)
                        .storage(storage("3"))
                        .transport(NettyTransport.tcp())
                        .start()) {
            try (PaxosNode<Long, Long> second =
                    builder(new StoredSum(), "2").member(2, three).start()) {
                assertThat(second.propose(1L).join()).isEqualTo(4);
                Cluster.await(() -> witness.status().health().isReady());
                assertFeedRefuses(second, kept, ChangeFeedException.Reason.TRUNCATED);
            }
            assertThat(use(first).token()).isGreaterThan(kept.token());
            assertThat(sum(first, Freshness.of(Consistency.LINEARIZABLE))).isEqualTo(5);
        }
    }

    @Test
    void a_node_does_not_start_from_a_restore_that_has_ended_before_the_gap() throws IOException {
        backUpAndContinue();
        DurableStorage failing = new ForwardingStorage(storage("new")) {
            @Override
            public void append(
                    int group, int kind, long slotFrom, long slotTo, long round, int node, Bytes head, Bytes body)
                    throws StorageException {
                if (slotTo > RestoreGap.MIN) {
                    sync();
                    throw new StorageException(StorageException.Code.IO_FAILED, "the disk has failed", null);
                }
                super.append(group, kind, slotFrom, slotTo, round, node, head, body);
            }
        };
        try (Restoration restoration = Restoration.ofBackup(backup)) {
            assertThatThrownBy(() -> restoration.restore(1, alone, "new", failing))
                    .hasMessageContaining("the disk has failed");
        }
        assertThatThrownBy(() -> node("new"))
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("the restore did not finish");
    }

    /** A store that reports a slot of its own stands in for hundreds of restores. */
    @Test
    void the_longest_log_that_has_room_for_a_gap_is_restored_and_a_longer_one_is_refused() throws IOException {
        Path tooLong = directory.resolve("too-long.paxos");
        Kept kept;
        try (PaxosNode<Long, Long> node = builder(new StoredSum(0, RestoreGap.START_MAX - 20), "old")
                .member(1, alone)
                .start()) {
            kept = use(node);
            operator.backUp(addresses.subList(0, 1), backup, BackupOptions.defaults());
            for (int i = 0; i < 20; i++) {
                node.propose(0L).join();
            }
            operator.backUp(addresses.subList(0, 1), tooLong, BackupOptions.defaults());
        }
        assertThatThrownBy(() -> restore(Restoration.ofBackup(tooLong), "new")).hasMessageContaining("has no room");
        restore(Restoration.ofBackup(backup), "new");
        try (PaxosNode<Long, Long> node = node("new")) {
            check(node, kept);
        }
    }

    @Test
    void tokens_and_positions_of_a_group_rise_with_each_kind_of_restore() throws IOException {
        Kept kept;
        try (NewHosts old = new NewHosts(directory.resolve("old"), 1).startAll()) {
            use(old.get(1).create(COUNTER, "a").join());
            old.stopAll();
            use(old.startAll().get(1).group(COUNTER, "a"));
            operator.backUp(old.addresses(), backup, BackupOptions.defaults());
            kept = use(old.get(1).group(COUNTER, "a"));
        }
        NewHosts restored = new NewHosts(directory.resolve("restored"), 1);
        try (restored) {
            restored.restore(Restoration.ofBackup(backup));
            kept = check(restored.get(1).group(COUNTER, "a"), kept);
        }
        try (NewHosts recovered = new NewHosts(directory.resolve("recovered"), 1)) {
            recovered.restore(Restoration.ofSurvivor(restored.storage(1)));
            check(recovered.get(1).group(COUNTER, "a"), kept);
            try (Restoration copy = Restoration.ofSurvivor(restored.storage(1)).onlyGroup("a", "copy")) {
                copy.restoreInto(operator, recovered.addresses());
            }
            check(recovered.get(1).group(COUNTER, "copy"), kept);

            recovered.stopAll();
            assertThat(recovered.startAll().sums()).isEqualTo(Map.of("a", 4L, "copy", 4L));
        }
    }

    /** The group has too little log for a snapshot of its own, so compactions copy that log with its gap. */
    @Test
    void a_restored_group_survives_compactions_of_the_journal() throws IOException {
        try (NewHosts old = new NewHosts(directory.resolve("old"), 1).startAll()) {
            use(old.get(1).create(NewHosts.LARGE, "idle").join());
            operator.backUp(old.addresses(), backup, BackupOptions.defaults());
        }
        try (NewHosts fresh = new NewHosts(directory.resolve("new"), 1)) {
            fresh.retention =
                    Retention.defaults().withSnapshotEveryBytes(64 << 10).withKeepBytes(0);
            use(fresh.restore(Restoration.ofBackup(backup)).get(1).group(NewHosts.LARGE, "idle"));
            LocalGroup<Long, Long> busy = fresh.get(1).create(COUNTER, "busy").join();
            Path oldest = fresh.oldestSegment(1);
            while (fresh.oldestSegment(1).equals(oldest)) {
                List<CompletableFuture<Long>> calls = new ArrayList<>();
                for (int i = 0; i < 500; i++) {
                    calls.add(busy.propose(0L));
                }
                calls.forEach(CompletableFuture::join);
            }

            fresh.stopAll();
            assertThat(fresh.startAll().sums()).isEqualTo(Map.of("idle", 2L, "busy", 0L));
        }
    }
}
