package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.ChangeFeed.Change;
import dev.multipaxos.ChangeFeed.Position;
import dev.multipaxos.Codec;
import dev.multipaxos.Members;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.storage.disk.DiskFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the log which a cursor retains survives crashes, replacements and disk faults of standalone nodes. */
@Tag("slow")
class RetainedLogTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final int LOW_BYTES = 400 << 10;

    private final AutomaticCluster cluster =
            new AutomaticCluster(AutomaticCluster.Kind.NODES, 3, Duration.ofMillis(10), 1);
    private final List<AutomaticProcess> nodes = new ArrayList<>();
    private Position cursor = new Position(1, 0);
    private List<Change<Long>> before = List.of();

    /** Trims the log before it opens the cursor, so that new members start from a snapshot. */
    @BeforeEach
    void openCursor() {
        nodes.addAll(cluster.bootstrap(false));
        cluster.stopLoad();
        write(12);
        cursor = cluster.await(feed(0).openCursor("index")).position();
        write(6);
        before = readAll(0);
        assertThat(before).hasSize(6 * 500);
    }

    private GroupRuntime<Long, Long> group(int index) {
        return nodes.get(index).node().group();
    }

    private ChangeFeed<Long> feed(int index) {
        return ChangeFeed.by(group(index)::feed, Codec.int64(), LONG);
    }

    private void write(int batches) {
        for (int i = 0; i < batches; i++) {
            Stream.generate(nodes.get(0)::increment).limit(500).toList().forEach(cluster::await);
        }
    }

    private List<Change<Long>> readAll(int index) {
        List<Change<Long>> changes = new ArrayList<>();
        Position end = cluster.await(feed(index).end());
        for (Position next = cursor; next.compareTo(end) < 0; ) {
            ChangeFeed.Page<Long> page = cluster.await(feed(index).read(next, Duration.ZERO));
            changes.addAll(page.changes());
            next = page.next();
        }
        return changes;
    }

    private void restart(int index) {
        nodes.set(index, cluster.restart(nodes.get(index), nodes.get(index).config));
    }

    /** Replaces a machine, and returns as soon as its successor is ready. */
    private void replace(int index) {
        nodes.set(
                index, cluster.restart(nodes.get(index), nodes.get(index).config.wiped()));
        cluster.await("the new node is ready", LONG, nodes.get(index)::isReady);
    }

    /**
     * The slots after the member's snapshot reach the journal through the protocol. The journal counts them as chosen
     * only from its next mark on, which may follow later.
     */
    private void assertHoldsLog(int index) {
        long last = before.get(before.size() - 1).position().slot();
        JournalWriter journal = group(index).assembly().storage().writer();

        assertThat(group(index).replica().chosenUpTo()).isGreaterThanOrEqualTo(last);
        assertThat(journal.chosenSlots(0).lastFrom(cursor.slot()))
                .isGreaterThanOrEqualTo(Math.min(last, journal.durablyChosenUpTo()));
    }

    @Test
    void a_replacement_is_ready_only_when_it_has_the_log() {
        for (int index = 0; index < 3; index++) {
            replace(index);

            assertThat(requireNonNull(nodes.get(index).counter()).restored).isPositive();
            assertHoldsLog(index);
        }
        write(6);
        List.of(0, 1, 2).forEach(this::restart);

        cluster.awaitWhole(nodes);
        assertThat(readAll(1)).hasSize(12 * 500).containsSequence(before);
    }

    @Test
    void a_crash_just_after_all_members_took_snapshots_loses_no_change() {
        write(1);
        List<Change<Long>> all = readAll(0);
        cluster.await(nodes.get(0).increment());
        nodes.stream().map(node -> node.node().snapshot()).toList().forEach(cluster::await);

        List.of(0, 1, 2).forEach(this::restart);
        nodes.get(2).kill();

        assertThat(readAll(1)).hasSize(all.size() + 1).containsSequence(all);
    }

    @Test
    void a_member_copies_the_slots_that_its_disk_has_corrupted() throws Exception {
        nodes.get(2).kill();
        SimulatedDisk disk = nodes.get(2).config.disk();
        for (String name : disk.list()) {
            if (name.startsWith("journal-") && name.endsWith(".log")) {
                corruptCommands(disk, name);
            }
        }
        restart(2);
        assertThat(group(2).assembly().backfill().isCopying()).isTrue();
        cluster.awaitWhole(nodes);

        // With little space, the other members drop the log and do not copy it again.
        runLowOnSpace(0);
        runLowOnSpace(1);

        assertThat(readAll(2)).isEqualTo(before);
    }

    private void deleteJournal(int index) throws Exception {
        SimulatedDisk disk = nodes.get(index).config.disk();
        for (String name : disk.list()) {
            if (name.startsWith("journal-") && name.endsWith(".log")) {
                disk.delete(name);
            }
        }
    }

    /** {@return how often a member that is idle for a while has started to copy the log} */
    private int countCopies(int index) {
        AtomicInteger copies = new AtomicInteger();
        AtomicBoolean wasCopying = new AtomicBoolean();
        cluster.within(Duration.ofSeconds(10), () -> {
            nodes.forEach(AutomaticProcess::idle);
            boolean isCopying = group(index).assembly().backfill().isCopying();
            copies.addAndGet(!wasCopying.getAndSet(isCopying) && isCopying ? 1 : 0);
            return false;
        });
        return copies.get();
    }

    @Test
    void a_running_member_copies_a_deleted_log_once() throws Exception {
        deleteJournal(2);

        assertThat(countCopies(2)).isOne();
        assertThat(nodes.get(2).isReady()).isTrue();
        runLowOnSpace(0);
        runLowOnSpace(1);
        assertThat(readAll(2)).isEqualTo(before);
    }

    @Test
    void members_become_ready_and_restart_if_the_log_is_deleted_on_all_of_them() throws Exception {
        for (int index = 0; index < 3; index++) {
            deleteJournal(index);
        }

        assertThat(countCopies(2)).isOne();
        assertThat(nodes).allMatch(AutomaticProcess::isReady);
        List.of(0, 1, 2).forEach(this::restart);
        cluster.awaitWhole(nodes);
        write(1);
    }

    /** Changes a byte in the first large record of a segment. */
    private static void corruptCommands(SimulatedDisk disk, String segment) throws Exception {
        try (DiskFile file = disk.open(segment, true)) {
            ByteBuffer length = ByteBuffer.allocate(4).order(ByteOrder.LITTLE_ENDIAN);
            for (int at = 8_192; at + 4 < file.size(); at += length.getInt(0)) {
                file.read(length.clear(), at);
                if (length.getInt(0) <= 0) {
                    return;
                } else if (length.getInt(0) > 2_000) {
                    file.write(new ByteBuffer[] {ByteBuffer.wrap(new byte[] {-1, -2, -3})}, at + 1_000);
                    file.sync(false);
                    return;
                }
            }
        }
    }

    private void runLowOnSpace(int index) {
        assertThat(group(index).assembly().storage().writer().trimmedUpTo()).isLessThan(cursor.slot());
        nodes.get(index).config.disk().fill(LOW_BYTES);
        cluster.await("the node trims its journal", LONG, () -> {
            nodes.get(index).idle();
            return group(index).assembly().storage().writer().trimmedUpTo() > cursor.slot();
        });
    }

    @Test
    void the_removal_of_the_last_member_with_the_log_waits_until_another_member_has_copied_it() {
        int holder = nodes.get(0).id();
        nodes.get(2).kill();
        write(12);
        runLowOnSpace(1);
        nodes.get(0).kill();
        restart(1); // It could otherwise send the trimmed slots from memory.
        restart(2);
        cluster.await("the node copies the log", LONG, group(2).assembly().backfill()::isCopying);
        cluster.await("the node has stopped waiting for the log", LONG, nodes.get(2)::isReady);

        CompletableFuture<?> removal =
                Members.by(group(2)::changeMembers).remove(holder).future();
        assertThat(cluster.within(Duration.ofSeconds(40), removal::isDone)).isFalse();
        restart(0);
        cluster.await(removal);

        assertThat(readAll(2)).hasSize(18 * 500);
    }

    @Test
    void only_the_member_that_is_low_on_space_loses_the_log() {
        runLowOnSpace(0);
        replace(1);
        replace(2);

        assertThat(readAll(0)).isEqualTo(before);
    }
}
