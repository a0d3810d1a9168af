package dev.multipaxos.transport.netty.client.connect;

import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.wire.ErrorCode;
import io.netty.util.concurrent.ScheduledFuture;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Connects to a {@link Target}. The target's own address gets a head start. If that address fails or stays silent, the
 * race asks the members at other addresses to relay the connection, one after another, as in RFC 8305. The first
 * complete handshake wins. If the target has no room for another client, the other members are asked in turn.
 * Owned by one event loop.
 */
public final class ConnectionRace implements ConnectionAttempt.Owner {
    /** How often a relay's address is asked again, in case it is a load balancer that picks a better member. */
    private static final int REPEATS_MAX = 2;

    private final Dialer dialer;
    private final Reachability reachability;
    private final ConnectionUser link;
    private final Target target;
    private final int turn;
    private final ConnectionAttempt direct;
    private final Queue<HostPort> alternatives;
    private final List<ConnectionAttempt> running = new ArrayList<>();

    // A member that has responded at its own address before is probably down if that address fails. If it never has,
    // the client probably has no route to the address. A thorough race makes neither assumption.
    private final boolean hasResponded;
    private final boolean isThorough;

    private @Nullable ScheduledFuture<?> timer;
    private boolean hasTriedOthers;
    private int repeats;
    private String relayError = "";
    private boolean isRelayFull;
    private boolean isTargetFull;
    private @Nullable ConnectionAttempt anyMember; // accepts the member at a relay's address instead of the target
    private boolean isDone;

    /** Creates a race. {@code turn} selects among several addresses of a name. */
    public ConnectionRace(Dialer dialer, ConnectionUser link, Target target, int turn) {
        this.dialer = dialer;
        this.reachability = dialer.reachability();
        this.link = link;
        this.target = target;
        this.turn = turn;
        this.direct =
                new ConnectionAttempt(dialer, target.address(), target.isExact() ? target.member() : 0, link, this);
        this.alternatives =
                reachability.alternatives(target.address(), dialer.settings().servers());
        this.hasResponded = reachability.hasResponded(target.address());
        this.isThorough = reachability.isDueForThoroughAttempt(target.address());
    }

    public void start() {
        running.add(direct);
        tryNextAfter(reachability.wasBypassed(target.address()) ? 0 : Dialer.HEAD_START_NANOS);
        direct.start(turn);
    }

    public HostPort address() {
        return target.address();
    }

    /** Ends the race without a result. */
    public void cancel() {
        isDone = true;
        cancelTimer();
        running.forEach(ConnectionAttempt::cancel);
        running.clear();
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel(false);
        }
    }

    private void tryNextAfter(long nanos) {
        cancelTimer();
        if (!alternatives.isEmpty() || hasTriedOthers) {
            timer = dialer.loop().schedule(this::onTimer, nanos, TimeUnit.NANOSECONDS);
        }
    }

    private void onTimer() {
        if (isDone || isTargetBusy()) {
            return;
        }
        ConnectionAttempt waiting = running.stream()
                .filter(ConnectionAttempt::isRelayed)
                .findFirst()
                .orElse(null);
        if (waiting != null) {
            // The member is probably down, unless the client depends on relays and this relay is partitioned from it.
            if (!target.isExact() && reachability.reachesMembers()) {
                if (anyMember == null) {
                    anyMember = new ConnectionAttempt(dialer, waiting.server(), 0, link, this);
                    running.add(anyMember);
                    anyMember.start(waiting.address());
                }
            } else if (mayRepeat()) {
                repeats++;
                tryGateway(alternatives.isEmpty() ? waiting.server() : alternatives.remove());
            }
        } else if (!alternatives.isEmpty()) {
            tryGateway(alternatives.remove());
        } else if (running.stream().anyMatch(attempt -> attempt != direct)) {
            tryNextAfter(Dialer.HEAD_START_NANOS); // On a distant link, the relay has not responded yet.
        }
    }

    /**
     * {@return whether the target gets the whole handshake timeout before other members are asked} A busy member
     * accepts the TCP connection long before it responds, and relayed connections would only add to its load.
     */
    private boolean isTargetBusy() {
        return !hasTriedOthers
                && direct.isAccepted()
                && reachability.reachesMembers()
                && !reachability.wasBypassed(target.address());
    }

    private boolean mayRepeat() {
        return !hasResponded && !isTargetFull && repeats < REPEATS_MAX;
    }

    private void tryGateway(HostPort gateway) {
        ConnectionAttempt attempt = new ConnectionAttempt(dialer, gateway, target.member(), link, this);
        hasTriedOthers = true;
        running.add(attempt);
        tryNextAfter(Dialer.HEAD_START_NANOS);
        InetSocketAddress resolved = reachability.resolved(gateway);
        if (resolved == null) {
            attempt.start(turn);
        } else {
            attempt.start(resolved);
        }
    }

    @Override
    public void onAdmitted(ConnectionAttempt attempt) {
        if (isDone) {
            attempt.cancel(); // The next race knows that the address works.
            return;
        }
        boolean isOther = attempt != direct && attempt != anyMember && target.member() != 0;
        if (isOther && attempt.hello().from() != target.member()) {
            attempt.cancel();
            onEnded(attempt, "its library version cannot relay connections");
            return;
        }
        if (isOther && !isTargetFull) {
            reachability.onBypassed(target.address());
        }
        running.remove(attempt);
        cancel();
        link.onConnected(isOther ? target.address() : attempt.server(), attempt);
    }

    @Override
    public void onProblem(ConnectionAttempt attempt) {
        if (!isDone && attempt == direct && !attempt.isMemberUnreachable()) {
            link.onProblem(attempt.server(), attempt.errorCode(), attempt.error(), attempt.channel());
        }
    }

    @Override
    public void onFailed(ConnectionAttempt attempt) {
        if (isDone) {
            return;
        }
        if (attempt == direct && target.isExact() && attempt.errorCode() == ErrorCode.TOO_MANY_CLIENTS) {
            isTargetFull = true;
            alternatives.clear();
            alternatives.addAll(link.onTargetFull(target.address()));
        } else if (attempt != direct && running.contains(direct) && !hasResponded) {
            // A load balancer may have picked a member that is down.
            alternatives.add(attempt.server());
            tryNextAfter(Dialer.HEAD_START_NANOS);
        }
        onEnded(attempt, attempt.error());
    }

    private void onEnded(ConnectionAttempt attempt, String error) {
        running.remove(attempt);
        if (attempt != direct && target.member() != 0) {
            relayError = "; through " + attempt.server() + ": " + error;
            isRelayFull = attempt.errorCode() == ErrorCode.TOO_MANY_CLIENTS;
        }
        if (isTargetFull ? !alternatives.isEmpty() : attempt == direct && isRelayPromising()) {
            tryGateway(alternatives.remove());
        } else if (running.isEmpty()) {
            fail(direct.error());
        } else if (attempt != direct && attempt.isMemberUnreachable() && !hasResponded && anyMember == null) {
            boolean isSilent = running.contains(direct);
            if (isSilent) {
                reachability.onFailure(target.address());
            }
            if (isThorough) {
                running.remove(direct); // It continues in the background, in case the member is only distant.
            }
            fail(isSilent ? "it does not respond" : direct.error());
        }
    }

    private boolean isRelayPromising() {
        return target.member() != 0
                && !hasTriedOthers
                && !alternatives.isEmpty()
                && reachability.hasResponded(alternatives.element())
                && (!hasResponded || isThorough);
    }

    private void fail(String directError) {
        cancel();
        ErrorCode code = isRelayFull ? ErrorCode.TOO_MANY_CLIENTS : direct.errorCode();
        link.onUnreachable(target.address(), code, directError + relayError);
    }
}
