package dev.multipaxos.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.BackupReport;
import dev.multipaxos.operator.FollowListener;
import dev.multipaxos.operator.FollowStatus;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests backups whose copy lasts longer than the journal reaches back, with real threads, files and sockets. */
class BackupLeaseTest {
    private static final int SNAPSHOT_BYTES = 2 << 20;
    private static final String SNAPSHOT_START = "start of a snapshot";
    private static final int EVERY_BYTES = 256 << 10;
    private static final Bytes COMMAND = Bytes.wrap(new byte[16 << 10]);
    private static final Retention RETENTION = Retention.defaults()
            .withSnapshotEveryBytes(EVERY_BYTES)
            .withKeepBytes(0)
            .withUnverifiedSnapshotLogBytes(0);
    private static final Timing TIMING = Timing.defaults().withCallDeadline(Cluster.LONG);
    private static final BackupOptions CONSISTENT = BackupOptions.defaults().withConsistentGroups(true);

    private static final GroupType<LargeStore, Long, Long> STORED =
            GroupType.stored("stored", (name, store) -> new LargeStore(), Codec.int64(), Codec.int64());

    private final AtomicInteger snapshots = new AtomicInteger();
    private final GroupType<Tally, Bytes, Long> type =
            GroupType.of("tally", name -> new Tally(), Codec.bytes(), Codec.int64());
    private final TemporaryDirectory directory;
    private final List<String> address;
    private final Membership membership;
    private final Operator operator = Operator.start(NettyTransport.tcp());

    /** Counts the commands, and has a large snapshot. */
    private final class Tally implements StateMachine<Bytes, Long> {
        private long count;

        @Override
        public Long apply(Context at, Bytes command) {
            return ++count;
        }

        @Override
        public Snapshot snapshot() {
            long captured = count;
            snapshots.incrementAndGet();
            return out -> {
                out.write(Arrays.copyOf(SNAPSHOT_START.getBytes(ISO_8859_1), SNAPSHOT_BYTES));
                new DataOutputStream(out).writeLong(captured);
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.skipNBytes(SNAPSHOT_BYTES);
            count = new DataInputStream(in).readLong();
        }
    }

    private static final class LargeStore extends StoredSum {
        @Override
        public Snapshot snapshot() {
            Snapshot sum = super.snapshot();
            return out -> {
                sum.writeTo(out);
                out.write(new byte[SNAPSHOT_BYTES]);
            };
        }
    }

    /** Collects a backup, and runs an action in the middle of each snapshot. */
    private static final class InterruptedOutput extends ByteArrayOutputStream {
        private final Runnable action;

        InterruptedOutput(Runnable action) {
            this.action = action;
        }

        @Override
        public synchronized void write(byte[] bytes, int offset, int length) {
            super.write(bytes, offset, length);
            if (new String(bytes, offset, length, ISO_8859_1).contains(SNAPSHOT_START)) {
                action.run();
            }
        }
    }

    BackupLeaseTest() throws IOException {
        this.directory = TemporaryDirectory.create();
        this.address = Ports.freeAddresses(1);
        this.membership = Membership.of("1=" + address.get(0));
    }

    @AfterEach
    void close() throws IOException {
        operator.close();
        directory.close();
    }

    private FileStorage storage(String name) {
        return FileStorage.at(directory.resolve(name)).withSegmentBytes(Hosts.SEGMENT_BYTES);
    }

    private PaxosHost host(String name) {
        return PaxosHost.builder()
                .member(1, membership)
                .storage(storage(name))
                .transport(NettyTransport.tcp())
                .timing(TIMING)
                .retention(RETENTION)
                .types(type, STORED)
                .start();
    }

    private <C> PaxosNode<C, Long> node(StateMachine<C, Long> machine, Codec<C> commands, Retention retention) {
        return PaxosNode.builder(machine, commands, Codec.int64())
                .member(1, membership)
                .storage(storage("node"))
                .transport(NettyTransport.tcp())
                .timing(TIMING)
                .retention(retention)
                .start();
    }

    /**
     * Writes until a snapshot has replaced the log twice. The first of these has then also trimmed the journal.
     *
     * @return the result of the last command
     */
    private long outlastJournal(LocalGroup<Bytes, Long> group) {
        long count = 0;
        for (int round = 0; round < 2; round++) {
            int before = snapshots.get();
            for (int bytes = 0; bytes <= EVERY_BYTES; bytes += COMMAND.length()) {
                count = group.propose(COMMAND).join();
            }
            // Wait instead of writing on, so that the log has the same size however late the snapshot begins.
            Cluster.await(() -> snapshots.get() > before);
            // Let the snapshot finish, because a host's next compaction would otherwise start no new one.
            group.snapshot().join();
        }
        return count;
    }

    @Test
    @Tag("slow")
    void a_consistent_backup_copies_a_busy_group_once_and_then_its_log() throws IOException {
        AtomicLong count = new AtomicLong();
        Path file = directory.resolve("full.paxos");
        List<String> progress = new ArrayList<>();
        try (PaxosHost host = host("old")) {
            PaxosGroup<Tally, Bytes, Long> group = host.create(type, "a").join();
            group.propose(Bytes.EMPTY).join();
            InterruptedOutput out = new InterruptedOutput(() -> count.set(outlastJournal(group)));

            operator.backUp(address, out, CONSISTENT.withProgress(progress::add));

            assertThat((long) out.size()).isLessThan(SNAPSHOT_BYTES + count.get() * COMMAND.length());
            Files.write(file, out.toByteArray());
        }
        assertThat(progress).last().isEqualTo("copied 1 of 1 group, 2 MiB");
        try (Restoration restoration = Restoration.ofBackup(file)) {
            restoration.restore(1, membership, "test", storage("new"));
        }
        try (PaxosHost host = host("new")) {
            assertThat(host.group(type, "a").propose(Bytes.EMPTY).join()).isEqualTo(count.get() + 1);
        }
    }

    @Test
    @Tag("extended")
    void a_backup_whose_log_keeps_exceeding_the_limit_fails_and_names_the_remedy() throws IOException {
        try (PaxosHost host = host("old")) {
            PaxosGroup<Tally, Bytes, Long> group = host.create(type, "a").join();
            group.propose(Bytes.EMPTY).join();
            Bytes large = Bytes.wrap(new byte[EVERY_BYTES]);
            OutputStream out = new InterruptedOutput(() -> {
                for (int bytes = 0; bytes < 5 * SNAPSHOT_BYTES; bytes += large.length()) {
                    group.propose(large).join();
                }
                for (int until = snapshots.get() + 3; snapshots.get() < until; ) {
                    group.propose(large).join();
                }
            });

            // The log grows in every round of the backup, so that no snapshot alone shows the common moment.
            BackupOptions busy =
                    CONSISTENT.withProgress(report -> group.propose(Bytes.EMPTY).join());

            assertThatThrownBy(() -> operator.backUp(address, out, busy))
                    .isInstanceOf(PaxosException.Unavailable.class)
                    .hasMessageContaining("the copy of group \"a\" was discarded 3 times")
                    .hasMessageContaining("under less write load");

            assertThat(operator.backUp(address, OutputStream.nullOutputStream(), CONSISTENT)
                            .groups())
                    .containsExactly("a");
        }
    }

    @Test
    @Tag("extended")
    void a_default_backup_whose_log_keeps_exceeding_the_limit_is_finished_without_a_common_moment() throws IOException {
        Path file = directory.resolve("full.paxos");
        try (PaxosHost host = host("old")) {
            PaxosGroup<Tally, Bytes, Long> group = host.create(type, "a").join();
            group.propose(Bytes.EMPTY).join();
            host.create(STORED, "b").thenCompose(other -> other.propose(1L)).join();
            Bytes large = Bytes.wrap(new byte[EVERY_BYTES]);
            InterruptedOutput out = new InterruptedOutput(() -> {
                for (int bytes = 0; bytes < 5 * SNAPSHOT_BYTES; bytes += large.length()) {
                    group.propose(large).join();
                }
                for (int until = snapshots.get() + 3; snapshots.get() < until; ) {
                    group.propose(large).join();
                }
            });
            BackupOptions busy = BackupOptions.defaults()
                    .withProgress(report -> group.propose(Bytes.EMPTY).join());

            assertThatThrownBy(() -> operator.backUp(address, out, busy))
                    .hasMessageContaining("was written, but")
                    .hasMessageContaining("was discarded 3 times");
            Files.write(file, out.toByteArray());
        }
        try (Restoration restoration = Restoration.ofBackup(file)) {
            assertThat(restoration.isConsistent()).isFalse();
            assertThat(restoration.shortfall()).isEmpty();
            assertThat(restoration.groups()).hasSize(2).allMatch(group -> group.slot() > 0);
        }
    }

    /** Takes several backups of one slot, and checks that each leaves no snapshot in the data directory. */
    private void assertBackupsLeaveNoSnapshot(String data) throws IOException {
        for (int backup = 0; backup < 3; backup++) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            operator.backUp(address, out, BackupOptions.defaults());
            assertThat(out.size()).isGreaterThan(SNAPSHOT_BYTES);
            Cluster.await(() -> Arrays.stream(
                            requireNonNull(directory.resolve(data).toFile().listFiles()))
                    .noneMatch(file -> file.length() > SNAPSHOT_BYTES));
        }
    }

    @Test
    @Tag("extended")
    void a_backup_of_a_store_leaves_no_second_copy_on_a_host() throws IOException {
        try (PaxosHost host = host("old")) {
            host.create(STORED, "a").thenCompose(group -> group.propose(1L)).join();

            assertBackupsLeaveNoSnapshot("old");
        }
    }

    @Test
    void a_backup_of_a_store_leaves_no_second_copy_on_a_node_which_then_restarts_from_its_store() throws IOException {
        LargeStore store = new LargeStore();
        try (PaxosNode<Long, Long> node = node(store, Codec.int64(), Retention.defaults())) {
            node.propose(5L).join();

            assertBackupsLeaveNoSnapshot("node");
        }
        try (PaxosNode<Long, Long> node = node(store.reopened(), Codec.int64(), Retention.defaults())) {
            assertThat(node.propose(1L).join()).isEqualTo(6);
        }
    }

    @Test
    @Tag("slow")
    void a_continuous_backup_has_the_log_that_was_written_during_its_first_full_backup() throws Exception {
        Path backups = directory.resolve("backups");
        List<String> events = new CopyOnWriteArrayList<>();
        AtomicBoolean hasWritten = new AtomicBoolean();
        AtomicLong copiedSlot = new AtomicLong();
        try (PaxosNode<Bytes, Long> node = node(new Tally(), Codec.bytes(), RETENTION)) {
            node.propose(Bytes.EMPTY).join();
            BackupOptions options = BackupOptions.defaults().withProgress(report -> {
                if (report.startsWith("copied") && !hasWritten.get()) {
                    outlastJournal(node);
                    hasWritten.set(true);
                }
            });
            FutureTask<Boolean> follow = new FutureTask<>(() -> {
                operator.follow(backups, address, Duration.ofDays(1), options, new FollowListener() {
                    @Override
                    public void event(String message) {
                        events.add(message);
                    }

                    @Override
                    public void status(FollowStatus status) {
                        copiedSlot.set(status.copiedSlot());
                    }
                });
                return true;
            });
            Thread thread = new Thread(follow);
            thread.start();
            try {
                Cluster.await(() -> hasWritten.get()
                        && copiedSlot.get() >= node.status().log().executedSlot());
            } finally {
                thread.interrupt();
                follow.get();
            }
        }
        assertThat(events).noneMatch(event -> event.contains("any more"));
        assertThat(events).filteredOn(event -> event.startsWith("backup of")).hasSize(1);
        assertThat(BackupReport.verify(backups, null).problems()).isEmpty();
    }
}
