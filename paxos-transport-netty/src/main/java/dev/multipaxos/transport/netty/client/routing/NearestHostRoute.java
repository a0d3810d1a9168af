package dev.multipaxos.transport.netty.client.routing;

import dev.multipaxos.transport.netty.client.ClientCall;
import dev.multipaxos.transport.netty.client.Connector;
import dev.multipaxos.transport.netty.client.QueryCalls;
import dev.multipaxos.transport.netty.client.Route;
import dev.multipaxos.transport.netty.client.connect.ConnectionActivity;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The route to the nearest host of one group. That host is selected by a race: the client sends a locate request to all
 * hosts in parallel, and the winner is the first host to report that it runs the group. If no host wins, the reads take
 * the same route as the group's other calls. Only reads start a race, so an idle client sends no requests. Owned by one
 * event loop.
 */
final class NearestHostRoute implements Route {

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

    private final CatalogLocator group;
    private final HostCluster cluster;
    private final Connector connector;

    /**
     * The hosts that may still win the race. The set is empty if no race is running, and {@link #raceNumber} is then 0.
     */
    private final Set<Integer> runners = new TreeSet<>();

    private final Set<Integer> leftOut = new TreeSet<>();
    private List<Integer> hosts = List.of();

    // The host to which all reads in flight were sent, and the request id of the current race. Each is 0 if there is
    // none.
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

    NearestHostRoute(CatalogLocator group, HostCluster cluster, Connector connector) {
        this.group = group;
        this.cluster = cluster;
        this.connector = connector;
    }

    private QueryCalls reads() {
        return group.calls().nearestReads();
    }

    boolean isRacing() {
        return raceNumber != 0;
    }

    /** {@return whether no read has been served for {@link Connector#idleNanos}} */
    boolean isIdle(long now) {
        return host == 0 || now - racedNanos > connector.idleNanos() + RACE_EVERY_NANOS;
    }

    /** Returns whether the pending reads can be sent. Starts a race if no host is selected. */
    boolean find(long now) {
        if (host == 0) {
            race(now);
        } else if (!awaitsResponse && reads().hasPlainReads()) {
            awaitsResponse = true;
            awaitsSinceNanos = now;
        }
        return host != 0;
    }

    // ---- the race

    private void race(long now) {
        if (raceNumber != 0 || cluster.connected().isEmpty()) {
            return;
        }
        if (now - leftOutNanos > LEFT_OUT_NANOS) {
            leftOut.clear();
        }
        racedNanos = now;
        raceNumber = cluster.beginLocate(group);
        ClientMessage locate = new ClientMessage.Locate(raceNumber, group.name());
        for (int each : host == 0 ? cluster.connected() : hosts) {
            if (!leftOut.contains(each) && cluster.offer(each, locate)) {
                runners.add(each);
            }
        }
        if (runners.isEmpty()) {
            giveUp();
        }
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
            giveUp();
        }
    }

    /**
     * Ends the race without a winner. If no host is selected, the reads are handled like the group's other calls: they
     * wait until the group is found, and they fail if the group was removed or has stopped.
     */
    private void giveUp() {
        endRace();
        if (host == 0) {
            leftOut.clear();
            group.calls().fallBackToLeader();
        }
    }

    private void endRace() {
        cluster.endLocate(raceNumber);
        raceNumber = 0;
        runners.clear();
    }

    /** Deselects the host. The pending reads wait for a new race. */
    void forgetHost() {
        host = 0;
        awaitsResponse = false;
        reads().onLost();
        endRace();
    }

    // ---- responses

    /** Handles a query result, and returns whether it belongs to one of these reads. */
    boolean onResult(int from, ClientMessage.QueryResult result) {
        if (from == host) {
            awaitsResponse = false;
        }
        ClientCall<?> read = reads().inFlight(result.query());
        if (read == null) {
            return false;
        }
        boolean isServed = result.status() == ClientMessage.Status.OK;
        if (isServed && result.slot() == 0 && !read.terms(hostedGroup()).hasFreshnessBound()) {
            // Discard the result, because the host has executed no slot. The group may be moving to this host, and the
            // group's state may not have arrived yet. A read with a freshness requirement is not affected, because it
            // waits for the state.
            forgetHost();
            giveUp();
            return true;
        }
        reads().onResult(result);
        long now = connector.nanoTime();
        // Repeat the race periodically, but not for a watch. The watch's current host is known to work, whereas a new
        // winner may be cut off from the other replicas.
        if (isServed && !read.isWatch() && now - racedNanos > RACE_EVERY_NANOS) {
            endRace();
            race(now);
        }
        return true;
    }

    /**
     * Handles a {@code NotLeader} message. These reads need no leader, but a host also sends this message when it no
     * longer runs the group, or cannot confirm that a watched result is up to date.
     */
    void onNotLeader(int from, long frame) {
        if (from == host && frame == 0) {
            forgetHost();
        } else if (from == host && reads().inFlight(frame) != null) {
            reads().onRefused(frame);
            leave("it cannot serve reads");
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
        if (reads().isHeldBack()) {
            awaitsResponse = false;
        }
        if (raceNumber != 0 && (now - racedNanos > connector.retryNanos() || (host == 0 && reads().isEmpty()))) {
            giveUp();
        }
        if ((awaitsResponse
                        && ConnectionActivity.waitedNanos(activity(), awaitsSinceNanos, now) > connector.retryNanos())
                || reads().hasTimedOut(now, (reads().hasPlainReads() ? 2 : 1) * connector.retryNanos())) {
            leave("it does not respond");
            // If a read is halfway to its deadline, race again. If the current host is slow only because it is far
            // away, it wins again and keeps serving the read.
        } else if (reads().isHalfOver(now)) {
            race(now);
        }
    }

    // ---- the route to the host

    @Override
    public boolean isConnected() {
        return host != 0;
    }

    @Override
    public int hostedGroup() {
        return group.hostedGroup();
    }

    @Override
    public @Nullable ConnectionActivity activity() {
        return cluster.activity(host);
    }

    @Override
    public boolean offer(ClientMessage message) {
        return group.offer(host, message);
    }

    @Override
    public String lastError() {
        return group.lastError();
    }

    @Override
    public void progress() {} // This route has no backoff: after failures, the reads take the leader's route.

    @Override
    public void pause() {
        leave("it is not ready");
    }

    @Override
    public void leave(String why) {
        group.recordError("host " + host + ": " + why);
        leftOut.add(host);
        leftOutNanos = connector.nanoTime();
        forgetHost();
    }
}
