package dev.multipaxos.transport.netty.client.routing;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.client.ClientCall;
import dev.multipaxos.transport.netty.client.Connector;
import dev.multipaxos.transport.netty.client.GroupClient;
import dev.multipaxos.transport.netty.client.Locator;
import dev.multipaxos.transport.netty.client.Route;
import dev.multipaxos.transport.netty.client.connect.ConnectionActivity;
import dev.multipaxos.util.Backoff;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Presence;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the hosts of a named group in the catalog, and routes calls to that group's leader. When the leader is
 * unknown, the client asks one host after another where the group runs (a locate request). Messages address the group
 * by its id, not its name, and the client drops the session when the id changes. A request to one group therefore never
 * reaches a later group of the same name. Owned by one event loop.
 */
final class CatalogLocator implements Locator, Route {
    private static final long PAUSE_NANOS_MIN = 10_000_000;
    private static final long PAUSE_NANOS_MAX = 320_000_000;

    /**
     * One in this many locate requests goes to a random host. Asking only the group's last known hosts is not enough: a
     * partition may have cut them off, leaving their information out of date.
     */
    private static final int ANY_HOST_EVERY = 5;

    private final String name;
    private final HostCluster cluster;
    private final Connector connector;
    private final NearestHostRoute nearest;
    private final GroupClient calls;

    /**
     * The hosts to which this client has sent the group's frames. They keep state for routing responses to this client.
     */
    private final Set<Integer> called = new TreeSet<>();

    private final Set<Integer> stopped = new TreeSet<>();
    private List<Integer> hosts = List.of();
    private boolean tracksSessions;

    // The group id, the host that receives calls, the id of the pending locate request, and the host that was tried
    // last. Each is 0 if there is none.
    private int id;
    private int host;
    private long locateRequest;
    private int tried;

    /** The host that has got the latest read that was meant for the leader; 0 if none has. */
    private int readHost;

    /** The leader according to the last refusal or announcement; 0 after a successful response. */
    private int reportedLeader;

    /** The id of the locate request that asks a silent host whether it still leads; 0 if there is none. */
    private long probeRequest;

    private long probedNanos;

    /**
     * Identifies the calls that were queued before the locate request was sent. For calls that were queued later, the
     * locate response may already be outdated.
     */
    private long locateMark;

    // The number of backoff pauses, and the number of hosts that were abandoned after a timeout. Both count from the
    // last successful response.
    private int failures;
    private int timeouts;

    private String lastError = "none";
    private long notBeforeNanos;

    CatalogLocator(String name, HostCluster cluster, Connector connector) {
        this.name = name;
        this.cluster = cluster;
        this.connector = connector;
        this.notBeforeNanos = connector.nanoTime();
        this.nearest = new NearestHostRoute(this, cluster, connector);
        this.calls = new GroupClient(this, connector);
    }

    String name() {
        return name;
    }

    GroupClient calls() {
        return calls;
    }

    @Override
    public Route leader() {
        return this;
    }

    @Override
    public Route nearest() {
        return nearest;
    }

    @Override
    public boolean findNearest(long now) {
        return nearest.find(now);
    }

    @Override
    public boolean findLeader(long now) {
        if (isLocating() || now - notBeforeNanos < 0) {
            return false;
        }
        if (host == 0 && !cluster.connected().isEmpty()) {
            tried = nextHost();
            long request = cluster.beginLocate(this);
            locateRequest = request;
            locateMark = calls.mark();
            calls.restartWait();
            if (!cluster.offer(tried, new ClientMessage.Locate(request, name))) {
                endLocate();
            }
        }
        return host != 0;
    }

    /**
     * Selects the host for a locate request. A host that has just refused a call is asked first, so that its refusals
     * of the other calls in flight arrive before the locate response. If the response then makes those calls fail, for
     * example because the group was removed, the client knows that they were not executed.
     */
    private int nextHost() {
        if (failures == 1 && timeouts == 0 && called.contains(tried)) {
            return tried;
        }
        List<Integer> all = List.copyOf(cluster.connected());
        if (tried == 0 || (failures + 1) % ANY_HOST_EVERY == 0) {
            return all.get(ThreadLocalRandom.current().nextInt(all.size()));
        }
        List<Integer> own = all.stream().filter(hosts::contains).toList();
        List<Integer> among = own.isEmpty() ? all : own;
        return among.get((among.indexOf(tried) + 1) % among.size());
    }

    private void endLocate() {
        cluster.endLocate(locateRequest);
        locateRequest = 0;
        endProbe();
    }

    private void endProbe() {
        cluster.endLocate(probeRequest);
        probeRequest = 0;
    }

    @Override
    public boolean probeLeader() {
        if (host == 0) {
            return false;
        }
        endProbe();
        probeRequest = cluster.beginLocate(this);
        probedNanos = connector.nanoTime();
        return cluster.offer(host, new ClientMessage.Locate(probeRequest, name));
    }

    @Override
    public boolean isLocating() {
        return locateRequest != 0;
    }

    @Override
    public boolean isBusy() {
        return nearest.isRacing();
    }

    // ---- responses

    void onLocated(int from, ClientMessage.Located response) {
        if (response.id() == probeRequest) {
            endProbe();
            calls.onProbed(from == host
                    && response.group() == id
                    && response.presence() == Presence.RUNS
                    && response.leader() == from);
            return;
        } else if (response.id() != locateRequest) {
            onRaced(from, response);
            return;
        }
        endLocate();
        calls.restartWait();
        if (!response.denial().isEmpty()) {
            failWaiting(call -> ErrorCode.DENIED.attachTo(denied(call, response.denial())));
            return;
        } else if (response.group() == 0) {
            switchToGroup(0);
            failWaiting(call -> new PaxosException.NotHere(
                    call.watchedGroup() != 0 ? this + " was removed" : "there is no " + this + ": create it first",
                    List.of()));
            return;
        } else if (response.group() < id) {
            tryAnotherHost("host " + from + " knows only an earlier group of that name");
            return;
        } else if (response.group() > id) {
            switchToGroup(response.group());
        }
        hosts = response.hosts();
        stopped.remove(from);
        if (response.presence() == Presence.RUNS) {
            tracksSessions = response.observesSessionEnd();
            if (cluster.connected().contains(response.leader())) {
                switchToLeader(response.leader());
            } else {
                host = from;
                tried = from;
            }
        } else if (response.presence() == Presence.STOPPED) {
            onStopped(from);
        } else {
            tryAnotherHost("the group is on hosts " + hosts + ", of which "
                    + hosts.stream().filter(cluster.connected()::contains).toList()
                    + " are reachable; the group does not run on host " + from);
        }
    }

    private static PaxosException denied(ClientCall<?> call, String why) {
        if (!call.isCommand()) {
            return new PaxosException.QueryFailed(why);
        }
        return call.mayTakeEffect()
                ? new PaxosException.OutcomeUnknown(
                        "the command was sent and may be executed, but cannot be retried: " + why)
                : new PaxosException.NotExecuted("the command was refused: " + why);
    }

    private void onRaced(int from, ClientMessage.Located response) {
        if (response.presence() != Presence.RUNS || response.group() < id) {
            nearest.onAbsent(from, response.hosts());
            return;
        } else if (response.group() > id) {
            switchToGroup(response.group());
            host = 0;
        }
        nearest.onWon(from, response.hosts());
    }

    private void onStopped(int on) {
        stopped.add(on);
        stopped.retainAll(hosts);
        if (2 * stopped.size() < hosts.size()) {
            tryAnotherHost("the group has stopped on host " + on);
            return;
        }
        String why = this + " has stopped on hosts " + stopped + " of " + hosts + "; see their logs for the reason";
        failWaiting(call -> new PaxosException.NodeStopped(why, null, call.mayTakeEffect()));
    }

    private void failWaiting(Function<ClientCall<?>, PaxosException> why) {
        calls.failUpTo(locateMark, why);
        progress();
    }

    /** Switches to the group that now has the name, or to no group if the id is 0. */
    private void switchToGroup(int group) {
        calls.abandonSession();
        stopped.clear();
        cluster.changeId(this, id, group);
        id = group;
    }

    /** Handles a host's message. A host's response to a call remains valid even if calls now go to another host. */
    void onMessage(int from, ClientMessage message) {
        if (message instanceof ClientMessage.NotLeader notLeader) {
            nearest.onNotLeader(from, notLeader.id());
            onNotLeader(from, notLeader);
        } else if (!(message instanceof ClientMessage.QueryResult result)
                // Responses from other hosts must not mask an unresponsive leader.
                || (!calls.detachedReads().onResult(result)
                        && !nearest.onResult(from, result)
                        && (from == host || calls.queries().inFlight(result.query()) != null))) {
            calls.onResponse(message);
        }
    }

    private void onNotLeader(int from, ClientMessage.NotLeader notLeader) {
        if (notLeader.id() != 0) {
            calls.onRefused(notLeader);
        } else if (from == host || host == 0) {
            calls.onLost();
        }
        int leader = Placement.hostOf(notLeader.leader());
        boolean isWaiting = from == host || (host == 0 && !hosts.isEmpty());
        if (notLeader.id() == 0 && isWaiting && cluster.connected().contains(leader)) {
            switchToAnnounced(leader);
            return;
        } else if (from != host) {
            return;
        }
        reportedLeader = leader;
        if (leader == 0 || leader == from) {
            tryAnotherHost("host " + from + " knows no leader");
        } else if (!cluster.connected().contains(leader)) {
            tryAnotherHost("host " + leader + " is the leader, but is unreachable: " + cluster.lastError(leader));
        } else {
            tryAnotherHost("host " + from + " reports that host " + leader + " is the leader");
            if ((failures + 1) % ANY_HOST_EVERY != 0) { // Two hosts may each report the other as the leader.
                switchToLeader(leader);
            }
        }
    }

    /** Reads that a follower has accepted meanwhile go to the leader too, because that follower may be far behind. */
    private void switchToLeader(int leader) {
        host = leader;
        tried = leader;
        if (readHost != leader) {
            calls.queries().onLost();
        }
    }

    /** Ends the search for the leader and its backoff, because a host has announced the outcome of an election. */
    private void switchToAnnounced(int leader) {
        endLocate();
        host = leader;
        tried = leader;
        reportedLeader = leader;
        notBeforeNanos = connector.nanoTime();
        calls.restartWait();
    }

    /** {@return whether the calls for the leader cannot be sent without a connection to a host} */
    boolean needs(int other) {
        return other != 0 && (reportedLeader == other || hosts.equals(List.of(other)));
    }

    /** {@return whether a call other than a watch may be waiting for a response from a host} */
    boolean awaitsResponseFrom(int from) {
        return called.contains(from) && (calls.awaitsLeader() || calls.awaitsNearest());
    }

    void onDisconnected(int from) {
        nearest.onDisconnected(from);
        if (called.remove(from) && (host == from || host == 0)) {
            calls.onDisconnected();
        }
        if (tried == from) {
            tryAnotherHost("the connection to host " + from + " was lost");
        }
    }

    // ---- the route to the leader

    @Override
    public boolean isConnected() {
        return host != 0;
    }

    @Override
    public int hostedGroup() {
        return id;
    }

    @Override
    public @Nullable ConnectionActivity activity() {
        return cluster.activity(host == 0 ? tried : host);
    }

    @Override
    public boolean offer(ClientMessage message) {
        readHost = message instanceof ClientMessage.Query ? host : readHost;
        return offer(host, message);
    }

    /** Queues a frame for the group on a host, and returns false if that fails. */
    boolean offer(int to, ClientMessage message) {
        called.add(to);
        return cluster.offer(to, id, message);
    }

    @Override
    public void progress() {
        failures = 0;
        timeouts = 0;
        reportedLeader = 0;
        stopped.clear();
    }

    @Override
    public void pause() {
        long now = connector.nanoTime();
        if (now - notBeforeNanos >= 0) { // All refusals that arrive during the same pause count as a single failure.
            long nanos = failures == 0 ? 0 : Backoff.delay(PAUSE_NANOS_MIN, PAUSE_NANOS_MAX, failures - 1);
            notBeforeNanos = now + Backoff.jitter(nanos);
            failures++;
        }
    }

    @Override
    public void leave(String why) {
        calls.onLost();
        tryAnotherHost("host " + tried + ": " + why);
    }

    @Override
    public String lastError() {
        return this + ": " + (cluster.connected().isEmpty() ? cluster.lastError(0) : lastError);
    }

    void recordError(String what) {
        lastError = what;
    }

    private void tryAnotherHost(String why) {
        lastError = why;
        host = 0;
        calls.restartWait();
        endLocate();
        pause();
    }

    // ---- timeouts

    @Override
    public void onTime(long now) {
        nearest.onTime(now);
        if (!calls.isLeaderSlow() && calls.queries().hasTimedOut(now, 2 * connector.retryNanos())) {
            calls.queries().onLost();
        }
    }

    @Override
    public void onLeaderTimeout(long silentNanos) {
        timeouts++;
        if (probeRequest != 0) {
            cluster.replaceIfSilent(host, probedNanos);
        }
        leave(
                host != 0
                        ? "it does not respond"
                        : "it has not reported the group's location; to look up a name that it does not"
                                + " know, it needs a majority of the hosts");
    }

    @Override
    public int timeouts() {
        return timeouts;
    }

    // ---- the session

    @Override
    public boolean keepsSession() {
        return tracksSessions;
    }

    /** Notifies the hosts, because they would otherwise keep the state for routing this session's responses forever. */
    @Override
    public void onSessionAbandoned() {
        called.forEach(on -> cluster.offer(on, new ClientMessage.Routed(id, Bytes.EMPTY)));
        called.clear();
        nearest.forgetHost();
    }

    /**
     * Ends this locator if it has been idle long enough, and returns whether it did. An ended locator must not be used
     * again.
     */
    boolean endIfIdle(long now) {
        boolean isIdle = !calls.isBusy() && calls.silentNanos(now) > connector.idleNanos() && nearest.isIdle(now);
        if (!isIdle || (tracksSessions && calls.hasSession())) {
            return false;
        }
        endLocate();
        switchToGroup(0);
        return true;
    }

    @Override
    public String toString() {
        return "group \"" + name + "\"";
    }
}
