package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests progress between ticks: information that can be sent immediately must not wait for a heartbeat. */
class FlowTest {

    private static final int SLOTS = 2_000; // Many times the number of slots that fit in memory.

    private final Parameters parameters = new Parameters(16, 32, 5, 25, 1, 1024, 1 << 20, 1 << 20);
    private final Cluster cluster = new Cluster(Configuration.majority(1, 2, 3), parameters);

    private void propose(int slots) {
        for (int i = 0; i < slots; i++) {
            assertThat(cluster.replica(1).openSlots())
                    .as("available slots after %d proposals", i)
                    .isPositive();
            cluster.propose(1, "v" + i);
            cluster.settle();
        }
    }

    @Test
    @Tag("long")
    void a_leader_makes_progress_without_heartbeats() {
        cluster.elect(1);
        cluster.settle();
        propose(SLOTS);
        assertThat(cluster.replica(1).slotOut()).isEqualTo(SLOTS + 1);
    }

    @Test
    @Tag("long")
    void a_leader_makes_progress_without_heartbeats_while_a_member_is_down() {
        cluster.elect(1);
        cluster.settle();
        cluster.crash(3);
        propose(SLOTS);
        assertThat(cluster.replica(1).slotOut()).isEqualTo(SLOTS + 1);
    }

    @Test
    void a_restarted_member_fetches_all_missing_slots_without_pausing() {
        cluster.elect(1);
        cluster.settle();
        cluster.crash(3);
        propose(SLOTS);
        cluster.restart(3);
        int ticks = 0;
        while (cluster.replica(3).slotOut() <= SLOTS && ticks < SLOTS) {
            cluster.tickAll(1);
            ticks++;
        }
        assertThat(ticks).isLessThanOrEqualTo(2 * parameters.heartbeatTicks());
    }

    @Test
    void a_restarted_member_votes_again_even_under_continuous_load() {
        Parameters small = new Parameters(4, 12, 5, 25, 1, 1 << 18, 1 << 20, 1 << 20);
        Cluster busy = new Cluster(Configuration.majority(1, 2, 3), small);
        busy.elect(1);
        busy.settle();
        busy.crash(3);
        for (int i = 0; i < 100; i++) {
            busy.propose(1, "before " + i);
            busy.settle();
        }
        busy.restart(3);
        boolean votes = false;
        for (int round = 0; round < 4_000 && !votes; round++) {
            if (round % 4 == 0) {
                busy.nodes().forEach(node -> busy.tick(node.id));
            }
            if (busy.replica(1).openSlots() > 0) {
                busy.propose(1, "meanwhile " + round);
            }
            for (Cluster.Flight flight : List.copyOf(busy.network)) { // Responses arrive in the next round.
                votes |= flight.from() == 3
                        && flight.message() instanceof Message.Accepted vote
                        && !vote.slots().isEmpty();
                busy.deliver(flight);
            }
        }
        assertThat(votes).isTrue();
    }

    @Test
    void a_member_reserves_memory_for_missed_slots_and_fetches_them_without_pausing() {
        // A chunk of a catch-up response holds one value. The byte limits allow five values in flight, and five applied
        // values in memory.
        Parameters small = new Parameters(64, 128, 5, 25, 1, 250, 500, 500);
        Cluster crowded = new Cluster(Configuration.majority(1, 2, 3), small);
        crowded.elect(1);
        crowded.settle();
        String text = "x".repeat(96);
        for (int i = 0; i < 50; i++) {
            crowded.propose(1, text + i);
            crowded.deliverAll(flight -> flight.to() != 3);
            crowded.network.clear();
        }
        for (int i = 50; i < 100; i++) {
            crowded.propose(1, text + i);
            crowded.settleWithinMemory();
        }
        assertThat(crowded.replica(3).logBytes()).isLessThanOrEqualTo(600);
        int ticks = 0;
        while (crowded.replica(3).slotOut() < crowded.replica(1).slotOut() && ticks < SLOTS) {
            crowded.nodes().forEach(node -> crowded.tick(node.id));
            ticks++;
            crowded.settleWithinMemory();
        }
        assertThat(ticks).isLessThanOrEqualTo(3 * small.heartbeatTicks());
    }

    @Test
    void a_needed_voter_that_is_short_of_memory_delays_progress_by_at_most_a_heartbeat() {
        // The byte limit for chosen slots that stay in memory is twice the limit for slots in flight.
        Parameters small = new Parameters(64, 128, 5, 25, 1, 250, 500, 1000);
        Cluster crowded = new Cluster(Configuration.majority(1, 2, 3), small);
        crowded.elect(1);
        crowded.settle();
        crowded.crash(3);
        String text = "x".repeat(96);
        for (int round = 0; round < SLOTS / 10; round++) {
            for (int ticks = 0; crowded.replica(1).openSlots() == 0; ticks++) {
                assertThat(ticks).as("ticks in round %d", round).isLessThan(2 * small.heartbeatTicks());
                crowded.tick(1);
                crowded.tick(2);
                crowded.settleWithinMemory();
            }
            while (crowded.replica(1).openSlots() > 0) {
                crowded.propose(1, text + round);
            }
            crowded.settleWithinMemory();
        }
    }

    @Test
    void memory_stays_bounded_while_one_slot_reaches_no_follower() {
        Parameters small = new Parameters(64, 128, 5, 25, 1, 250, 500, 1000);
        Cluster crowded = new Cluster(Configuration.majority(1, 2, 3), small);
        crowded.elect(1);
        crowded.settle();
        long lost = crowded.replica(1).slotIn();
        crowded.severed = flight -> flight.message() instanceof Message.Accept accept && accept.slot() == lost;
        String text = "x".repeat(200);
        for (int round = 0; round < 200; round++) {
            while (crowded.replica(1).openSlots() > 0) {
                crowded.propose(1, text + round);
                crowded.settleWithinMemory();
            }
            crowded.nodes().forEach(node -> crowded.tick(node.id));
            crowded.settleWithinMemory();
        }
        for (Cluster.Node node : crowded.nodes()) {
            assertThat(node.replica().logBytes()).isLessThanOrEqualTo(500 + 1000 + 8 * 250);
        }
        crowded.severed = flight -> false;
        crowded.tickAll(10 * small.heartbeatTicks());
        assertThat(crowded.replica(1).openSlots()).isPositive();
    }

    @Test
    void a_distant_member_fetches_more_than_one_chunk_per_round_trip() {
        int oneWayDelay = 4; // In ticks. A round trip is longer than the heartbeat interval.
        Cluster far = new Cluster(Configuration.majority(1, 2, 3), new Parameters(64, 128, 5, 25, 1, 1024, 1 << 20, 0));
        far.elect(1);
        far.settle();
        far.crash(3);
        String text = "x".repeat(200); // A chunk holds fewer values than are proposed per round trip.
        for (int i = 0; i < SLOTS / 4; i++) {
            far.propose(1, text + i);
            far.settle();
        }
        far.restart(3);
        Map<Long, Integer> asked = new TreeMap<>(); // Request counts, keyed by first slot.
        Deque<List<Cluster.Flight>> inFlight = new ArrayDeque<>();
        int ticks = 0;
        while (far.replica(3).chosenUpTo() + 2L * oneWayDelay < far.replica(1).chosenUpTo() && ticks < SLOTS) {
            far.nodes().forEach(node -> far.tick(node.id));
            far.propose(1, text + "tick " + ticks++);
            far.deliverAll(flight -> flight.from() != 3 && flight.to() != 3);
            inFlight.add(List.copyOf(far.network));
            far.network.clear();
            for (Cluster.Flight flight :
                    inFlight.size() > oneWayDelay ? inFlight.remove() : List.<Cluster.Flight>of()) {
                if (flight.message() instanceof Message.CatchUpRequest request) {
                    asked.merge(request.fromSlot(), 1, Integer::sum);
                }
                far.deliver(flight);
            }
        }
        assertThat(ticks).isLessThan(SLOTS);
        assertThat(asked.values().stream().filter(times -> times > 1).count())
                .as("requests that were repeated while the response was in flight")
                .isLessThanOrEqualTo(3); // Each repeated request increases the timeout of later requests.
    }

    @Test
    void the_parts_of_a_catch_up_response_may_arrive_out_of_order() {
        Parameters small = new Parameters(64, 1024, 5, 25, 1, 250, 1 << 20, 1 << 20); // A part holds one value.
        Cluster shuffled = new Cluster(Configuration.majority(1, 2, 3), small);
        shuffled.elect(1);
        shuffled.settle();
        shuffled.crash(3);
        for (int i = 0; i < SLOTS / 4; i++) {
            shuffled.propose(1, "x".repeat(96) + i);
            shuffled.settle();
        }
        shuffled.restart(3);
        int ticks = 0;
        while (shuffled.replica(3).chosenUpTo() < shuffled.replica(1).chosenUpTo() && ticks < SLOTS) {
            shuffled.nodes().forEach(node -> shuffled.tick(node.id));
            ticks++;
            while (!shuffled.network.isEmpty()) {
                List<Cluster.Flight> latestFirst = new ArrayList<>(shuffled.network);
                Collections.reverse(latestFirst);
                latestFirst.forEach(shuffled::deliver);
            }
        }
        assertThat(ticks).isLessThanOrEqualTo(3 * small.heartbeatTicks());
    }
}
