package dev.multipaxos.transport.netty.client.connect;

import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.util.Backoff;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Replaces a relayed connection with a direct one. It tries the member's own address in the background, with a backoff.
 * When that works, the link holds new requests back until the outstanding ones have their responses, so that none is
 * sent twice. If that takes too long, the link continues as before, and the switch is tried again later.
 *
 * <p>Owned by one event loop.
 */
public final class DirectSwitch implements ConnectionAttempt.Owner {
    private static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
    private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);
    private static final long DRAIN_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Dialer dialer;
    private final ConnectionUser link;
    private final HostPort address;
    private final int member;
    private @Nullable ConnectionAttempt attempt;
    private @Nullable ScheduledFuture<?> timer;
    private int failures;
    private boolean isDraining;

    public DirectSwitch(Dialer dialer, ConnectionUser link, HostPort address, int member) {
        this.dialer = dialer;
        this.link = link;
        this.address = address;
        this.member = member;
    }

    public void start() {
        ConnectionAttempt next = new ConnectionAttempt(dialer, address, 0, link, this);
        attempt = next;
        next.start(failures);
    }

    /** {@return whether the link must hold new requests back} */
    public boolean isDraining() {
        return isDraining;
    }

    public void cancel() {
        isDraining = false;
        if (timer != null) {
            timer.cancel(false);
        }
        if (attempt != null) {
            attempt.cancel();
            attempt = null;
        }
    }

    @Override
    public void onAdmitted(ConnectionAttempt direct) {
        if (direct.hello().from() != member) {
            onFailed(direct);
            return;
        }
        long now = dialer.nanoTime();
        // The handshake took at least two round trips, and a command on the relayed connection needs about three.
        long drainNanos = Math.min(dialer.retryNanos() / 2, Math.max(DRAIN_NANOS_MIN, 2 * direct.handshakeNanos()));
        isDraining = true;
        switchWhenDrained(direct, now + drainNanos);
    }

    private void switchWhenDrained(ConnectionAttempt direct, long deadlineNanos) {
        if (!link.awaitsResponse()) {
            attempt = null;
            link.replaceConnection(direct);
        } else if (dialer.nanoTime() - deadlineNanos >= 0) {
            onFailed(direct);
        } else {
            schedule(() -> switchWhenDrained(direct, deadlineNanos), POLL_NANOS);
        }
    }

    @Override
    public void onFailed(ConnectionAttempt direct) {
        cancel();
        schedule(this::start, Backoff.jitter(Backoff.delay(PAUSE_NANOS_MIN, PAUSE_NANOS_MAX, failures++)));
    }

    private void schedule(Runnable task, long nanos) {
        timer = dialer.loop().schedule(task, nanos, TimeUnit.NANOSECONDS);
    }
}
