package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.wire.peer.ControlMessage.Probe;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the link to one other process: its round trip, and which frames can no longer be in transit. A transport keeps
 * the order among short frames and among long frames. The response to a probe therefore proves that every earlier frame
 * of the probe's length has arrived or is lost. Owned by the event loop, except for {@link #roundTrip},
 * {@link #isReachable} and {@link #votes}.
 */
final class LinkState {

    /** A frame with a larger payload may count as long, depending on the size of its header. */
    private static final int SHORT_PAYLOAD_BYTES_MAX = Probe.PADDING_BYTES - 512;

    /**
     * The interval between long probes, a sample of the round trip, and the wait for a response are limited to this
     * many election timeouts.
     */
    private static final int ELECTIONS_MAX = 8;

    /** A peer is silent after this time without a response, limited to between two and eight election timeouts. */
    private static final long SILENCE_NANOS = 2_000_000_000L;

    /** A vote may wait for the write in progress and for its own write, and a report shows only part of a write. */
    private static final int WRITES_PER_RESPONSE = 4;

    /** The probes of one length. */
    private static final class Lane {
        private long probedNanos; // When the last probe was sent.
        private boolean isWanted; // Whether a question awaits a probe that is sent at wantedNanos or later.
        private long wantedNanos;
        private long acknowledgedUpToNanos; // When the last acknowledged probe was sent.

        Lane(long nowNanos) {
            probedNanos = nowNanos;
            acknowledgedUpToNanos = nowNanos;
        }

        /** Returns whether a probe of the given time or later was acknowledged, and otherwise requests one. */
        boolean isAcknowledgedSince(long dueNanos) {
            if (acknowledgedUpToNanos - dueNanos >= 0) {
                return true;
            }
            wantedNanos = isWanted && wantedNanos - dueNanos < 0 ? wantedNanos : dueNanos;
            isWanted = true;
            return false;
        }

        boolean isDue(long nowNanos) {
            return isWanted && nowNanos - wantedNanos >= 0;
        }
    }

    private final RoundTripEstimate roundTrip = new RoundTripEstimate();
    private final long heartbeatNanos;
    private final long electionNanos;
    private final Lane shortFrames;
    private final Lane longFrames;
    private final SendWindow window;
    private Consumer<Probe> prober = probe -> {};

    private volatile boolean isConnected;
    private volatile boolean isSilent;
    private volatile Probe.Votes votes = Probe.Votes.ALL;
    private boolean isUnanswered; // Whether a probe was sent after the last response, on any connection.
    private long askedNanos; // When the first of those probes was sent.
    private long heardNanos; // When the last frame of any kind arrived.
    private boolean wasReachable; // As of the last call of takeReachabilityChange.
    private boolean hasConnected;
    private int interruptions;
    private long interruptedNanos;
    private long longPauseNanos; // The interval between long probes. It doubles while they find no loss.
    private long peerWriteNanos; // A decaying maximum of the durations of the peer's journal writes.
    private long lastRoundTripNanos = Long.MAX_VALUE;

    LinkState(long heartbeatNanos, long electionNanos, long nowNanos) {
        this.heartbeatNanos = heartbeatNanos;
        this.electionNanos = electionNanos;
        this.shortFrames = new Lane(nowNanos);
        this.longFrames = new Lane(nowNanos);
        this.window = new SendWindow(electionNanos / 2);
        this.interruptedNanos = nowNanos;
        this.heardNanos = nowNanos;
        this.longPauseNanos = heartbeatNanos;
    }

    RoundTripEstimate roundTrip() {
        return roundTrip;
    }

    /** Implements {@link PeerLinks#lastRoundTripNanos}. */
    long lastRoundTripNanos() {
        return lastRoundTripNanos;
    }

    SendWindow window() {
        return window;
    }

    /** {@return whether a proposal of this size may count as short, and must therefore pass the {@link #window}} */
    boolean isWindowed(int payloadBytes) {
        return isConnected && payloadBytes < Probe.PADDING_BYTES;
    }

    /** Sends a probe if the window needs an acknowledgement. Called after each frame that has passed the window. */
    void afterWindowed(long nowNanos) {
        if (window.needsProbe()) {
            prober.accept(probe(shortFrames, nowNanos));
        }
    }

    boolean isConnected() {
        return isConnected;
    }

    /** {@return whether messages travel in both directions} The peer responds on a connection of its own. */
    boolean isReachable() {
        return isConnected && !isSilent;
    }

    /** {@return whether {@link #isReachable} has changed since the last call} */
    boolean takeReachabilityChange() {
        boolean hasChanged = isReachable() != wasReachable;
        wasReachable ^= hasChanged;
        return hasChanged;
    }

    /** Implements {@link PeerLinks#unansweredNanos}. */
    long unansweredNanos(long nowNanos) {
        return isUnanswered ? nowNanos - askedNanos : 0;
    }

    void onFrame(long nowNanos) {
        heardNanos = nowNanos;
    }

    /** Implements {@link PeerLinks#unheardNanos}. */
    long unheardNanos(long nowNanos) {
        return nowNanos - heardNanos;
    }

    /** {@return the votes that the peer can get, according to its last response} */
    Probe.Votes votes() {
        return votes;
    }

    /** {@return whether the round trip is unknown, and a probe is about to measure it} */
    boolean awaitsFirstSample() {
        return hasConnected && roundTrip.smoothedNanos() == 0;
    }

    /** {@return how often frames were lost with their connection} */
    int interruptions() {
        return interruptions;
    }

    /** Records a new connection, on which the given action sends a probe. */
    void onConnected(Consumer<Probe> sendProbe, long nowNanos) {
        prober = sendProbe;
        window.clear();
        updateSilence(nowNanos);
        votes = Probe.Votes.ALL;
        isConnected = true;
        hasConnected = true;
        lastRoundTripNanos = Long.MAX_VALUE; // The peer may have moved.
        shortFrames.probedNanos = nowNanos - electionNanos;
        onInterrupted(nowNanos);
    }

    void onDisconnected() {
        isConnected = false;
        window.clear();
    }

    /** Records that a connection was replaced, so that the frames sent so far will not arrive later. */
    void onInterrupted(long nowNanos) {
        interruptions++;
        interruptedNanos = nowNanos;
        longPauseNanos = heartbeatNanos;
    }

    /**
     * Returns whether a frame has left the link, and the peer has had time to respond to it. If the frame may still be
     * in transit, this method arranges a probe that settles the question.
     */
    boolean isSettled(long sentNanos, int payloadBytes, long nowNanos) {
        if (interruptedNanos - sentNanos > 0) {
            return true;
        } else if (!hasConnected) {
            return nowNanos - sentNanos >= electionNanos;
        }
        long dueNanos = sentNanos + heartbeatNanos / 4 + WRITES_PER_RESPONSE * peerWriteNanos;
        boolean isLong = payloadBytes > SHORT_PAYLOAD_BYTES_MAX;
        boolean shortOnesSettled = shortFrames.isAcknowledgedSince(dueNanos);
        return (!isLong || longFrames.isAcknowledgedSince(dueNanos)) && shortOnesSettled;
    }

    /** Returns whether the frames up to the given time have left the link, and so have the long probes after them. */
    boolean isDrained(long sinceNanos, long nowNanos) {
        if (longFrames.probedNanos - sinceNanos < 0) {
            longPauseNanos = heartbeatNanos;
        }
        return isSettled(sinceNanos, Integer.MAX_VALUE, nowNanos)
                && longFrames.acknowledgedUpToNanos == longFrames.probedNanos
                && window.isEmpty();
    }

    /** Records that a frame was lost, so that the next probe is worth its cost. */
    void onLoss() {
        longPauseNanos = heartbeatNanos;
    }

    /**
     * {@return a probe that must be sent now, or null} Short probes are also sent periodically, for the estimate. Also
     * notices that the peer has become silent.
     *
     * @param spacing the number of election timeouts between two periodic probes
     */
    @Nullable
    Probe nextProbe(int spacing, long nowNanos) {
        if (!isConnected) {
            return null;
        }
        updateSilence(nowNanos);
        long timeoutNanos = roundTrip.timeoutNanos();
        long shortPauseNanos = shortFrames.isDue(nowNanos)
                ? Math.min(electionNanos, timeoutNanos)
                : (awaitsFirstSample() ? 1 : spacing) * electionNanos;
        if (nowNanos - shortFrames.probedNanos > shortPauseNanos) {
            return probe(shortFrames, nowNanos);
        }
        long idleNanos = nowNanos - longFrames.probedNanos;
        if (longFrames.isDue(nowNanos) && idleNanos >= longPauseNanos + timeoutNanos) {
            long pauseMaxNanos = ELECTIONS_MAX * electionNanos;
            boolean wasQuiet = idleNanos > 2 * (pauseMaxNanos + timeoutNanos);
            longPauseNanos = Math.min(2 * (wasQuiet ? heartbeatNanos : longPauseNanos), pauseMaxNanos);
            return probe(longFrames, nowNanos);
        }
        return null;
    }

    private Probe probe(Lane lane, long nowNanos) {
        askedNanos = isUnanswered ? askedNanos : nowNanos;
        isUnanswered = true;
        // The groups of a host read the clock at different times, so a caller's time may be slightly in the past.
        lane.probedNanos = nowNanos - lane.probedNanos > 0 ? nowNanos : lane.probedNanos + 1;
        lane.isWanted &= !lane.isDue(nowNanos);
        if (lane == shortFrames) {
            window.onProbe(lane.probedNanos);
        }
        return new Probe(lane.probedNanos, lane == longFrames, false, 0);
    }

    private void updateSilence(long nowNanos) {
        long silenceNanos = Math.clamp(SILENCE_NANOS, 2 * electionNanos, ELECTIONS_MAX * electionNanos);
        isSilent = unansweredNanos(nowNanos) >= silenceNanos + roundTrip.timeoutNanos();
    }

    void onResponse(Probe response, long nowNanos) {
        Lane lane = response.isLong() ? longFrames : shortFrames;
        long sentNanos = response.sentNanos();
        if (sentNanos - lane.acknowledgedUpToNanos <= 0 || sentNanos - lane.probedNanos > 0) {
            return; // The response is late, or it belongs to an earlier run of this process.
        }
        isUnanswered = false;
        isSilent = false;
        votes = response.votes();
        lane.acknowledgedUpToNanos = sentNanos;
        lane.isWanted &= !lane.isDue(sentNanos);
        long limitNanos = ELECTIONS_MAX * electionNanos;
        peerWriteNanos = Math.max(Math.min(response.writeNanos(), limitNanos), peerWriteNanos - peerWriteNanos / 4);
        if (!response.isLong()) {
            lastRoundTripNanos = nowNanos - sentNanos;
            roundTrip.add(Math.min(lastRoundTripNanos, limitNanos));
            if (window.awaitsResponseBefore(sentNanos)) {
                onLoss(); // Short probes keep their order, so the link drops frames, and may have dropped long probes.
            }
            window.onResponse(sentNanos, nowNanos);
            while (window.sendNext()) {
                afterWindowed(nowNanos);
            }
        }
    }
}
