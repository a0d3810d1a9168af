package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.wire.BootstrapConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a host compacts the journal that its groups share, and loses no data. This must hold even for groups that
 * are stopped or quiescent (idle and silent).
 */
class HostJournalTest {

    /** Stores the last command, which may have any size. */
    private static class Last implements StateMachine<String, String> {
        String text = "";

        @Override
        public String apply(Context at, String command) {
            text = command;
            return "";
        }

        @Override
        public Snapshot snapshot() {
            byte[] captured = Bytes.utf8(text).toArray();
            return out -> out.write(captured);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            text = Bytes.wrap(in.readAllBytes()).toUtf8();
        }
    }

    private static final GroupType<Last, String, String> LAST =
            GroupType.of("last", name -> new Last(), Codec.utf8(), Codec.utf8());

    private final Hosts hosts;

    HostJournalTest(@TempDir Path directory) {
        hosts = new Hosts(directory);
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    /** Writes until all current journal segments of the given hosts have been deleted. */
    private void replaceAllSegments(int... ids) {
        PaxosGroup<Last, String, String> noisy =
                hosts.get(ids[0]).create(LAST, "noisy").join();
        Supplier<List<String>> segments = () -> IntStream.of(ids)
                .boxed()
                .flatMap(id -> hosts.files(id, "journal-").stream())
                .toList();
        List<String> before = segments.get();
        await(() -> {
            noisy.propose("x".repeat(8_000)).join();
            return Collections.disjoint(before, segments.get());
        });
    }

    @Test
    @Tag("slow")
    void quiescent_groups_neither_retain_journal_segments_nor_need_snapshot_files() {
        hosts.settings = host -> host.types(LAST);
        hosts.start(1, 2, 3);
        hosts.createCounters(50);
        replaceAllSegments(1, 2, 3);
        replaceAllSegments(1, 2, 3);
        hosts.stop(1, 2, 3);

        assertThat(hosts.files(1, "snapshot-"))
                .allMatch(file -> file.startsWith("snapshot-" + BootstrapConfig.CATALOG));
        hosts.start(1, 2, 3);
        assertThat(hosts.sum(2, "g49")).isEqualTo(49);
    }

    @Test
    @Tag("slow")
    void a_lagging_host_receives_small_and_large_snapshots_and_deletes_them_with_their_group() {
        hosts.settings = host -> host.types(LAST);
        hosts.start(1, 2, 3);
        PaxosGroup<Last, String, String> large =
                hosts.get(1).create(LAST, "large").join();
        hosts.stop(3);
        large.propose("y".repeat(100_000)).join();
        hosts.createCounters(20);
        takeSnapshotOfLarge(1);
        takeSnapshotOfLarge(2);
        replaceAllSegments(1, 2);
        // Restart hosts 1 and 2. Otherwise they could send the slots from memory instead of a snapshot.
        hosts.stop(1, 2);

        hosts.start(1, 2, 3);

        assertThat(hosts.sum(3, "g19")).isEqualTo(19);
        assertThat(hosts.get(3)
                        .group(LAST, "large")
                        .read(Consistency.LINEARIZABLE, last -> last.text.length())
                        .join())
                .isEqualTo(100_000);
        assertThat(hosts.files(3, "snapshot-1-")).isNotEmpty();
        hosts.get(1).remove("large").join();
        await(() -> hosts.files(3, "snapshot-1-").isEmpty());
    }

    private void takeSnapshotOfLarge(int id) {
        PaxosGroup<Last, String, String> large = hosts.get(id).group(LAST, "large");
        large.read(Consistency.LINEARIZABLE, last -> last.text.length()).join();
        large.snapshot().join();
    }

    @Test
    @Tag("slow")
    void a_stopped_group_retains_no_journal_segment_and_resumes_after_the_state_machine_is_fixed() {
        AtomicBoolean fixed = new AtomicBoolean();
        GroupType<Counter, Long, Long> type = GroupType.of(
                "fragile",
                name -> new Counter() {
                    @Override
                    public Long apply(Context at, Long delta) {
                        return super.apply(at, fixed.get() ? Math.abs(delta) : delta);
                    }
                },
                Codec.int64(),
                Codec.int64());
        hosts.settings = host -> host.types(LAST, type);
        hosts.start(1, 2, 3);
        PaxosGroup<Counter, Long, Long> group =
                hosts.get(1).create(type, "fragile").join();
        group.propose(40L).join();
        assertThatThrownBy(() -> group.propose(-2L).join()).hasCauseInstanceOf(PaxosException.NodeStopped.class);
        replaceAllSegments(1, 2, 3);
        hosts.stop(1, 2, 3);

        fixed.set(true);
        hosts.start(1, 2, 3);

        assertThat(hosts.get(1).group(type, "fragile").propose(0L).join()).isEqualTo(42);
    }

    @Test
    @Tag("slow")
    void a_snapshot_that_cannot_be_restored_does_not_replace_the_log() {
        GroupType<Counter, Long, Long> type = GroupType.of(
                "unflushed",
                name -> new Counter() {
                    @Override
                    public Snapshot snapshot() {
                        return out -> {};
                    }
                },
                Codec.int64(),
                Codec.int64());
        hosts.settings = host -> host.types(LAST, type);
        hosts.start(1, 2, 3);
        PaxosGroup<Counter, Long, Long> group =
                hosts.get(1).create(type, "unflushed").join();
        group.propose(42L).join();

        assertThatThrownBy(() -> group.snapshot().join())
                .hasStackTraceContaining("does not read what `writeTo` writes");
        replaceAllSegments(1, 2, 3);
        hosts.stop(1, 2, 3);
        hosts.start(1, 2, 3);

        assertThat(hosts.get(1).group(type, "unflushed").propose(0L).join()).isEqualTo(42);
    }

    @Test
    @Tag("slow")
    void the_check_of_a_snapshot_does_not_blame_restore_for_a_lack_of_descriptors() {
        GroupType<Last, String, String> type = GroupType.of(
                "last",
                name -> new Last() {
                    @Override
                    public void restore(InputStream in) throws IOException {
                        throw new IOException("Too many open files");
                    }
                },
                Codec.utf8(),
                Codec.utf8());
        hosts.settings = host -> host.types(type);
        hosts.start(1, 2, 3);
        PaxosGroup<Last, String, String> group = hosts.get(1).create(type, "g").join();
        group.propose("a").join();

        assertThatThrownBy(() -> group.snapshot().join())
                .hasStackTraceContaining("ulimit -n")
                .hasMessageNotContaining("`writeTo`");
    }
}
