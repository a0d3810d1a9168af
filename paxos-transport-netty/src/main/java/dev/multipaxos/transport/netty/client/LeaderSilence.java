package dev.multipaxos.transport.netty.client;

import dev.multipaxos.sender.ClientPort;
import dev.multipaxos.transport.netty.client.connect.ConnectionActivity;
import dev.multipaxos.util.Backoff;

/**
 * Decides when a client gives up on a presumed leader that does not respond to its calls. After half of the timeout,
 * the client sends a small probe, which the server's event loop answers at once. If the server confirms that it leads,
 * it is only slow, and the timeout starts again. A hung, cut off or deposed server confirms nothing.
 *
 * <p>Owned by one event loop.
 */
final class LeaderSilence {
    /** The longest timeout, and the longest wait for a slow leader, in retry intervals. */
    private static final int RETRY_FACTOR_MAX = ClientPort.RETRY_FACTOR_MAX;

    private enum Probe {
        NONE,
        SENT,
        CONFIRMED,
        DENIED
    }

    private final Locator locator;
    private final long retryNanos;
    private long startNanos;
    private long aliveNanos; // the start, or the last evidence that the wait is worthwhile
    private Probe probe = Probe.NONE;

    LeaderSilence(Locator locator, long retryNanos) {
        this.locator = locator;
        this.retryNanos = retryNanos;
    }

    void restart(long now) {
        startNanos = now;
        aliveNanos = now;
        probe = Probe.NONE;
    }

    long nanos(long now) {
        return now - startNanos;
    }

    /** {@return whether the wait has outlasted a probe} */
    boolean isExtended() {
        return aliveNanos != startNanos;
    }

    /** Handles the response to a probe. */
    void onProbed(boolean isWorthWaiting, long now) {
        if (probe == Probe.SENT) {
            probe = isWorthWaiting ? Probe.CONFIRMED : Probe.DENIED;
            aliveNanos = isWorthWaiting ? now : aliveNanos;
        }
    }

    long timeoutNanos() {
        return Backoff.delay(retryNanos, RETRY_FACTOR_MAX * retryNanos, locator.timeouts());
    }

    /** Sends a probe if one is due, and returns whether the client should try another member. */
    boolean check(long now) {
        ConnectionActivity activity = locator.leader().activity();
        if (probe == Probe.SENT && activity != null && activity.heardNanos() - aliveNanos > 0) {
            aliveNanos = activity.heardNanos(); // The probe's response queues after the messages that are arriving.
        }
        long timeoutNanos = timeoutNanos();
        long waitedNanos = ConnectionActivity.waitedNanos(activity, aliveNanos, now);
        if (waitedNanos > timeoutNanos
                || ConnectionActivity.waitedNanos(activity, startNanos, now) > RETRY_FACTOR_MAX * retryNanos) {
            return true;
        }
        if ((probe == Probe.NONE || probe == Probe.CONFIRMED)
                && waitedNanos + ConnectionActivity.distanceNanos(activity) > timeoutNanos / 2
                && locator.probeLeader()) {
            probe = Probe.SENT;
        }
        return false;
    }
}
