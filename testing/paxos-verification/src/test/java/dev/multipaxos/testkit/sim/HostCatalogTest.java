package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.host.HostCalls;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.runtime.host.catalog.CatalogMachine;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.HostEntry;
import dev.multipaxos.wire.peer.ControlMessage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests how groups are created, moved and removed, and how simulated hosts join and retire. The <i>catalog</i> is the
 * metadata group that records all hosts and groups.
 */
class HostCatalogTest {

    private record At(long slot, Instant logTime) implements StateMachine.Context {}

    private static final At AT = new At(1, Instant.EPOCH);

    private final SteppedHosts world = new SteppedHosts(1);

    private static CatalogCommand announce(int host, long storage) {
        return new CatalogCommand.Announce(new HostEntry(host, storage, List.of("type"), 10, false));
    }

    private static int create(CatalogMachine machine, String name) {
        return machine.apply(AT, new CatalogCommand.Create("type", name, 1, List.of(1), false))
                .number();
    }

    /** Bootstraps the hosts and creates group "a" on hosts 1, 2 and 3. */
    private void bootstrapWithGroup(int hosts) {
        world.bootstrap(hosts);
        world.pass(world.elections(1));
        world.create(Ledger.Kind.SMALL, "a");
        world.await(world.propose(1, "a"));
    }

    private void leadCatalog(int host) {
        world.await(world.host(host).runtime().catalogNode().transferLeadership(host, SteppedHosts.TIMEOUT));
    }

    /** A storage id identifies a host's data directory. */
    @Test
    void a_host_cannot_announce_a_second_storage_id() {
        CatalogMachine machine = new CatalogMachine(new Catalog());
        assertThat(machine.apply(AT, announce(1, 7)).refusal()).isEmpty();
        assertThat(machine.apply(AT, announce(1, 8)).refusal()).contains("is known with storage 7");
    }

    @Test
    void the_id_of_a_removed_group_is_not_reused_after_a_snapshot_is_restored() throws IOException {
        CatalogMachine machine = new CatalogMachine(new Catalog());
        machine.apply(AT, announce(1, 7));
        int first = create(machine, "a");
        machine.apply(AT, new CatalogCommand.Remove("a", true));
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        machine.snapshot().writeTo(snapshot);

        CatalogMachine restored = new CatalogMachine(new Catalog());
        restored.restore(new ByteArrayInputStream(snapshot.toByteArray()));
        assertThat(create(restored, "a")).isGreaterThan(first);
    }

    @Test
    void reporting_an_earlier_move_as_complete_does_not_complete_a_later_move() {
        Catalog catalog = new Catalog();
        CatalogMachine machine = new CatalogMachine(catalog);
        IntStream.rangeClosed(1, 3).forEach(host -> machine.apply(AT, announce(host, host)));
        int group = create(machine, "a");
        machine.apply(AT, new CatalogCommand.Move("a", 1, 2));
        int earlier = requireNonNull(catalog.group(group)).newest().number();
        machine.apply(AT, new CatalogCommand.Move("a", 2, 3));
        machine.apply(AT, new CatalogCommand.Moved(group, earlier));
        assertThat(catalog.leaving(2)).isOne();
    }

    @Test
    void a_group_name_stays_reserved_while_a_quorum_of_the_group_is_unaware_of_the_removal() {
        bootstrapWithGroup(3);
        leadCatalog(1);
        world.host(2).stall("catalog", SteppedHosts.TIMEOUT);
        world.host(3).stall("catalog", SteppedHosts.TIMEOUT);
        CompletableFuture<Integer> removed = world.host(1).calls().remove("a", false);
        world.pass(world.elections(2));
        assertThat(world.host(1).open("a")).isNull();
        assertThat(world.await(world.propose(2, "a"))).isEqualTo(2);
        assertThat(removed).isNotDone();

        world.host(2).heal();
        world.await(removed);
    }

    @Test
    void a_deleted_replica_does_not_reopen_when_the_catalog_lags_after_a_crash() {
        bootstrapWithGroup(3);
        world.awaitQuiescence();
        SteppedHost host = world.host(3);
        CompletableFuture<Integer> removed = world.host(1).calls().remove("a", true);
        while (host.groupsLeft == 0) {
            world.pass(Duration.ofNanos(100_000));
        }
        host.losePower();
        world.network.isolate(3);
        host.start();
        world.pass(world.elections(1));
        assertThat(host.runtime().status().opening())
                .as("groups that are listed in the catalog and wait to be opened")
                .isOne();

        world.network.heal();
        world.await(removed);
        world.await(
                "the host drops the removed group",
                world.elections(8),
                () -> host.runtime().groups().isEmpty());
    }

    @Test
    void a_call_that_waits_for_a_removed_group_reaches_the_new_group_with_the_same_name() {
        world.bootstrap(3);
        leadCatalog(1);
        SteppedHost lagging = world.host(3);
        lagging.stall("apply", SteppedHosts.TIMEOUT);
        world.create(Ledger.Kind.SMALL, "a");
        world.pass(world.elections(1));
        lagging.stall("catalog", SteppedHosts.TIMEOUT);
        world.await(world.host(1).calls().remove("a", false));
        world.network.isolate(3);
        world.create(Ledger.Kind.SMALL, "a");

        CompletableFuture<Long> call = world.propose(3, "a");
        lagging.heal();
        world.pass(world.elections(1));
        world.network.heal();
        assertThat(world.await(call)).isOne();
    }

    @Test
    void a_group_that_returns_to_a_host_gets_a_new_member_id_and_a_new_part_of_the_journal() {
        bootstrapWithGroup(4);
        HostCalls calls = world.host(1).calls();
        world.await(calls.move("a", 3, 4));
        world.await(calls.move("a", 4, 3));
        world.await(calls.move("a", 3, 3));
        world.await(world.propose(3, "a"));
        world.host(3).losePower();
        world.host(3).start();
        assertThat(world.await(world.propose(3, "a"))).isEqualTo(3);
        assertThat(world.host(3).replica("a").self()).isEqualTo(30_003);
    }

    @Test
    void a_retired_host_keeps_its_replica_until_the_new_replica_has_taken_over() {
        bootstrapWithGroup(4);
        world.network.filter = (from, to, frame) -> from != 4 || !SteppedHosts.isOfGroup(frame);
        CompletableFuture<Integer> retired = world.retire(world.host(1), 3);
        world.pass(world.elections(4));
        assertThat(retired).isNotDone();
        assertThat(world.host(3).open("a")).isNotNull();

        world.network.heal();
        assertThat(world.await(retired)).isOne();
    }

    @Test
    void a_leader_whose_catalog_lags_does_not_undo_a_later_move() {
        bootstrapWithGroup(5);
        world.lead(2, "a");
        leadCatalog(2);
        HostCalls calls = world.host(2).calls();
        world.network.filter = (from, to, frame) -> from != 4 || !SteppedHosts.isOfGroup(frame);
        CompletableFuture<Integer> overtaken = calls.move("a", 3, 4);
        world.pass(world.elections(1));
        world.host(1).stall("catalog", SteppedHosts.TIMEOUT);
        world.host(4).stall("catalog", SteppedHosts.TIMEOUT);
        world.await(calls.move("a", 4, 5));
        world.await(overtaken);
        world.host(5).kill();
        world.network.heal();
        world.await(calls.prefer("a", 1));
        world.await("host 1 leads", world.elections(20), () -> world.leader("a") == 1);
        world.pass(world.elections(4));
        assertThat(world.host(2).replica("a").register().members().nodes()).containsExactly(1, 2, 20_005);
    }

    @Test
    void a_host_that_was_offline_fetches_a_small_catalog_snapshot_without_delay() {
        bootstrapWithGroup(3);
        world.host(3).kill();
        world.create(Ledger.Kind.SMALL, "b");
        world.write(1, "b", 4);
        world.up().forEach(SteppedHost::kill);
        world.host(1).start();
        world.host(2).start();
        world.pass(world.elections(4));
        world.host(3).start();
        world.await(
                "the new group opens", world.elections(3), () -> world.host(3).open("b") != null);
    }

    @Test
    void a_replica_leaves_a_snapshot_provider_from_whose_host_the_group_has_moved() {
        bootstrapWithGroup(4);
        world.lead(1, "a");
        world.host(3).kill();
        world.write(1, "a", 4);
        AtomicBoolean isFetching = new AtomicBoolean();
        world.network.filter = (from, to, frame) -> {
            Object message = SteppedHosts.isOfGroup(frame) ? SteppedHosts.decoded(frame) : null;
            if (message instanceof ControlMessage.SnapshotRequest && from == 3 && to == 1) {
                isFetching.set(true);
                return false;
            }
            return !(message instanceof ControlMessage.SnapshotOffer) || from == 1 || isFetching.get();
        };
        world.host(3).start();
        world.await("host 3 asks host 1 for its snapshot", SteppedHosts.TIMEOUT, isFetching::get);

        world.await(world.host(2).calls().move("a", 1, 4));

        long chosen = world.host(2).replica("a").chosenUpTo();
        world.await(
                "host 3 catches up",
                world.elections(8),
                () -> world.host(3).replica("a").chosenUpTo() >= chosen);
    }

    /** A replica is recreated by moving it to its current host. That move cannot finish while the host is dead. */
    @Test
    void a_dead_host_whose_replica_is_being_recreated_does_not_block_the_removal_of_the_group() {
        bootstrapWithGroup(3);
        world.host(3).kill();
        CompletableFuture<Integer> renewed = world.host(1).calls().move("a", 3, 3);
        world.await(
                "the move begins", SteppedHosts.TIMEOUT, () -> world.catalog().moves() == 1);
        world.await(world.host(1).calls().remove("a", false));
        world.await(renewed);
    }

    @Test
    void a_dead_initial_host_can_be_replaced_after_all_other_hosts_have_restarted() {
        bootstrapWithGroup(3);
        world.all().forEach(SteppedHost::kill);
        world.host(1).start();
        world.host(2).start();
        SteppedHost heir = world.join();
        world.await(
                "the new host joins",
                world.elections(12),
                () -> heir.runtime().catalog().host(4) != null);
        world.await(world.retire(heir, 3));
        assertThat(world.await(world.propose(4, "a"))).isEqualTo(2);
    }
}
