package dev.multipaxos.transport.netty.client.routing;

import dev.multipaxos.transport.netty.client.QueryCalls;
import dev.multipaxos.transport.netty.client.Route;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The reads that a client sends to the nearest host of one group. That host is selected by a race: the client sends a
 * locate request to all hosts in parallel, and the winner is the first host to report that it runs the group. If no
 * host wins, the reads take the same route as the group's other calls. Only reads start a race, so an idle client sends
 * no requests. Owned by one event loop.
 */
final class NearestGroupReplicaReads implements Route {

    /**
     * The interval at which the race is repeated while reads succeed. Since the last race, a nearer host may have
     * become reachable, or may have received a replica of the group.
     */
    private static final long RACE_EVERY_NANOS = 1_000_000_000L;

    /**
     * How long a host that failed a read is excluded from races. Without this exclusion, a host whose state machine
     * hangs would keep winning.
     */
    private static final long LEFT_OUT_NANOS = 10_000_000_000L;

    private final String name;
    private final GroupCalls group;
    private final GroupCalls.Shared shared;

    /** The pending reads. All reads in flight were sent to {@link #host}. */
    private final QueryCalls<Object> queries;

    /** The hosts that may still win the race. The set is non-empty exactly while {@link #raceNumber} is not 0. */
    private final Set<Integer> runners = new HashSet<>();

    private final Set<Integer> leftOut = new HashSet<>();
    private List<Integer> hosts = List.of();

    // The host that receives reads, and the request id of the current race. Each is 0 if there is none.
    private int host;
    private long raceNumber;

    private long racedNanos;
    private long leftOutNanos;

    /**
     * Whether a read was sent to the host since the host last responded, and when the first such read was sent. These
     * fields stay set even after that read's deadline has passed.
     */
    private boolean awaitsResponse;

    private long awaitsSinceNanos;

    NearestGroupReplicaReads(String name, GroupCalls group, GroupCalls.Shared shared) {
        this.name = name;
        this.group = group;
        this.shared = shared;
        this.queries = new QueryCalls<>(this, shared.frames);
    }

    QueryCalls<Object> queries() {
        return queries;
    }

    boolean isBusy() {
        return raceNumber != 0 || !queries.isEmpty();
    }

    /** {@return whether no read has been served for the idle time} */
    boolean isIdle(long now) {
        return host == 0 || now - racedNanos > shared.idleNanos + RACE_EVERY_NANOS;
    }

    /** Sends the pending reads, or starts a race if no host is selected. */
    void send(long now) {
        if (queries.isEmpty()) {
            return;
        } else if (host == 0) {
            race(now);
            return;
        }
        if (!awaitsResponse) {
            awaitsResponse = true;
            awaitsSinceNanos = now;
        }
        shared.frames.sendTo(message -> group.offer(host, message));
        queries.send(now);
    }

    // ---- the race

    private void race(long now) {
        if (raceNumber != 0 || shared.links.connected().isEmpty()) {
            return;
        }
        if (now - leftOutNanos > LEFT_OUT_NANOS) {
            leftOut.clear();
        }
        racedNanos = now;
        raceNumber = ++shared.lastLocateRequest;
        shared.byLocateRequest.put(raceNumber, group);
        ClientMessage locate = new ClientMessage.Locate(raceNumber, name);
        for (int each : host == 0 ? shared.links.connected() : hosts) {
            if (!leftOut.contains(each) && shared.links.offer(each, locate)) {
                runners.add(each);
            }
        }
        if (runners.isEmpty()) {
            giveUp(now);
        }
    }

    boolean hasAsked(long id) {
        return id == raceNumber;
    }

    /** Selects the first host that reported that it runs the group. */
    void onWon(int by, List<Integer> where) {
        if (by != host) {
            forgetHost();
            host = by;
        }
        hosts = where;
        endRace();
    }

    /**
     * Handles a host's report that it does not run the group. The report lists the group's hosts, and any host that is
     * not on this list also leaves the race.
     */
    void onAbsent(int from, List<Integer> where) {
        runners.retainAll(where);
        dropOut(from);
    }

    private void dropOut(int runner) {
        runners.remove(runner);
        if (raceNumber != 0 && runners.isEmpty()) {
            giveUp(shared.links.nanoTime());
        }
    }

    /**
     * Ends the race without a winner. If no host is selected, the reads are handled like the group's other calls: they
     * wait until the group is found, and they fail if the group was removed or has stopped.
     */
    private void giveUp(long now) {
        endRace();
        if (host == 0) {
            leftOut.clear();
            queries.removeIf(call -> {
                group.add(call, now);
                return true;
            });
        }
    }

    private void endRace() {
        shared.byLocateRequest.remove(raceNumber);
        raceNumber = 0;
        runners.clear();
    }

    /** Deselects the host. The pending reads wait for a new race. */
    void forgetHost() {
        host = 0;
        awaitsResponse = false;
        queries.onLost();
        endRace();
    }

    // ---- responses

    /** Handles a query result, and returns whether it belongs to one of these reads. */
    boolean onResult(int from, ClientMessage.QueryResult result) {
        if (from == host) {
            awaitsResponse = false;
        }
        boolean isOwn = queries.isInFlight(result.id());
        if (isOwn && result.slot() == 0 && result.status() == ClientMessage.Status.OK) {
            // The host has executed no slot. The group may be moving to this host, and the group's state may not have
            // arrived yet.
            forgetHost();
            giveUp(shared.links.nanoTime());
        } else {
            queries.onResult(result);
        }
        return isOwn;
    }

    /**
     * Handles a {@code NotLeader} message. These reads need no leader, but a host also sends this message when it no
     * longer runs the group.
     */
    void onNotLeader(int from, long frame) {
        if (from == host && (frame == 0 || queries.isInFlight(frame))) {
            forgetHost();
        }
    }

    void onDisconnected(int from) {
        if (from == host) {
            forgetHost();
        } else {
            dropOut(from);
        }
    }

    void onTime(long now) {
        if (raceNumber != 0 && (now - racedNanos > shared.retryNanos || (host == 0 && queries.isEmpty()))) {
            giveUp(now);
        }
        if ((awaitsResponse && now - awaitsSinceNanos > shared.retryNanos)
                || queries.hasTimedOut(now, 2 * shared.retryNanos)) {
            leave("it does not respond");
            // If the current host is merely distant, it wins again and keeps serving the read.
        } else if (queries.isHalfOver(now)) {
            race(now);
        }
    }

    // ---- the route to the host

    @Override
    public boolean isConnected() {
        return host != 0;
    }

    @Override
    public boolean knowsReads() {
        return true;
    }

    @Override
    public void progress() {
        long now = shared.links.nanoTime();
        if (now - racedNanos > RACE_EVERY_NANOS) {
            endRace();
            race(now);
        }
    }

    @Override
    public void pause() {
        leave("it is not ready");
    }

    @Override
    public void leave(String why) {
        group.recordError("host " + host + ": " + why);
        leftOut.add(host);
        leftOutNanos = shared.links.nanoTime();
        forgetHost();
    }
}
