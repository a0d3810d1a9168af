package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.Retention;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests that a host bounds the replay and the journal of its groups, and says so if it cannot. */
class HostRecoveryTimeTest {
    private static final Duration LONG = Duration.ofMinutes(3);

    private final SteppedHosts world = new SteppedHosts(1);

    private long snapshotSlot(int host, String name) {
        return requireNonNull(world.host(host).open(name))
                .node()
                .status()
                .snapshot()
                .slot();
    }

    private NodeHealth health(int host) {
        return world.host(host).runtime().status().health();
    }

    @Test
    void groups_take_snapshots_when_their_apply_times_add_up_to_five_seconds() {
        world.retention = Retention.defaults();
        world.bootstrap(3);
        List<String> names = world.createMany(4);
        for (String name : names) {
            world.host(1).ledger(name).whileApplying = () -> world.spend(Duration.ofMillis(100));
        }
        for (int round = 1; round <= 13; round++) {
            assertThat(names).allMatch(name -> snapshotSlot(1, name) == 0);
            names.forEach(name -> world.await(world.propose(1, name)));
        }

        world.await("the snapshots", LONG, () -> names.stream().allMatch(name -> snapshotSlot(1, name) > 0));
        world.awaitQuiescence();
    }

    @Test
    void the_first_snapshots_of_many_groups_take_a_tenth_of_the_apply_time() {
        world.retention = Retention.defaults();
        world.bootstrap(3);
        List<String> names = world.createMany(26);
        for (String name : names) {
            world.host(1).ledger(name).whileApplying = () -> world.spend(Duration.ofMillis(100));
            world.host(1).ledger(name).whileWriting = () -> world.spend(Duration.ofMillis(110));
        }
        for (int round = 1; round <= 2; round++) {
            names.forEach(name -> world.await(world.propose(1, name)));
        }
        world.pass(Duration.ofSeconds(5));

        assertThat(names).filteredOn(name -> snapshotSlot(1, name) > 0).hasSize(5);
    }

    @Test
    void a_replica_skips_a_short_log_that_would_take_long_to_apply() {
        world.retention = Retention.defaults();
        world.bootstrap(3);
        world.create(Ledger.Kind.SMALL, "a");
        world.host(3).kill();
        for (int i = 0; i < 200; i++) {
            world.await(world.propose(1, "a"));
        }
        world.host(3).start();
        world.await("the group opens", LONG, () -> world.host(3).open("a") != null);
        Ledger lagging = world.host(3).ledger("a");
        AtomicInteger applied = new AtomicInteger();
        lagging.whileApplying = () -> {
            applied.incrementAndGet();
            world.pass(Duration.ofMillis(50));
        };

        world.await("host 3 catches up", LONG, () -> lagging.count == 200);
        assertThat(applied.get()).isLessThan(100);
        world.awaitQuiescence();
    }

    @Test
    void a_group_whose_snapshots_fail_is_named_and_retries_without_further_commands() {
        world.bootstrap(3);
        world.create(Ledger.Kind.SMALL, "a");
        world.await(world.propose(1, "a"));
        world.host(1).ledger("a").writesTooLittle = true;
        world.write(1, "a", 2);
        world.await("the warning", LONG, () -> health(1).has(Reason.JOURNAL_UNTRIMMED));
        assertThat(health(1).toString()).startsWith("ready").contains("in group \"a\"", "`restore`");

        world.host(1).ledger("a").writesTooLittle = false;

        world.await("the warning ends", LONG, () -> !health(1).has(Reason.JOURNAL_UNTRIMMED));
        assertThat(snapshotSlot(1, "a")).isPositive();
        world.awaitQuiescence();
    }

    @Test
    void a_full_disk_is_compacted_again_when_a_late_snapshot_has_released_a_log() {
        world.bootstrap(3);
        world.create(Ledger.Kind.SMALL, "a");
        world.await(world.propose(1, "a"));
        SteppedHost host = world.host(1);
        host.ledger("a").writesTooLittle = true;
        world.write(1, "a", 20);
        host.disk.fill(world.segmentBytes / 2);
        world.await("the disk is full", LONG, () -> health(1).has(Reason.DISK_FULL));
        world.pass(Duration.ofSeconds(25));
        assertThat(health(1).toString()).contains("in group \"a\"", "fills the disk again");

        host.ledger("a").writesTooLittle = false;

        world.await("the host recovers", LONG, () -> !health(1).has(Reason.DISK_FULL));
    }

    @Test
    void a_slow_transfer_does_not_retain_the_log_of_a_group_without_limit() {
        world.retention = world.retention.withTransferBytesPerSecond(1_024);
        world.bootstrap(3);
        world.create(Ledger.Kind.LARGE, "a");
        world.host(3).kill();
        world.write(1, "a", 6);
        world.host(3).start();
        world.await("the transfer", LONG, () -> provider() != 0);
        int provider = provider();
        var node = requireNonNull(world.host(provider).open("a")).node();
        long sentSlot = node.status().snapshot().transfers().get(0).slot();

        world.write(1, "a", 40);

        assertThat(node.status().snapshot().transfers()).isNotEmpty();
        assertThat(node.assembly().storage().writer().trimmedUpTo()).isGreaterThan(sentSlot);
    }

    private int provider() {
        for (int host = 1; host <= 2; host++) {
            var node = requireNonNull(world.host(host).open("a")).node();
            if (!node.status().snapshot().transfers().isEmpty()) {
                return host;
            }
        }
        return 0;
    }
}
