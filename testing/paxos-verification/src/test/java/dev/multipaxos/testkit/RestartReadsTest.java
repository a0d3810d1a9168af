package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.disk.FileSystemDisk;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a restarted member does not read the retained log before its snapshot, and can still use that log. */
@Timeout(120)
class RestartReadsTest {
    private static final int SEGMENT_BYTES = 1280 << 10;
    private static final String COMMAND = "x".repeat(200_000);
    private static final int COMMANDS = 150;
    private static final long LOG_BYTES = (long) COMMANDS * COMMAND.length();

    /** A start reads the newest segments several times, however long the log is. */
    private static final long READ_BYTES_MAX = 10L * SEGMENT_BYTES;

    private static final Membership ALONE = Membership.of("1=local:1");

    /** Counts the commands. */
    private static class Count implements StateMachine<String, Long> {
        long count;

        @Override
        public Long apply(Context at, String command) {
            return ++count;
        }

        @Override
        public Snapshot snapshot() {
            long captured = count;
            return out -> new DataOutputStream(out).writeLong(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count = new DataInputStream(in).readLong();
        }
    }

    private static final GroupType<Count, String, Long> COUNT =
            GroupType.of("count", name -> new Count(), Codec.utf8(), Codec.int64());

    private final Path directory;
    private final AtomicLong bytesRead = new AtomicLong();

    RestartReadsTest(@TempDir Path directory) {
        this.directory = directory;
    }

    /** {@return a storage whose reads are counted from now on} */
    private FileStorage storage() {
        bytesRead.set(0);
        Disk disk = counting(Disk.class, new FileSystemDisk(directory));
        return FileStorage.on(
                        disk, Runnable::run, () -> ThreadLocalRandom.current().nextLong())
                .withSegmentBytes(SEGMENT_BYTES);
    }

    private <T> T counting(Class<T> type, T real) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, with) -> {
            Object result;
            try {
                boolean isWrapped = method.getName().equals("forJournal"); // Direct writes are not counted.
                result = isWrapped ? with[1] : method.invoke(real, with);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
            if (method.getName().equals("read")) {
                bytesRead.addAndGet(Math.max(0, (Integer) result));
            }
            return result instanceof DiskFile file ? counting(DiskFile.class, file) : result;
        }));
    }

    private PaxosNode<String, Long> startNode(Count machine) {
        return PaxosNode.builder(machine, Codec.utf8(), Codec.int64())
                .member(1, ALONE)
                .storage(storage())
                .transport(new LocalNetwork(1).transport(1))
                .start();
    }

    /** Writes the log, an unverified snapshot, and one more command. */
    private static void fill(PaxosNode<String, Long> node) {
        for (int i = 0; i < COMMANDS; i++) {
            node.propose(COMMAND, LONG).join();
        }
        node.snapshot().join();
        node.propose("after the snapshot", LONG).join();
    }

    @Test
    @Tag("slow")
    void a_node_skips_the_log_before_its_unverified_snapshot_and_the_change_feed_reads_it_later() {
        ChangeFeed.Position first;
        try (PaxosNode<String, Long> node = startNode(new Count())) {
            node.propose("before the cursor", LONG).join();
            first = node.changeFeed().openCursor("index").join().position();
            fill(node);
        }

        try (PaxosNode<String, Long> node = startNode(new Count())) {
            assertThat(node.propose("", LONG).join()).isEqualTo(COMMANDS + 3);
            assertThat(bytesRead.get()).isLessThan(READ_BYTES_MAX);

            int changes = 0;
            for (ChangeFeed.Position from = first; changes < COMMANDS + 2; ) {
                ChangeFeed.Page<String> page =
                        node.changeFeed().read(from, Duration.ZERO).join();
                changes += page.changes().size();
                from = page.next();
            }
            assertThat(changes).isEqualTo(COMMANDS + 2);
            assertThat(bytesRead.get()).isGreaterThan(LOG_BYTES);
        }
    }

    @Test
    @Tag("slow")
    void a_node_whose_snapshot_cannot_be_restored_replays_the_whole_log() {
        try (PaxosNode<String, Long> node = startNode(new Count())) {
            fill(node);
        }
        Count faulty = new Count() {
            @Override
            public void restore(InputStream in) throws IOException {
                throw new IOException("unknown format");
            }
        };
        assertThatThrownBy(() -> startNode(faulty)).isInstanceOf(PaxosException.StartFailed.class);

        try (PaxosNode<String, Long> node = startNode(new Count())) {
            assertThat(node.propose("", LONG).join()).isEqualTo(COMMANDS + 2);
        }
    }

    /** The node may dismiss such a snapshot, so it must know whether the log is intact. */
    @Test
    void a_node_that_restores_only_a_part_of_its_snapshot_reads_the_whole_log() {
        try (PaxosNode<String, Long> node = startNode(new Count())) {
            fill(node);
        }

        startNode(new Count() {
                    @Override
                    public void restore(InputStream in) throws IOException {
                        in.skipNBytes(Integer.BYTES);
                        count = COMMANDS;
                    }
                })
                .close();

        assertThat(bytesRead.get()).isGreaterThan(LOG_BYTES);
    }

    private PaxosHost startHost() {
        return PaxosHost.builder()
                .member(1, ALONE)
                .storage(storage())
                .transport(new LocalNetwork(1).transport(1))
                .retention(Retention.defaults()
                        .withSnapshotEveryBytes(SEGMENT_BYTES / 2)
                        .withKeepBytes(2 * LOG_BYTES))
                .types(COUNT)
                .start();
    }

    @Test
    @Tag("slow")
    void a_host_skips_the_log_that_it_keeps_for_lagging_members() {
        try (PaxosHost host = startHost()) {
            host.create(COUNT, "quiet").join().propose("once").join();
            host.create(COUNT, "removed").join().propose("once").join();
            host.remove("removed").join();
            PaxosGroup<Count, String, Long> busy = host.create(COUNT, "busy").join();
            for (int i = 0; i < COMMANDS; i++) {
                busy.propose(COMMAND, LONG).join();
            }
        }

        try (PaxosHost host = startHost()) {
            assertThat(host.group(COUNT, "busy").propose("", LONG).join()).isEqualTo(COMMANDS + 1);
            assertThat(host.group(COUNT, "quiet")
                            .read(Consistency.LINEARIZABLE, state -> state.count)
                            .join())
                    .isEqualTo(1);
            assertThat(bytesRead.get()).isLessThan(READ_BYTES_MAX);
        }
    }
}
