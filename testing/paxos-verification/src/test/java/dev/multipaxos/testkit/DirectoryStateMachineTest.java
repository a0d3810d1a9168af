package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs nodes whose state machine saves directories, on real files. */
class DirectoryStateMachineTest {
    private final int[] ports = Ports.free(2);
    private final List<PaxosNode<Long, Long>> nodes = new ArrayList<>();

    @TempDir
    Path directory;

    DirectoryStateMachineTest() throws IOException {}

    @AfterEach
    void stop() {
        nodes.forEach(PaxosNode::close);
        nodes.clear();
    }

    private String address(int id) {
        return "127.0.0.1:" + ports[id - 1];
    }

    private Path live(int id) {
        return directory.resolve("sum-" + id);
    }

    private FileStorage storage(int id) {
        return FileStorage.at(directory.resolve("journal-" + id)).withSegmentBytes(Hosts.SEGMENT_BYTES);
    }

    private PaxosNode.Builder<Long, Long> builder(int id, SegmentSum machine) {
        return PaxosNode.builder(machine, Codec.int64(), Codec.int64())
                .storage(storage(id))
                .transport(NettyTransport.tcp())
                .retention(Retention.defaults().withKeepBytes(0))
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG));
    }

    private PaxosNode<Long, Long> start(SegmentSum machine) {
        nodes.add(
                builder(1, machine).member(1, Membership.of("1=" + address(1))).start());
        return nodes.getLast();
    }

    private long sumAfterRestart(SegmentSum machine) {
        stop();
        return start(machine).read(Consistency.LINEARIZABLE, () -> machine.sum).join();
    }

    private static void add(PaxosNode<Long, Long> node, int times) {
        for (int i = 0; i < times; i++) {
            node.propose(1L).join();
        }
    }

    /** {@return the saves of node 1, oldest first} */
    private List<Path> saves() throws IOException {
        return Directories.list(directory.resolve("sum-1.paxos-saved")).stream()
                .filter(save -> String.valueOf(save.getFileName()).startsWith("slot-"))
                .sorted(Comparator.comparingLong(save ->
                        Long.parseLong(String.valueOf(save.getFileName()).split("-", -1)[1])))
                .toList();
    }

    private static Path activeFileOf(Path save) throws IOException {
        return Directories.files(save).stream()
                .filter(file -> file.endsWith(SegmentSum.ACTIVE))
                .findFirst()
                .orElseThrow();
    }

    /** Restarts node 1 so that it accepts other members, and adds node 2. */
    private SegmentSum addSecond() {
        stop();
        PaxosNode<Long, Long> first = builder(1, new SegmentSum(live(1)))
                .join(new Member(1, address(1)), address(2))
                .start();
        nodes.add(first);
        SegmentSum machine = new SegmentSum(live(2));
        Member member = new Member(2, address(2));
        nodes.add(builder(2, machine).join(member, address(1)).start());
        first.members().add(2).future().join();
        nodes.getLast().read(Consistency.LINEARIZABLE, () -> 0).join();
        return machine;
    }

    /** The live files are ahead of the save at each stop, so a start without {@code load} would add twice. */
    @Test
    void every_start_loads_the_last_save_or_an_empty_directory_and_replays_the_rest() {
        SegmentSum first = new SegmentSum(live(1));
        add(start(first), 5);
        assertThat(first.loadedSums).containsExactly(0L);

        SegmentSum second = new SegmentSum(live(1));
        assertThat(sumAfterRestart(second)).isEqualTo(5);
        assertThat(first.isClosed).isTrue();
        assertThat(second.loadedSums).containsExactly(0L);
        nodes.getLast().snapshot().join();
        add(nodes.getLast(), 6);

        SegmentSum third = new SegmentSum(live(1));
        assertThat(sumAfterRestart(third)).isEqualTo(11);
        assertThat(third.loadedSums).containsExactly(5L);
    }

    @Test
    void the_live_data_can_be_lost() throws IOException {
        PaxosNode<Long, Long> node = start(new SegmentSum(live(1)));
        add(node, 9);
        node.snapshot().join();
        stop();
        Directories.delete(live(1));

        assertThat(sumAfterRestart(new SegmentSum(live(1)))).isEqualTo(9);
    }

    @Test
    void a_corrupt_save_is_never_loaded_and_the_log_replaces_it() throws IOException {
        PaxosNode<Long, Long> node = start(new SegmentSum(live(1)));
        add(node, 5);
        node.snapshot().join();
        stop();
        Files.writeString(activeFileOf(saves().getLast()), "7\n");

        SegmentSum machine = new SegmentSum(live(1));
        assertThat(sumAfterRestart(machine)).isEqualTo(5);
        assertThat(machine.loadedSums).containsExactly(0L);
    }

    @Test
    void a_save_that_cannot_be_loaded_stops_one_start_and_the_next_one_falls_back() {
        PaxosNode<Long, Long> node = start(new SegmentSum(live(1)) {
            @Override
            void saveActive(Path active, Path target) throws IOException {
                Files.writeString(target, "no number");
            }
        });
        add(node, 5);
        node.snapshot().join();

        assertThatThrownBy(() -> sumAfterRestart(new SegmentSum(live(1)))).hasStackTraceContaining("`load` failed");
        assertThat(sumAfterRestart(new SegmentSum(live(1)))).isEqualTo(5);
    }

    @Test
    void a_save_that_omits_data_does_not_pass_the_checked_replay() {
        PaxosNode<Long, Long> node = start(new SegmentSum(live(1)) {
            @Override
            void saveActive(Path active, Path target) {}
        });
        add(node, 5);
        node.snapshot().join();
        add(node, 2);

        assertThatThrownBy(() -> sumAfterRestart(new SegmentSum(live(1))))
                .isInstanceOf(PaxosException.StartFailed.class);
        assertThat(sumAfterRestart(new SegmentSum(live(1)))).isEqualTo(7);
    }

    @Test
    void a_failed_save_stops_nothing() throws IOException {
        AtomicBoolean fails = new AtomicBoolean(true);
        PaxosNode<Long, Long> node = start(new SegmentSum(live(1)) {
            @Override
            public void save(Path target) throws IOException {
                super.save(target);
                if (fails.get()) {
                    throw new IOException("the engine is busy");
                }
            }
        });
        add(node, 5);
        assertThatThrownBy(() -> node.snapshot().join()).hasMessageContaining("`save` threw");
        assertThat(node.propose(1L).join()).isEqualTo(6);

        fails.set(false);
        node.snapshot().join();
        assertThat(saves()).isNotEmpty();
        assertThat(sumAfterRestart(new SegmentSum(live(1)))).isEqualTo(6);
    }

    @Test
    void a_linked_file_that_changes_in_place_fails_the_saves_until_it_is_copied() {
        AtomicBoolean links = new AtomicBoolean(true);
        PaxosNode<Long, Long> node = start(new SegmentSum(live(1)) {
            @Override
            void saveActive(Path active, Path target) throws IOException {
                if (links.get()) {
                    Files.createLink(target, active);
                } else {
                    super.saveActive(active, target);
                }
            }
        });
        add(node, 1);
        node.snapshot().join();
        add(node, 1);

        assertThatThrownBy(() -> node.snapshot().join()).hasMessageContaining("must never change in place");
        links.set(false);
        Cluster.await(
                () -> node.status().snapshot().slot() == node.status().log().executedSlot()); // by a retry
        assertThat(sumAfterRestart(new SegmentSum(live(1)))).isEqualTo(2);
    }

    @Test
    void a_save_with_a_corrupt_file_is_not_replaced_by_one_that_links_the_same_file() throws IOException {
        PaxosNode<Long, Long> node = start(new SegmentSum(live(1)));
        add(node, 4);
        node.snapshot().join();
        Path shared = live(1).resolve("sealed-4");
        FileTime written = Files.getLastModifiedTime(shared);
        Files.setLastModifiedTime(Files.writeString(shared, "9", StandardOpenOption.WRITE), written);
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            assertThatThrownBy(() -> operator.backUp(address(1), OutputStream.nullOutputStream()))
                    .hasMessageContaining("has changed since it was hashed");
        }
        add(node, 1);

        assertThatThrownBy(() -> node.snapshot().join()).hasMessageContaining("The disk may have corrupted it");
        Files.writeString(shared, "1", StandardOpenOption.WRITE);
        assertThat(sumAfterRestart(new SegmentSum(live(1)))).isEqualTo(5);
    }

    @Test
    void a_first_start_does_not_erase_files_that_are_not_declared() throws IOException {
        Path rows = Files.writeString(Files.createDirectory(live(1)).resolve(SegmentSum.ACTIVE), "1000\n");

        assertThatThrownBy(() -> start(new SegmentSum(live(1)))).hasMessageContaining("hasExistingData()");
        assertThat(rows).hasContent("1000");
    }

    @Test
    void existing_data_is_saved_once_and_reaches_a_new_member() throws IOException {
        Files.writeString(Files.createDirectory(live(1)).resolve(SegmentSum.ACTIVE), "1000\n");
        add(start(new Existing(live(1))), 1);
        assertThat(sumAfterRestart(new Existing(live(1)))).isEqualTo(1001);

        assertThat(addSecond().sum).isEqualTo(1001);
    }

    @Test
    void existing_data_is_refused_on_one_of_several_initial_members() throws IOException {
        Path rows = Files.writeString(Files.createDirectory(live(1)).resolve(SegmentSum.ACTIVE), "1000\n");
        Membership both = Membership.of("1=" + address(1), "2=" + address(2));

        assertThatThrownBy(
                        () -> builder(1, new Existing(live(1))).member(1, both).start())
                .isInstanceOf(PaxosException.StartFailed.class);
        assertThat(rows).hasContent("1000");
    }

    private static class Existing extends SegmentSum {
        Existing(Path live) {
            super(live);
        }

        @Override
        public boolean hasExistingData() throws IOException {
            open();
            return true;
        }
    }

    @Test
    void a_directory_arrives_as_it_was_written() throws IOException {
        Files.writeString(Files.createDirectory(live(1)).resolve(SegmentSum.ACTIVE), "1\n");
        List<String> files = List.of("a b/c.d/rows", "empty file", ".hidden");
        start(new Existing(live(1)) {
            @Override
            public void save(Path target) throws IOException {
                super.save(target);
                Files.createDirectories(target.resolve("empty/directory"));
                for (String name : files) {
                    Files.createDirectories(requireNonNull(target.resolve(name).getParent()));
                    Files.writeString(target.resolve(name), name.startsWith("empty") ? "" : name);
                }
            }
        });

        addSecond();
        assertThat(live(2).resolve("empty/directory")).isEmptyDirectory();
        files.forEach(name -> assertThat(live(2).resolve(name)).hasContent(name.startsWith("empty") ? "" : name));
        assertThat(Directories.files(live(2))).hasSize(files.size() + 1);
    }

    @Test
    void keys_do_not_suggest_that_the_directories_are_encrypted() throws IOException {
        StorageKeys keys = StorageKeys.file(Files.writeString(directory.resolve("keys"), "k " + "1".repeat(64)));
        Membership one = Membership.of("1=" + address(1));
        var type = GroupType.ofDirectories("sum", name -> new SegmentSum(live(1)), Codec.int64(), Codec.int64());

        assertThatThrownBy(builder(1, new SegmentSum(live(1)))
                        .member(1, one)
                        .storage(FileStorage.at(directory.resolve("node"), keys))::start)
                .hasMessageContaining("withEncryptedStores()");
        assertThatThrownBy(PaxosHost.builder()
                        .types(type)
                        .member(1, one)
                        .transport(NettyTransport.tcp())
                        .storage(FileStorage.at(directory.resolve("host"), keys))::start)
                .hasMessageContaining("withEncryptedStores()");
    }

    @Test
    void a_backup_and_a_survivor_restore_the_state() throws IOException {
        PaxosNode<Long, Long> node = start(new SegmentSum(live(1)));
        add(node, 9);
        Path backup = directory.resolve("backup");
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            operator.backUp(List.of(address(1)), backup, BackupOptions.defaults());
        }
        add(node, 2);
        stop();

        assertThat(restored(Restoration.ofBackup(backup), 3)).isEqualTo(9);
        assertThat(restored(Restoration.ofSurvivor(storage(1)), 4)).isEqualTo(11);
    }

    private long restored(Restoration restoration, int id) throws IOException {
        Membership one = Membership.of(id + "=" + address(2));
        try (restoration) {
            restoration.restore(id, one, "restored-" + id, storage(id));
        }
        SegmentSum machine = new SegmentSum(live(id));
        try (PaxosNode<Long, Long> node = builder(id, machine).member(id, one).start()) {
            return node.read(Consistency.LINEARIZABLE, () -> machine.sum).join();
        }
    }
}
