package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.operator.BackupReport;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * Tests the safety rules of a restore of hosts. The source is a stored continuous backup. It was written by the first
 * library version that used this backup format, so these tests also check that the format stays readable.
 */
class HostRestoreTest {
    private static final Path GOLDEN =
            Path.of(System.getProperty("basedir", "."), "src/test/resources/host-backup-format-3");
    private static final Path FULL = GOLDEN.resolve("backup-0000000000000000001.paxos");

    private final TemporaryDirectory directory;

    HostRestoreTest() throws IOException {
        this.directory = TemporaryDirectory.create();
    }

    @AfterEach
    void close() throws IOException {
        directory.close();
    }

    @Test
    @Tag("slow")
    void a_backup_of_format_3_is_restored_and_survives_a_restart() throws IOException {
        assertThat(BackupReport.verify(GOLDEN, null).problems()).isEmpty();
        try (NewHosts fresh = new NewHosts(directory.path(), 1, 2, 3)) {
            fresh.restore(Restoration.ofBackup(GOLDEN).allowDifferentMoments());
            assertThat(fresh.sums()).isEqualTo(Map.of("a", 30L, "b", 10L, "idle", 9L));
            fresh.get(1).group(NewHosts.COUNTER, "idle").propose(1L).join();
            fresh.stopAll();

            assertThat(fresh.startAll().sums()).isEqualTo(Map.of("a", 30L, "b", 10L, "idle", 10L));
        }
    }

    @Test
    void restoring_to_a_slot_requires_selecting_one_group() throws IOException {
        try (NewHosts fresh = new NewHosts(directory.path(), 1);
                Restoration restoration = Restoration.ofBackup(GOLDEN, 1)) {
            assertThatThrownBy(
                            () -> restoration.allowIncomplete().restore(1, fresh.membership(), "x", fresh.storage(1)))
                    .hasMessageContaining("select one group");
            assertThat(fresh.restore(restoration.onlyGroup("b")).sums()).isEqualTo(Map.of("b", 0L));
        }
    }

    @Test
    void hosts_that_are_restored_from_different_data_belong_to_different_clusters() throws IOException {
        NewHosts fresh = new NewHosts(directory.path(), 1, 2, 3);
        try (Restoration first = Restoration.ofBackup(GOLDEN);
                Restoration again = Restoration.ofBackup(GOLDEN);
                Restoration earlier = Restoration.ofBackup(GOLDEN, first.time().minusMillis(1))) {
            first.allowDifferentMoments().restore(1, fresh.membership(), "same", fresh.storage(1));
            again.allowDifferentMoments().restore(2, fresh.membership(), "same", fresh.storage(2));
            earlier.allowDifferentMoments().restore(3, fresh.membership(), "same", fresh.storage(3));
        }

        assertThat(fresh.storage(1).foundingRecord())
                .isEqualTo(fresh.storage(2).foundingRecord())
                .isNotEqualTo(fresh.storage(3).foundingRecord());
    }

    /**
     * If the groups opened before all hosts had connected, a host could vote in a group, be restored from the backup a
     * second time, and then vote again without remembering its promises.
     */
    @Test
    void restored_groups_do_not_open_before_all_hosts_have_connected() throws IOException {
        try (NewHosts fresh = new NewHosts(directory.path(), 1, 2, 3);
                Restoration restoration = Restoration.ofBackup(FULL).allowDifferentMoments()) {
            restoration.restore(1, fresh.membership(), "test", fresh.storage(1));
            restoration.restore(2, fresh.membership(), "test", fresh.storage(2));
            PaxosHost host = fresh.start(1);
            fresh.start(2);
            Cluster.await(() -> host.status().inTouch().contains(2));

            assertThat(host.groups()).hasSize(2).allMatch(group -> group.state() == GroupStatus.State.OPENING);
        }
    }

    @Test
    @Tag("slow")
    void a_host_does_not_start_from_a_restore_that_failed_at_any_step() throws IOException {
        for (int steps = 0; ; steps++) {
            try (NewHosts fresh = new NewHosts(directory.resolve("after-" + steps), 1);
                    Restoration restoration = Restoration.ofBackup(GOLDEN).allowDifferentMoments()) {
                try {
                    restoration.restore(1, fresh.membership(), "test", failingAfter(steps, fresh.storage(1)));
                    assertThat(steps).isGreaterThan(2);
                    return;
                } catch (IOException e) {
                    assertThat(e).hasMessageContaining("cannot start from the partially restored data");
                }
                try {
                    fresh.startAll();
                } catch (PaxosException.StartFailed e) {
                    assertThat(e).hasMessageContaining("the restore did not finish");
                    continue;
                }
                // The failure came after everything was durable.
                assertThat(fresh.sums()).isEqualTo(Map.of("a", 30L, "b", 10L, "idle", 9L));
            }
        }
    }

    @Test
    @Tag("slow")
    void a_group_that_is_restored_into_a_running_cluster_serves_nothing_until_it_has_its_data() throws IOException {
        Path copy = Files.copy(FULL, directory.resolve("copy.paxos"));
        try (NewHosts hosts = new NewHosts(directory.path(), 1, 2, 3).startAll();
                Operator operator = Operator.start(NettyTransport.tcp());
                Restoration idle = Restoration.ofBackup(copy).onlyGroup("idle");
                Restoration stored = Restoration.ofBackup(GOLDEN).onlyGroup("b", "copy");
                Restoration taken = Restoration.ofBackup(GOLDEN).onlyGroup("a", "idle")) {
            Files.delete(copy);
            assertThatThrownBy(() -> idle.restoreInto(operator, hosts.addresses()))
                    .isInstanceOf(IOException.class);
            hosts.stop(1);
            hosts.start(1)
                    .create(NewHosts.COUNTER, "later")
                    .thenCompose(group -> group.propose(1L))
                    .join();
            for (int id = 1; id <= 3; id++) {
                var group = hosts.get(id).group(NewHosts.COUNTER, "idle");
                Cluster.await(() -> group.status().isPresent()); // The catalog of one host may lag.
                assertThat(group.status().orElseThrow().state()).isEqualTo(GroupStatus.State.OPENING);
            }

            Files.copy(FULL, copy);
            idle.restoreInto(operator, hosts.addresses());
            stored.restoreInto(operator, hosts.addresses());

            assertThat(hosts.sums()).isEqualTo(Map.of("idle", 9L, "copy", 10L, "later", 1L));
            hosts.get(2).group(NewHosts.COUNTER, "idle").propose(1L).join();
            assertThatThrownBy(() -> idle.restoreInto(operator, hosts.addresses()))
                    .hasMessageContaining("has already been restored");
            assertThatThrownBy(() -> taken.restoreInto(operator, hosts.addresses()))
                    .hasMessageContaining("already exists");
            hosts.stopAll();
            assertThat(hosts.startAll().sums()).isEqualTo(Map.of("idle", 10L, "copy", 10L, "later", 1L));
        }
    }

    /**
     * {@return a storage whose first {@code steps} attempts to make data durable succeed, and whose later attempts
     * fail}
     */
    private static DurableStorage failingAfter(int steps, DurableStorage storage) {
        AtomicInteger left = new AtomicInteger(steps);
        return (DurableStorage) Proxy.newProxyInstance(
                DurableStorage.class.getClassLoader(),
                new Class<?>[] {DurableStorage.class},
                (proxy, method, arguments) -> {
                    if (method.getName().matches("sync|trim|trimGroups|require") && left.getAndDecrement() <= 0) {
                        throw new StorageException(StorageException.Code.IO_FAILED, "the disk failed", null);
                    }
                    try {
                        return method.invoke(storage, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    @Test
    void a_group_is_not_restored_under_a_name_that_a_host_would_reject() throws IOException {
        try (Restoration restoration = Restoration.ofBackup(GOLDEN)) {
            for (String name : List.of("copy ", "a\nb", "")) {
                assertThatThrownBy(() -> restoration.onlyGroup("a", name))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining("the name of a group");
            }
        }
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "needs a named pipe")
    @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void a_pipe_is_refused_without_waiting_for_its_writer() {
        Path pipe = directory.path().resolve("pipe");
        Launcher.of("mkfifo", pipe.toString()).run().assertCode(0);

        assertThatThrownBy(() -> Restoration.ofBackup(pipe)).hasMessageContaining("is not a regular file");
    }
}
