package dev.multipaxos.transport.netty.client.routing;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.retry.Backoff;
import dev.multipaxos.transport.netty.client.ClientCall;
import dev.multipaxos.transport.netty.client.ClientSettings;
import dev.multipaxos.transport.netty.client.CommandCalls;
import dev.multipaxos.transport.netty.client.QueryCalls;
import dev.multipaxos.transport.netty.client.Route;
import dev.multipaxos.transport.netty.client.SubmitFrames;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ClientMessage.Presence;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Holds a client's calls to the group with a given name, and tracks the host to which the calls are sent. When that
 * host is unknown, the client sends a locate request to one host after another. Frames address the group by its id, not
 * its name, and the client drops the session when the id changes. A request to one group therefore never reaches a
 * later group of the same name. Owned by one event loop.
 */
final class GroupCalls implements Route {

    /** The state that all groups of a client share. Each group maintains its own entries in the maps. */
    static final class Shared {
        final Map<Integer, GroupCalls> byId = new HashMap<>();
        final Map<Long, GroupCalls> byLocateRequest = new HashMap<>();
        final long idleNanos;
        final long retryNanos;
        final HostLinks links;
        final SubmitFrames frames;
        long lastLocateRequest;

        Shared(ClientSettings settings, HostLinks links) {
            this.idleNanos = settings.keepAliveInterval().toNanos();
            this.retryNanos = settings.retryInterval().toNanos();
            this.links = links;
            this.frames = new SubmitFrames(settings.frameBytesMax());
        }
    }

    private static final long PAUSE_NANOS_MIN = 10_000_000;
    private static final long PAUSE_NANOS_MAX = 320_000_000;
    private static final int RETRY_FACTOR_MAX = 16;

    /**
     * Every n-th locate request goes to a random host, where n is this constant. The group's last known hosts may be
     * cut off by a partition, and their information may be out of date.
     */
    private static final int ANY_HOST_EVERY = 5;

    private final String name;
    private final Shared shared;
    private final HostLinks links;
    private final QueryCalls<Object> queries;
    private final NearestGroupReplicaReads near;
    private CommandCalls<Object> commands;

    /**
     * Calls that arrived after the pending locate request was sent. The response to that request may be outdated for
     * these calls, so it must not make them fail.
     */
    private final List<ClientCall<Object>> fresh = new ArrayList<>();

    /** The hosts on which the group has state for this client. */
    private final Set<Integer> called = new HashSet<>();

    private final Set<Integer> stopped = new TreeSet<>();
    private List<Integer> hosts = List.of();
    private boolean tracksSessions;

    // The group id, the host that receives calls, the id of the pending locate request, and the host that was tried
    // last. Each is 0 if there is none.
    private int id;
    private int host;
    private long locateRequest;
    private int tried;

    // Counted since the last successful response: the backoff pauses, and the hosts that were abandoned after a
    // timeout.
    private int failures;
    private int timeouts;

    private String lastError = "none";
    private long notBeforeNanos;

    /** The start of the current wait for a response. */
    private long waitStartNanos;

    GroupCalls(String name, Shared shared) {
        this.name = name;
        this.shared = shared;
        this.links = shared.links;
        this.notBeforeNanos = links.nanoTime();
        this.queries = new QueryCalls<>(this, shared.frames);
        this.near = new NearestGroupReplicaReads(name, this, shared);
        this.commands = new CommandCalls<>(this, shared.frames);
    }

    boolean isBusy() {
        return needsLeader() || near.isBusy();
    }

    /** {@return whether any pending call should go to the leader, if there is one} */
    private boolean needsLeader() {
        return commands.isRenewing() || !fresh.isEmpty() || !commands.isEmpty() || !queries.isEmpty();
    }

    void add(ClientCall<Object> call, long now) {
        if (!needsLeader() && locateRequest == 0) {
            waitStartNanos = now;
        }
        fresh.add(call);
    }

    void addNear(ClientCall<Object> read) {
        near.queries().add(read);
    }

    // ---- sending

    /** Sends the calls that can be sent, or locates the group first. */
    void send(long now) {
        sendToLeader(now);
        near.send(now);
    }

    private void sendToLeader(long now) {
        if (locateRequest != 0 || now - notBeforeNanos < 0 || !needsLeader()) {
            return;
        }
        if (!tracksSessions && commands.isEmpty() && commands.isSilent(now, shared.idleNanos)) {
            release();
        }
        for (ClientCall<Object> call : fresh) {
            if (call.isCommand()) {
                commands.add(call);
            } else {
                queries.add(call);
            }
        }
        fresh.clear();
        if (host == 0) {
            sendLocate(now);
            return;
        }
        shared.frames.sendTo(this::offer);
        if (commands.send(now)) {
            queries.send(now);
        }
    }

    private boolean offer(ClientMessage message) {
        return offer(host, message);
    }

    /** Queues a frame for the group on a host, and returns false if that fails. */
    boolean offer(int to, ClientMessage message) {
        called.add(to);
        Bytes body = ClientCodec.body(message);
        return links.offer(to, ClientCodec.routedHead(id, ClientCodec.head(message), body), body);
    }

    private void sendLocate(long now) {
        if (links.connected().isEmpty()) {
            return;
        }
        tried = nextHost();
        if (links.offer(tried, new ClientMessage.Locate(++shared.lastLocateRequest, name))) {
            locateRequest = shared.lastLocateRequest;
            shared.byLocateRequest.put(locateRequest, this);
            waitStartNanos = now;
        }
    }

    /**
     * Selects the host for a locate request. A host that has just refused a call is asked first, so that its refusals
     * of other calls arrive before the locate response. If that response then fails those calls, the client knows that
     * they were not accepted.
     */
    private int nextHost() {
        if (failures == 1 && timeouts == 0 && called.contains(tried)) {
            return tried;
        }
        List<Integer> all = List.copyOf(links.connected());
        if (tried == 0 || (failures + 1) % ANY_HOST_EVERY == 0) {
            return all.get(ThreadLocalRandom.current().nextInt(all.size()));
        }
        List<Integer> own = all.stream().filter(hosts::contains).toList();
        List<Integer> among = own.isEmpty() ? all : own;
        return among.get((among.indexOf(tried) + 1) % among.size());
    }

    private void endLocate() {
        shared.byLocateRequest.remove(locateRequest);
        locateRequest = 0;
    }

    // ---- responses

    void onLocated(int from, ClientMessage.Located answer) {
        if (near.hasAsked(answer.id())) {
            onRaced(from, answer);
            return;
        }
        endLocate();
        waitStartNanos = links.nanoTime();
        if (answer.group() == 0) {
            switchToGroup(0);
            failAsked(call -> new PaxosException.NotHere("there is no " + this + ": create it first", List.of()));
            return;
        } else if (answer.group() < id) {
            tryAnotherHost("host " + from + " knows only an earlier group of that name");
            return;
        } else if (answer.group() > id) {
            switchToGroup(answer.group());
        }
        hosts = answer.hosts();
        stopped.remove(from);
        if (answer.presence() == Presence.RUNS) {
            tracksSessions = answer.mindsSessions();
            host = links.connected().contains(answer.leader()) ? answer.leader() : from;
            tried = host;
        } else if (answer.presence() == Presence.STOPPED) {
            onStopped(from);
        } else {
            tryAnotherHost("the group is on hosts " + hosts + ", of which "
                    + hosts.stream().filter(links.connected()::contains).toList()
                    + " are reachable; the group does not run on host " + from);
        }
    }

    private void onRaced(int from, ClientMessage.Located answer) {
        if (answer.presence() != Presence.RUNS || answer.group() < id) {
            near.onAbsent(from, answer.hosts());
            return;
        } else if (answer.group() > id) {
            switchToGroup(answer.group());
            host = 0;
        }
        near.onWon(from, answer.hosts());
    }

    private void onStopped(int on) {
        stopped.add(on);
        stopped.retainAll(hosts);
        if (2 * stopped.size() < hosts.size()) {
            tryAnotherHost("the group has stopped on host " + on);
            return;
        }
        String why = this + " has stopped on hosts " + stopped + " of " + hosts + "; see their logs for the reason";
        failAsked(call -> new PaxosException.NodeStopped(why, null, call.isCommand() && call.submissions() > 0));
    }

    private void failAsked(Function<ClientCall<Object>, PaxosException> why) {
        Predicate<ClientCall<Object>> fails = call -> {
            call.fail(why.apply(call));
            return true;
        };
        commands.removeIf(fails);
        queries.removeIf(fails);
        commands.endRenewal();
        progress();
    }

    /**
     * Switches to the group that now has the name, or to no group if the id is 0. Commands that the old group never
     * accepted are kept, and all other commands fail.
     */
    private void switchToGroup(int group) {
        CommandCalls<Object> old = commands;
        release();
        old.removeIf(call -> {
            if (call.submissions() == 0) {
                commands.add(call);
            } else {
                call.fail(new PaxosException.OutcomeUnknown(
                        this + " was removed; it may have executed the command before its removal"));
            }
            return true;
        });
        stopped.clear();
        shared.byId.remove(id);
        id = group;
        if (id != 0) {
            shared.byId.put(id, this);
        }
    }

    /** Handles a host's message. A host's response to a call remains valid even if calls now go to another host. */
    void onMessage(int from, ClientMessage message) {
        if (message instanceof ClientMessage.Results results) {
            waitStartNanos = links.nanoTime();
            commands.onResults(results);
        } else if (message instanceof ClientMessage.QueryResult result) {
            if (!near.onResult(from, result)) { // Responses from the nearest host must not mask an unresponsive leader.
                waitStartNanos = links.nanoTime();
                queries.onResult(result);
            }
        } else if (message instanceof ClientMessage.NotLeader notLeader) {
            near.onNotLeader(from, notLeader.id());
            onNotLeader(from, notLeader);
        }
    }

    private void onNotLeader(int from, ClientMessage.NotLeader notLeader) {
        if (notLeader.id() != 0) {
            commands.onRefused(notLeader.id(), notLeader.diskFull());
            queries.onRefused(notLeader.id());
        } else if (from == host || host == 0) {
            onLost();
        }
        if (from != host) {
            return;
        }
        int leader = Placement.hostOf(notLeader.leader());
        if (leader == 0 || leader == from) {
            tryAnotherHost("host " + from + " knows no leader");
        } else if (!links.connected().contains(leader)) {
            tryAnotherHost("host " + leader + " is the leader, but is unreachable: " + links.lastError(leader));
        } else {
            tryAnotherHost("host " + from + " reports that host " + leader + " is the leader");
            if ((failures + 1) % ANY_HOST_EVERY != 0) { // Two hosts may each report the other as the leader.
                host = leader;
                tried = leader;
            }
        }
    }

    void onDisconnected(int from) {
        near.onDisconnected(from);
        if (called.remove(from) && (host == from || host == 0)) {
            commands.onDisconnected();
            queries.onLost();
        }
        if (tried == from) {
            tryAnotherHost("the connection to host " + from + " was lost");
        }
    }

    private void onLost() {
        commands.onLost();
        queries.onLost();
    }

    // ---- the route to the leader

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
        failures = 0;
        timeouts = 0;
        stopped.clear();
    }

    @Override
    public void pause() {
        long now = links.nanoTime();
        if (now - notBeforeNanos >= 0) { // All refusals that arrive during the same pause count as a single failure.
            long nanos = failures == 0 ? 0 : Backoff.delay(PAUSE_NANOS_MIN, PAUSE_NANOS_MAX, failures - 1);
            notBeforeNanos = now + Backoff.jitter(nanos);
            failures++;
        }
    }

    @Override
    public void leave(String why) {
        onLost();
        tryAnotherHost("host " + tried + ": " + why);
    }

    /** Records the error that is reported when a call's deadline passes. */
    void recordError(String what) {
        lastError = what;
    }

    private void tryAnotherHost(String why) {
        lastError = why;
        host = 0;
        waitStartNanos = links.nanoTime();
        endLocate();
        pause();
    }

    // ---- timeouts

    void onTime(long now) {
        near.onTime(now);
        if (!needsLeader()) {
            return;
        }
        commands.onTime(now, shared.retryNanos);
        boolean isSilent =
                now - waitStartNanos > Backoff.delay(shared.retryNanos, RETRY_FACTOR_MAX * shared.retryNanos, timeouts);
        if (isSilent && (host != 0 || locateRequest != 0)) {
            timeouts++;
            leave(
                    host != 0
                            ? "it does not respond"
                            : "it has not reported the group's location; to look up a name that it does not"
                                    + " know, it needs a majority of the hosts");
        } else if (queries.hasTimedOut(now, 2 * shared.retryNanos)) {
            queries.onLost();
        }
    }

    void expire(long now) {
        removeIf(call -> call.isOver(now)
                && ClientRuntime.expire(
                        call,
                        now,
                        this + ": " + (links.connected().isEmpty() ? links.lastError(0) : lastError),
                        commands));
    }

    /** Removes the calls for which the predicate returns true. The predicate must end those calls. */
    void removeIf(Predicate<ClientCall<Object>> ends) {
        fresh.removeIf(ends);
        commands.removeIf(ends);
        queries.removeIf(ends);
        near.queries().removeIf(ends);
    }

    // ---- the session

    /**
     * Starts a keep-alive if one is due, and returns whether it did. Like a call, the keep-alive is retried until it
     * gets a response.
     */
    boolean renewIfDue(long now) {
        if (!tracksSessions || !commands.isSilent(now, shared.idleNanos)) {
            return false;
        }
        if (!needsLeader() && locateRequest == 0) {
            waitStartNanos = now;
        }
        commands.renew();
        return true;
    }

    /**
     * Releases this object if it has been idle long enough, and returns whether it did. A released object must receive
     * no further calls.
     */
    boolean endIfIdle(long now) {
        boolean isIdle = !isBusy() && now - waitStartNanos > shared.idleNanos && near.isIdle(now);
        if (!isIdle || (tracksSessions && commands.hasSession())) {
            return false;
        }
        endLocate();
        switchToGroup(0);
        return true;
    }

    /**
     * Abandons the session without closing it. The hosts are notified, because they would otherwise keep the state for
     * routing this session's responses forever.
     */
    private void release() {
        called.forEach(on -> links.offer(on, new ClientMessage.Routed(id, Bytes.EMPTY)));
        called.clear();
        commands = new CommandCalls<>(this, shared.frames);
        queries.onLost();
        near.forgetHost();
    }

    /**
     * Closes the session. Returns false if the request cannot be sent. Otherwise {@code done} runs when the host has
     * responded, or when no response is possible.
     */
    boolean closeSession(Runnable done) {
        shared.frames.sendTo(this::offer);
        return commands.closeSession(done);
    }

    @Override
    public String toString() {
        return "group \"" + name + "\"";
    }
}
