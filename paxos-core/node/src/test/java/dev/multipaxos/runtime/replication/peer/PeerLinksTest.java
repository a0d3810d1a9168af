package dev.multipaxos.runtime.replication.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Timing;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.wire.peer.ControlMessage.Probe;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests which evidence lets a frame be sent again. Times are in milliseconds. */
class PeerLinksTest {

    private static final long HEARTBEAT = 50;
    private static final long SECOND = 1_000_000_000;
    private static final long ELECTION = 250;
    private static final int SHORT = 100;
    private static final int LONG = 100_000;

    private final LinkState link = new LinkState(HEARTBEAT, ELECTION, 0);
    private final SentSlots sent = new SentSlots(link);
    private final List<Probe> unanswered = new ArrayList<>();
    private long now = 1;

    PeerLinksTest() {
        link.onConnected(unanswered::add, now++);
    }

    /** Advances the time while the protocol keeps asking for a slot, and returns whether it may be sent again. */
    private boolean isResentWithin(long duration, long slot, boolean answersShort, boolean answersLong, long write) {
        for (long end = now + duration; now < end; now += 10) {
            if (!sent.isInTransit(slot, now)) {
                return true;
            }
            for (Probe probe = link.nextProbe(1, now); probe != null; probe = link.nextProbe(1, now)) {
                if (probe.isLong() ? answersLong : answersShort) {
                    link.onResponse(new Probe(probe.sentNanos(), probe.isLong(), true, write), now + 1);
                } else {
                    unanswered.add(probe);
                }
            }
        }
        return false;
    }

    @Test
    void time_alone_is_no_evidence_of_loss() {
        sent.add(1, 1, SHORT);

        assertThat(isResentWithin(60_000, 1, false, false, 0)).isFalse();
        assertThat(isResentWithin(ELECTION, 1, true, false, 0)).isTrue();
    }

    @Test
    void a_silent_peer_lengthens_no_wait_for_the_others_until_it_responds_again() {
        PeerLinks links = new PeerLinks(Timing.defaults(), new TurnClock(TimeSource.SYSTEM));
        measure(links, 2, SECOND / 1_000);
        measure(links, 3, SECOND / 10);
        assertThat(links.timeoutNanosMax()).isGreaterThanOrEqualTo(SECOND / 10);

        silence(links, 3);
        assertThat(links.timeoutNanosMax()).isEqualTo(links.timeoutNanos(2)).isLessThan(SECOND / 10);

        respond(links.link(3), links.nowNanos() + 7 * SECOND, SECOND / 10);
        assertThat(links.timeoutNanosMax()).isGreaterThanOrEqualTo(SECOND / 10);
    }

    /** Otherwise a distant leader would step down while its only responding follower restarts. */
    @Test
    void the_silent_peers_set_the_waits_while_no_peer_responds() {
        PeerLinks links = new PeerLinks(Timing.defaults(), new TurnClock(TimeSource.SYSTEM));
        measure(links, 2, SECOND / 1_000);
        measure(links, 3, SECOND / 10);

        silence(links, 3);
        links.onDisconnected(2);

        assertThat(links.timeoutNanosMax()).isGreaterThanOrEqualTo(SECOND / 10);
    }

    private static void measure(PeerLinks links, int peer, long roundTripNanos) {
        links.link(peer).onConnected(probe -> {}, links.nowNanos());
        respond(links.link(peer), links.nowNanos() + SECOND, roundTripNanos);
    }

    private static void silence(PeerLinks links, int peer) {
        for (int seconds = 2; seconds <= 6; seconds++) {
            assertThat(links.link(peer).nextProbe(1, links.nowNanos() + seconds * SECOND))
                    .isNotNull();
        }
        assertThat(links.isSilent(peer)).isTrue();
    }

    private static void respond(LinkState to, long sentNanos, long roundTripNanos) {
        Probe probe = Objects.requireNonNull(to.nextProbe(1, sentNanos));
        to.onResponse(new Probe(probe.sentNanos(), probe.isLong(), true, 0), sentNanos + roundTripNanos);
    }

    @Test
    void a_long_frame_needs_a_long_probe_and_such_probes_back_off() {
        sent.add(1, 1, LONG);

        assertThat(isResentWithin(20_000, 1, true, false, 0)).isFalse();
        assertThat(unanswered).allMatch(Probe::isLong).hasSizeBetween(10, 15);
        assertThat(isResentWithin(9 * ELECTION, 1, true, true, 0)).isTrue();
    }

    @Test
    void long_probes_stop_backing_off_when_a_short_probe_is_lost() {
        sent.add(1, 1, LONG);
        assertThat(isResentWithin(20_000, 1, true, false, 0)).isFalse();
        unanswered.clear();
        while (unanswered.isEmpty()) { // until a long probe begins the longest pause
            assertThat(isResentWithin(10, 1, true, false, 0)).isFalse();
        }

        assertThat(isResentWithin(2 * ELECTION, 1, false, false, 0)).isFalse();

        assertThat(isResentWithin(2 * ELECTION, 1, true, true, 0)).isTrue();
    }

    @Test
    void a_slot_that_was_never_sent_needs_no_evidence() {
        sent.add(1, 3, SHORT);
        sent.add(7, 9, SHORT);

        assertThat(sent.isInTransit(4, now)).isFalse();
        assertThat(sent.lastUnsent(4, 20)).isEqualTo(6);
        assertThat(sent.isInTransit(2, now)).isTrue();
        assertThat(sent.lastUnsent(4, 20)).isEqualTo(6);
    }

    @Test
    void a_copy_needs_new_evidence() {
        sent.add(1, 1, SHORT);
        assertThat(isResentWithin(HEARTBEAT, 1, true, true, 0)).isTrue();

        sent.add(1, 1, SHORT);

        assertThat(isResentWithin(10_000, 1, false, false, 0)).isFalse();
    }

    @Test
    void a_proposal_that_waits_for_the_window_is_in_transit() {
        assertThat(link.window().admits(1 << 20)).isTrue();
        List<String> released = new ArrayList<>();
        assertThat(link.window().admits(SHORT)).isFalse();
        link.window().keep(SHORT, () -> released.add("slot 1"));
        sent.add(1, 1, SHORT);

        assertThat(isResentWithin(1_000, 1, false, false, 0)).isFalse();
        assertThat(released).isEmpty();
        link.onResponse(new Probe(unanswered.get(unanswered.size() - 1).sentNanos(), false, true, 0), now);

        assertThat(released).containsExactly("slot 1");
        assertThat(sent.isInTransit(1, now))
                .as("the probe preceded the proposal")
                .isTrue();
    }

    @Test
    void every_proposal_that_may_share_the_connection_of_the_heartbeats_passes_the_window() {
        assertThat(link.isWindowed(Probe.PADDING_BYTES - 1)).isTrue();
        assertThat(link.isWindowed(Probe.PADDING_BYTES)).isFalse();
    }

    @Test
    void a_replaced_connection_is_evidence() {
        sent.add(1, 1, LONG);
        assertThat(isResentWithin(1_000, 1, false, false, 0)).isFalse();

        link.onInterrupted(now);

        assertThat(sent.isInTransit(1, now)).isFalse();
    }

    @Test
    void a_vote_that_waits_for_a_slow_disk_is_not_taken_for_a_loss() {
        sent.add(1, 1, SHORT);

        assertThat(isResentWithin(1_500, 1, true, true, 400)).isFalse();
        assertThat(isResentWithin(1_000, 1, true, true, 400)).isTrue();
    }

    @Test
    void a_response_to_a_probe_that_was_never_sent_is_ignored() {
        sent.add(1, 1, SHORT);
        assertThat(isResentWithin(1_000, 1, false, false, 0)).isFalse();

        link.onResponse(new Probe(now + 5_000, false, true, 0), now);

        assertThat(sent.isInTransit(1, now)).isTrue();
        assertThat(link.roundTrip().smoothedNanos()).isZero();
    }

    @Test
    void a_stall_is_forgotten_after_three_samples() {
        RoundTripEstimate estimate = new RoundTripEstimate();
        List.of(80, 80, 80, 80, 2_000, 1_750, 1_500, 80, 80).forEach(estimate::add);
        assertThat(estimate.timeoutNanos()).isGreaterThan(1_500);

        estimate.add(80);

        assertThat(estimate.timeoutNanos()).isBetween(80L, 240L);
    }

    @Test
    void the_election_timeout_grows_with_the_response_time_but_never_shrinks() {
        assertThat(Parameters.electionTimeout(ELECTION, HEARTBEAT, 0)).isEqualTo(ELECTION);
        assertThat(Parameters.electionTimeout(ELECTION, HEARTBEAT, 10)).isEqualTo(ELECTION);
        assertThat(Parameters.electionTimeout(ELECTION, HEARTBEAT, 100)).isEqualTo(500);
        assertThat(Parameters.electionTimeout(ELECTION, HEARTBEAT, 60_000)).isEqualTo(8 * ELECTION);
    }
}
