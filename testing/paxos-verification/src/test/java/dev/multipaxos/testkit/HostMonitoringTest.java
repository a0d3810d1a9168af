package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.multipaxos.HostListener;
import dev.multipaxos.HostStatus;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.StopSafety;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.spi.DiskSpace;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests the health, the meters and the log of real hosts. */
@Timeout(180)
@Isolated("reads the log")
class HostMonitoringTest {

    private static final int GROUPS = 30;

    private final Warnings library = new Warnings("dev.multipaxos.runtime", Level.WARN);

    /** Enables a logger that the other tests turn off. */
    private final Warnings groups = new Warnings(HostedGroup.class.getName(), Level.WARN);

    @AfterEach
    void leave() {
        library.close();
        groups.close();
    }

    private static boolean isIdleAndHealthy(HostStatus status) {
        return status.resting() == GROUPS
                && status.leaderless() == 0
                && status.health().problems().isEmpty();
    }

    private static StopSafety safety(Hosts hosts) {
        return hosts.get(1).checkStopSafety(Duration.ofSeconds(10)).join();
    }

    @Test
    @Tag("slow")
    void idle_hosts_are_healthy_and_a_lost_host_is_reported_until_it_has_returned(@TempDir Path directory) {
        try (Hosts hosts = new Hosts(directory)) {
            hosts.start(1, 2, 3);
            AtomicInteger leaderChanges = new AtomicInteger();
            hosts.get(1).addMeter(Hosts.COUNTER, new NodeMeter() {
                @Override
                public void leaderChanged(int leader) {
                    leaderChanges.incrementAndGet();
                }
            });
            Hosts.all(
                    GROUPS,
                    i -> hosts.get(1).create(Hosts.COUNTER, "g" + i, 3).thenCompose(group -> group.propose(1L)));
            Cluster.await(() -> IntStream.of(1, 2, 3)
                    .allMatch(id -> isIdleAndHealthy(hosts.get(id).status())));
            Cluster.await(() -> leaderChanges.get() >= GROUPS); // The meter runs on another thread.
            Cluster.await(() -> {
                NodeStatus replica = requireNonNull(hosts.get(2).replicaStatus("g7"));
                return replica.health().problems().isEmpty() && replica.log().executedSlot() > 0;
            });
            assertThat(hosts.get(2).replicaStatus("unknown")).isNull();
            Cluster.await(() -> safety(hosts).isSafe());

            hosts.stop(3);
            Cluster.await(() -> hosts.get(1).status().affected().stream()
                    .anyMatch(some -> some.reason() == Reason.GROUPS_UNDER_REPLICATED && some.count() == GROUPS));
            Cluster.await(() -> hosts.get(1).status().health().has(Reason.HOSTS_UNREACHABLE));
            assertThat(safety(hosts).unsafe()).containsKeys(1, 2);

            hosts.start(3);
            Cluster.await(() ->
                    isIdleAndHealthy(hosts.get(1).status()) && safety(hosts).isSafe());
        }
    }

    /** The listener is still notified of each stopped group. */
    @Test
    @Tag("slow")
    void a_bug_that_stops_all_groups_is_logged_in_only_two_lines(@TempDir Path directory) {
        AtomicInteger stopped = new AtomicInteger();
        try (Hosts hosts = new Hosts(directory)) {
            hosts.settings = builder -> builder.listener(new HostListener() {
                @Override
                public void groupStopped(String group, Throwable cause) {
                    stopped.incrementAndGet();
                    throw new IllegalStateException("a bug in the listener");
                }
            });
            hosts.start(1, 2, 3);
            for (int i = 0; i < GROUPS; i++) {
                hosts.get(1).create(Hosts.COUNTER, "g" + i, 1).join();
            }
            for (int id = 1; id <= 3; id++) {
                for (int i = 0; i < GROUPS; i++) {
                    CompletableFuture<Long> unused = hosts.counter(id, "g" + i).propose(-1L);
                }
            }
            Cluster.await(() -> stopped.get() == GROUPS);

            assertThat(hosts.get(1).status().health().toString())
                    .contains("groups are stopped", "apply threw at slot")
                    .doesNotContain("cannot be decremented");
        }
        // A host logs a repeated message once, and later logs a summary of the repetitions, at the latest when the host
        // is closed. A slow run may log a second summary.
        List<String> errors = library.lines().stream()
                .filter(line -> line.contains("stopped on host 1;"))
                .toList();
        assertThat(errors).hasSizeBetween(2, 3);
        assertThat(errors.get(1)).startsWith("host 1: a message was repeated").contains("cannot be decremented");
        assertThat(library.lines())
                .filteredOn(line -> line.contains("host 1: the listener threw"))
                .hasSizeBetween(2, 4);
    }

    @Test
    @Tag("slow")
    void a_full_disk_makes_the_host_unready_and_is_not_logged_for_each_group() {
        MemoryStorage disk = new MemoryStorage();
        try (PaxosHost host = PaxosHost.builder()
                .member(1, Membership.of("1=local:1"))
                .storage(disk)
                .transport(new LocalNetwork(1).transport(1))
                .timing(Timing.defaults().withCallDeadline(Cluster.LONG))
                .types(Hosts.COUNTER)
                .start()) {
            Hosts.all(GROUPS, i -> host.create(Hosts.COUNTER, "g" + i, 1).thenCompose(group -> group.propose(1L)));
            Cluster.await(() -> isIdleAndHealthy(host.status()));

            disk.pretend(new DiskSpace(DiskSpace.Level.FULL, 5));
            assertThat(host.status().health().has(Reason.DISK_FULL)).isTrue();
            Cluster.await(() -> library.lines().stream()
                    .anyMatch(line -> line.contains("was repeated") && line.contains("nearly full")));
            assertThat(library.lines())
                    .filteredOn(line -> line.contains("nearly full"))
                    .hasSize(2);

            disk.pretend(DiskSpace.PLENTY);
            Cluster.await(() -> isIdleAndHealthy(host.status()));
        }
    }
}
