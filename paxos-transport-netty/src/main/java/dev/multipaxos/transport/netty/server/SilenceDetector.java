package dev.multipaxos.transport.netty.server;

import java.time.Duration;
import java.util.function.IntSupplier;

/**
 * Detects that one outbound connection has stopped carrying data although the peer is alive, as happens when a firewall
 * forgets the connection. A ping follows the written data, and the peer reports its progress while it receives that
 * data. A slow connection is therefore never taken for a silent one. Owned by the link's event loop.
 */
final class SilenceDetector {

    /** The action that a check calls for. */
    enum Verdict {
        WAIT,
        PING,
        REPLACE
    }

    static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

    /** The number of checks without a sign of progress that a fast link is allowed at first. */
    private static final int SILENT_CHECKS_MIN = 3;

    private static final int SILENT_CHECKS_MAX = 48;

    /** After this many checks without a replacement, the allowance returns to its minimum. */
    private static final int REMEMBERED_CHECKS = 240;

    /** A retransmission by TCP may take about this many round trips. */
    private static final int ROUND_TRIPS = 4;

    private final IntSupplier peerActivity;
    private int lastActivity;
    private int allowedChecks = SILENT_CHECKS_MIN;
    private int checksSinceReplacement;
    private int silentChecks;
    private boolean awaitsPong;
    private long pingedNanos;
    private long roundTripNanos;

    /**
     * Creates a detector for the successive connections of one link.
     *
     * @param peerActivity supplies a counter that grows while data arrives on the connections that the peer has opened
     */
    SilenceDetector(IntSupplier peerActivity) {
        this.peerActivity = peerActivity;
    }

    void onConnected(long handshakeNanos) {
        roundTripNanos = handshakeNanos;
        awaitsPong = false;
        silentChecks = 0;
    }

    /** Records that the peer is receiving data. */
    void onProgress() {
        silentChecks = 0;
    }

    /** Records that the peer has received all data up to a ping. */
    void onPong(long nowNanos) {
        roundTripNanos = awaitsPong ? nowNanos - pingedNanos : roundTripNanos;
        awaitsPong = false;
        silentChecks = 0;
    }

    /** {@return whether written data may not have reached the peer yet} */
    boolean awaitsPong() {
        return awaitsPong;
    }

    /**
     * Runs one check. A check does not count as silent if the peer has sent nothing at all. The peer is then paused or
     * unreachable, and a new connection would not help.
     *
     * @param hasUnpingedData whether data was written after the last ping
     */
    Verdict check(boolean hasUnpingedData, long nowNanos) {
        int activity = peerActivity.getAsInt();
        boolean isPeerAlive = activity != lastActivity;
        lastActivity = activity;
        if (++checksSinceReplacement >= REMEMBERED_CHECKS) {
            checksSinceReplacement = 0;
            allowedChecks = SILENT_CHECKS_MIN;
        }
        if (!awaitsPong) {
            awaitsPong = hasUnpingedData;
            pingedNanos = nowNanos;
            return awaitsPong ? Verdict.PING : Verdict.WAIT;
        }
        silentChecks += isPeerAlive ? 1 : 0;
        if (silentChecks < allowedChecks + ROUND_TRIPS * roundTripNanos / CHECK_INTERVAL.toNanos()) {
            return Verdict.WAIT;
        }
        allowedChecks = Math.min(2 * allowedChecks, SILENT_CHECKS_MAX); // The link may merely lose many packets.
        checksSinceReplacement = 0;
        return Verdict.REPLACE;
    }
}
