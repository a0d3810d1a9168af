package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.StopReason;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/**
 * Sends each {@link LeaderCall} to the leader, for all services of a group. A request is sent again when the leader,
 * its term or the connection to it is new, and when it has had no response and can no longer be in transit. Owned by
 * the event loop.
 */
public final class LeaderCalls implements Deadlines.Task {

    /** How long a request waits for its response before it may be sent again. */
    public static final long RETRY_NANOS = 1_000_000_000;

    /** The minimum pause before a refused request is sent to the same leader again. */
    public static final long PAUSE_NANOS = 10_000_000;

    private final int self;
    private final IntFunction<LeaderLink> links;
    private final Deadlines deadlines;
    private final Deadlines.Timer expiry;
    private final Deadlines.Timer retry;
    private final ArrayList<LeaderCall<?>> pending = new ArrayList<>(0);
    private volatile int leader; // 0 if no leader is known

    /** {@code links} supplies the link to a member that leads. */
    public LeaderCalls(int self, IntFunction<LeaderLink> links, Deadlines deadlines) {
        this.self = self;
        this.links = links;
        this.deadlines = deadlines;
        this.expiry = deadlines.expiryTimer(this::expire);
        this.retry = deadlines.timer(this);
    }

    /** {@return the id of the leader; 0 if none is known or the node has stopped} Any thread may call this. */
    public int leader() {
        return leader;
    }

    /** Sends a call's first attempt. */
    public void add(LeaderCall<?> call) {
        pending.add(call);
        expiry.at(call.deadlineNanos());
        retry.poll();
        call.begin();
        send(call);
    }

    private void send(LeaderCall<?> call) {
        if (call.isDone()) {
            return;
        }
        int to = leader;
        String problem = to == 0 ? "no leader is known" : call.send(to);
        if (problem == null) {
            call.target = to;
            call.wasSent = true;
            call.retryNanos = deadlines.nowNanos() + RETRY_NANOS;
            call.delay = "the last attempt is still waiting for a response";
        } else {
            pause(call, problem);
        }
    }

    private void pause(LeaderCall<?> call, String why) {
        call.target = 0;
        call.retryNanos = deadlines.nowNanos() + PAUSE_NANOS;
        call.delay = why;
        retry.at(call.retryNanos);
    }

    /** Handles a member's refusal of an attempt. */
    public void onRefused(LeaderCall<?> call, int by, String why) {
        if (call.target == by) { // otherwise the request is already on its way to a newer leader
            pause(call, "node " + by + " " + why);
        }
    }

    /**
     * Sends all requests to the leader of a new term.
     *
     * @param now the id of the leader; 0 if none is known
     */
    public void leaderChanged(int now) {
        leader = now;
        sendAll();
    }

    private void sendAll() {
        for (LeaderCall<?> call : List.copyOf(pending)) {
            send(call);
        }
    }

    /** Repeats the requests if the connection to the leader is new, because the old one may have lost them. */
    public void onConnected(int node) {
        if (node == leader) {
            sendAll();
        }
    }

    /**
     * Forgets the calls that have ended, and repeats the requests that are due. This task polls while a call is
     * pending, because other threads end the calls, and no event announces that a request is lost or outdated.
     */
    @Override
    public void onDeadline(long nowNanos) {
        pending.removeIf(call -> {
            boolean isDone = call.isDone();
            if (isDone) {
                call.end();
            }
            return isDone;
        });
        if (pending.isEmpty()) {
            pending.trimToSize();
            expiry.cancel();
        }
        for (LeaderCall<?> call : List.copyOf(pending)) {
            retry.poll();
            if (call.isOutdated(nowNanos)) {
                send(call);
            } else if (call.retryNanos - nowNanos > 0) {
                retry.at(call.retryNanos);
            } else if (call.target == 0 || call.target == self || isLost(call, nowNanos)) {
                send(call);
            }
        }
    }

    private boolean isLost(LeaderCall<?> call, long nowNanos) {
        LeaderLink link = links.apply(call.target);
        return nowNanos - call.retryNanos >= link.delayNanos()
                && link.isLost(call.retryNanos - RETRY_NANOS, call.requestBytes);
    }

    private void expire(long nowNanos) {
        for (LeaderCall<?> call : List.copyOf(pending)) {
            if (call.deadlineNanos() - nowNanos > 0) {
                expiry.at(call.deadlineNanos());
            } else if (!call.isDone()) {
                call.expire();
            }
        }
    }

    /** Fails all calls, because the node is stopping. */
    public void failAll(StopReason stopReason) {
        leader = 0;
        List.copyOf(pending).forEach(call -> call.fail(stopReason.exception(call.wasSent)));
        pending.clear();
    }
}
