package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Replica;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the optimizations that a host uses while many groups are busy. The host's <i>window</i> limits how many groups
 * have a slot in flight: a group needs one of the window's <i>places</i> to propose. A group is <i>steady</i> if it has
 * a stable leader and only replicates commands. Such a group skips most steps of the event loop. Its leader also defers
 * the <i>announcement</i> that a slot is chosen, so that the next proposal can carry it.
 */
class HostSlotPathTest {
    private static final int PLACES = 32;

    /** The group that a test observes. It has no load of its own. */
    private static final String PROBE = "g0";

    private final SteppedHosts world = new SteppedHosts(2);
    private List<String> busy = List.of();
    private boolean isSlow = true;
    private boolean hasSlowDisks;

    /** Starts three hosts, lets host 1 lead all groups, and loads every group except {@link #PROBE}. */
    private BusyGroups load(int groups) {
        world.retention = world.retention.withSnapshotEveryBytes(64 << 20);
        world.bootstrap(3);
        List<String> names = world.createMany(groups + 1);
        names.stream()
                .map(name -> world.host(1).calls().prefer(name, 1))
                .toList()
                .forEach(world::await);
        world.await(
                "host 1 leads", SteppedHosts.TIMEOUT, () -> names.stream().allMatch(name -> world.leader(name) == 1));
        busy = names.subList(1, names.size());
        slowDown();
        slowDownDisks();
        BusyGroups load = new BusyGroups(world, 1, busy);
        load.awaitProgress(busy, 6, world.elections(8));
        for (int slot = 0; slot < 3; slot++) {
            world.await(world.propose(1, PROBE));
        }
        return load;
    }

    /** Lets the leader's host run for only a part of each tick, so that the test has fewer slots to simulate. */
    private void slowDown() {
        if (isSlow && world.host(1).isUp()) {
            Duration pause = world.timing.tick().multipliedBy(3).dividedBy(5);
            world.host(1).stall("loop", pause);

            world.later(world.timing.tick().toNanos(), this::slowDown);
        }
    }

    /** Lets the storage threads of the followers run only briefly, so that no slot is chosen quickly. */
    private void slowDownDisks() {
        if (hasSlowDisks) {
            Duration pause = world.timing.tick().multipliedBy(2);
            world.host(2).stall("storage", pause);
            world.host(3).stall("storage", pause);
            world.later(pause.toNanos() + 1_500_000, this::slowDownDisks);
        }
    }

    private BusyGroups saturate() {
        return load(PLACES + 16);
    }

    private int id(String name) {
        return requireNonNull(world.catalog().group(name)).id();
    }

    /** Lets a protocol message of a group through only if the filter accepts it. */
    private void filter(BiPredicate<Envelope, Message> passes) {
        world.network.filter = (from, to, frame) -> {
            boolean[] isPassed = {true};
            if (SteppedHosts.isOfGroup(frame)) {
                decode(frame, (envelope, message) -> isPassed[0] = passes.test(envelope, message));
            }
            return isPassed[0];
        };
    }

    private static void decode(Bytes frame, BiPredicate<Envelope, Message> receiver) {
        try {
            PeerCodec.decode(frame, new PeerFrames() {
                @Override
                public void onMessage(Envelope envelope, Message message) {
                    boolean unused = receiver.test(envelope, message);
                }

                @Override
                public void onControlMessage(Envelope envelope, ControlMessage controlMessage) {}
            });
        } catch (WireException e) {
            throw new AssertionError(e);
        }
    }

    private int slotsInFlight() {
        return busy.stream()
                .mapToInt(name -> world.host(1).replica(name).slotsInFlight())
                .sum();
    }

    private void finish(BusyGroups load) {
        isSlow = false;
        filter((envelope, message) -> true);
        load.finish();
        world.awaitQuiescence();
    }

    @Test
    void a_saturated_host_fills_its_window_and_sends_only_proposals_and_votes() {
        BusyGroups load = saturate();
        List<Message> sent = new ArrayList<>();
        int[] most = {0};
        filter((envelope, message) -> {
            most[0] = Math.max(most[0], slotsInFlight());
            return envelope.group() == id(PROBE) || sent.add(message);
        });

        load.awaitProgress(busy, 15, world.elections(8));

        assertThat(most[0]).isEqualTo(PLACES);
        assertThat(sent)
                .filteredOn(message -> !(message instanceof Message.Accept || message instanceof Message.Accepted))
                .hasSizeLessThan(sent.size() / 20);
        finish(load);
    }

    /** While only a few groups are busy, a group may still have several slots in flight. */
    @Test
    void a_few_busy_groups_keep_their_pipelines() {
        BusyGroups load = load(3);
        world.host(2).stall("storage", world.timing.heartbeat());
        world.host(3).stall("storage", world.timing.heartbeat());

        for (int slot = 0; slot < 3; slot++) {
            CompletableFuture<Long> unused = world.propose(1, PROBE);
            world.pass(world.timing.tick());
        }

        assertThat(world.host(1).replica(PROBE).slotsInFlight()).isEqualTo(3);
        finish(load);
    }

    @Test
    void groups_without_a_quorum_give_up_their_places() {
        BusyGroups load = saturate();
        Set<Integer> cut = busy.stream().limit(PLACES).map(this::id).collect(Collectors.toSet());
        filter((envelope, message) -> !cut.contains(envelope.group()));
        world.pass(world.timing.heartbeat());

        load.awaitProgress(busy.subList(PLACES, busy.size()), 6, world.elections(1));

        finish(load);
    }

    @Test
    void a_deferred_announcement_is_sent_within_a_heartbeat() {
        BusyGroups load = saturate();

        world.await(world.propose(1, PROBE));
        long chosen = world.host(1).replica(PROBE).chosenUpTo();
        world.pass(world.timing.tick());
        assertThat(world.host(2).replica(PROBE).chosenUpTo())
                .as("the announcement is deferred")
                .isLessThan(chosen);
        world.pass(world.timing.heartbeat());

        assertThat(world.host(2).replica(PROBE).chosenUpTo()).isEqualTo(chosen);
        finish(load);
    }

    @Test
    void a_forwarded_command_does_not_wait_for_a_deferred_announcement() {
        BusyGroups load = saturate();
        world.await(world.propose(2, PROBE)); // opens the follower's session
        long before = world.host(1).ledger(PROBE).count;

        CompletableFuture<Long> forwarded = world.propose(2, PROBE);
        world.await(
                "the leader executes", world.elections(1), () -> world.host(1).ledger(PROBE).count > before);

        world.await("the follower responds", world.timing.tick().multipliedBy(2), forwarded::isDone);
        finish(load);
    }

    @Test
    void a_watch_on_a_follower_sees_each_command_without_delay() {
        BusyGroups load = saturate();
        Ledger follower = world.host(2).ledger(PROBE);
        AtomicLong seen = new AtomicLong();
        var unused = requireNonNull(world.host(2).open(PROBE)).node().watch(() -> follower.count, seen::set);
        world.await(world.propose(1, PROBE));

        for (int slot = 0; slot < 5; slot++) {
            long count = world.await(world.propose(1, PROBE));
            world.await("the watch reports", world.timing.tick().multipliedBy(2), () -> seen.get() == count);
        }
        finish(load);
    }

    @Test
    @Tag("slow")
    void a_lost_proposal_is_resent() {
        BusyGroups load = saturate();
        int probe = id(PROBE);
        filter((envelope, message) -> envelope.group() != probe);
        CompletableFuture<Long> lost = world.propose(1, PROBE);
        world.pass(world.timing.heartbeat());
        assertThat(world.host(1).replica(PROBE).slotsInFlight()).isOne();

        filter((envelope, message) -> true);

        world.await("the command completes", world.elections(3), lost::isDone);
        assertThat(lost).isCompleted();
        finish(load);
    }

    @Test
    void a_command_of_a_steady_group_fails_at_its_deadline() {
        BusyGroups load = saturate();
        int probe = id(PROBE);
        filter((envelope, message) -> envelope.group() != probe);
        Duration deadline = world.timing.heartbeat();

        CompletableFuture<Long> lost = world.propose(1, PROBE, deadline);
        world.pass(deadline.multipliedBy(3));

        assertThat(lost)
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(PaxosException.OutcomeUnknown.class);
        finish(load);
    }

    /** The test alters the member ids and the storage id (which identifies a disk) that accompany a real vote. */
    @Test
    @Tag("slow")
    void a_vote_with_a_wrong_member_id_or_storage_id_does_not_count() {
        BusyGroups load = saturate();
        int probe = id(PROBE);
        List<Envelope> envelopes = new ArrayList<>();
        List<Message> votes = new ArrayList<>();
        filter((envelope, message) -> {
            boolean isVote = envelope.group() == probe && message instanceof Message.Accepted;
            if (isVote && envelope.from() == 2) {
                envelopes.add(envelope);
                votes.add(message);
            }
            return !isVote;
        });
        Replica leader = world.host(1).replica(PROBE);
        long storageOf3 = requireNonNull(world.catalog().host(3)).storageId();
        List<UnaryOperator<Envelope>> forgeries = List.of(
                real -> new Envelope(real.cluster(), probe, 2, 1, real.storageId() + 1, real.bootCount(), 0),
                real -> new Envelope(real.cluster(), probe, 2, 10_001, real.storageId(), real.bootCount(), 0),
                real -> new Envelope(real.cluster(), probe, 3, 1, real.storageId(), real.bootCount(), 0),
                real -> new Envelope(real.cluster(), probe, 3, 1, storageOf3, real.bootCount(), 0),
                real -> new Envelope(real.cluster() + 1, probe, 2, 1, real.storageId(), real.bootCount(), 0));

        for (UnaryOperator<Envelope> forgery : forgeries) {
            envelopes.clear();
            votes.clear();
            CompletableFuture<Long> command = world.propose(1, PROBE);
            world.await("host 2 votes", world.elections(1), () -> !votes.isEmpty());
            deliver(forgery.apply(envelopes.get(0)), votes.get(0));
            assertThat(leader.slotsInFlight()).isOne();
            deliver(envelopes.get(0), votes.get(0));
            world.await(command);
        }
        finish(load);
    }

    private void deliver(Envelope envelope, Message vote) {
        world.host(1).transport().receiver().onPeer(2, PeerCodec.head(envelope, vote));
        world.host(1).transport().receiver().onBurstEnd();
        world.pass(world.timing.tick().multipliedBy(2));
    }

    @Test
    void acknowledged_commands_survive_a_power_loss_on_all_hosts() {
        BusyGroups load = saturate();
        world.all().forEach(host -> host.stall("storage", world.timing.heartbeat()));
        world.pass(world.timing.tick().multipliedBy(3));

        load.abandon();
        world.all().forEach(SteppedHost::losePower);
        world.all().forEach(SteppedHost::start);

        for (String name : busy) {
            assertThat(world.await(world.read(1, name, SteppedHosts.TIMEOUT)))
                    .isGreaterThanOrEqualTo(load.acknowledged(name));
        }
        new HostRecovery(world).checkAllQuiescent();
    }

    @Test
    void a_hung_state_machine_delays_only_its_own_group() {
        BusyGroups load = saturate();
        Ledger hanging = world.host(1).ledger(PROBE);
        hanging.whileApplying = () -> {
            hanging.whileApplying = () -> {};
            load.awaitProgress(busy, 9, world.elections(4));
        };

        world.await(world.propose(1, PROBE));

        finish(load);
    }

    @Test
    void leadership_is_transferred_while_the_window_is_full() {
        BusyGroups load = saturate();
        String moved = busy.get(0);

        CompletableFuture<Integer> transfer =
                requireNonNull(world.host(1).open(moved)).node().transferLeadership(2, SteppedHosts.TIMEOUT);
        world.await(
                "the transfer begins",
                world.timing.tick().multipliedBy(2),
                () -> !world.host(1).replica(moved).isLeader()
                        || world.host(1).replica(moved).isHandingOver());
        world.await("the transfer ends", world.elections(2), transfer::isDone);
        assertThat(transfer).isCompletedWithValue(2);

        load.awaitProgress(busy, 6, world.elections(4));
        finish(load);
    }

    @Test
    void the_window_grows_if_every_slot_is_slow_and_the_host_is_idle() {
        isSlow = false;
        hasSlowDisks = true;
        BusyGroups load = load(3 * PLACES);

        world.await("the window has doubled", world.elections(8), () -> slotsInFlight() >= 2 * PLACES);

        hasSlowDisks = false;
        finish(load);
    }
}
