package dev.multipaxos.transport.netty.client;

import dev.multipaxos.Limits;
import dev.multipaxos.PaxosException;
import dev.multipaxos.sender.ClientPort;
import dev.multipaxos.sender.PriorityCalls;
import dev.multipaxos.sender.ResponseWindow;
import dev.multipaxos.transport.netty.client.connect.ConnectionActivity;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A client's session with one group, and its pending calls to that group. The calls are resent after a lost connection,
 * a leader change or a timeout, until their deadline. A {@link Locator} decides where they go. Owned by one event loop.
 */
public final class GroupClient {
    private final Locator locator;
    private final Connector connector;
    private final ResponseWindow queryWindow;
    private final ResponseWindow nearestWindow;
    private final QueryCalls queries;
    private final QueryCalls nearestReads;
    private final DetachedReads detachedReads;
    private final @Nullable MembersCalls membershipCalls;

    /** The commands of the ordinary session. */
    private ClientPort<ClientCall<?>> commands;

    /** All sessions. The session of the {@link PriorityCalls} comes first, and exists only after such a call. */
    private List<ClientPort<ClientCall<?>>> sessions;

    /** The number of calls that have been queued for the leader. */
    private long queued;

    private final LeaderSilence silence;

    /** The time until the next deadline, at the last call of {@link #expire}. */
    private long shortestLeftNanos;

    /** Whether the group is in the runtime's queue of groups to flush. */
    boolean isFlushDue;

    /** Creates a client whose locator has already created its routes. */
    public GroupClient(Locator locator, Connector connector) {
        this.locator = locator;
        this.connector = connector;
        this.queryWindow = ResponseWindow.forQueries(connector.responses(), this::send);
        this.nearestWindow = ResponseWindow.forQueries(connector.responses(), this::send);
        this.commands = newSession(locator, connector, false);
        this.sessions = List.of(commands);
        this.detachedReads = new DetachedReads(locator.leader(), connector, this::add);
        this.queries = new QueryCalls(locator.leader(), connector, queryWindow, detachedReads);
        this.nearestReads = new QueryCalls(locator.nearest(), connector, nearestWindow, detachedReads);
        this.membershipCalls = locator.membershipCalls();
        this.silence = new LeaderSilence(locator, connector.retryNanos());
        restartWait();
    }

    private ClientPort<ClientCall<?>> newSession(Locator locator, Connector connector, boolean isPriority) {
        ResponseWindow window = ResponseWindow.forCommands(connector.responses(), this::send);
        ClientPort.Settings settings = new ClientPort.Settings(
                isPriority ? PriorityCalls.WINDOW : Limits.SESSION_WINDOW,
                isPriority,
                connector.retryNanos(),
                GroupClient::nonce);
        return new ClientPort<>(locator.leader(), connector.frames(), window, settings, connector.nanoTime());
    }

    /** A nonce is negative, so that it cannot be mistaken for a session id, which is positive. */
    private static long nonce() {
        return ThreadLocalRandom.current().nextLong() | Long.MIN_VALUE;
    }

    public List<ClientPort<ClientCall<?>>> sessions() {
        return sessions;
    }

    private boolean anySession(Predicate<ClientPort<ClientCall<?>>> test) {
        return test.test(commands) || (sessions.size() > 1 && test.test(sessions.get(0)));
    }

    /** {@return whether the ordinary session is open} */
    public boolean hasSession() {
        return commands.hasSession();
    }

    /** {@return whether a command or a keep-alive is pending} */
    public boolean hasCommands() {
        return anySession(session -> !session.sender().isIdle() || session.isRenewing());
    }

    /** {@return the reads that go to the leader, if the group has a leader} */
    public QueryCalls queries() {
        return queries;
    }

    public QueryCalls nearestReads() {
        return nearestReads;
    }

    public DetachedReads detachedReads() {
        return detachedReads;
    }

    /** {@return whether any pending command or read should be sent to the leader} */
    public boolean needsLeader() {
        return hasCommands() || !queries.isEmpty();
    }

    /** {@return whether a call other than a watch has been sent to the leader, and awaits its response} */
    public boolean awaitsLeader() {
        return anySession(session -> session.window().awaitsResponse()) || queryWindow.awaitsResponse();
    }

    /** {@return whether a read other than a watch has been sent to the nearest replica, and awaits its response} */
    public boolean awaitsNearest() {
        return nearestWindow.awaitsResponse();
    }

    public boolean isBusy() {
        return isBusyBesidesNearestReads() || !nearestReads.isEmpty();
    }

    /**
     * {@return whether all pending calls are watches, or wait for a leader and have more than the given time left}
     * Valid after {@link #expire}.
     */
    boolean isOnlyWaiting(long now, long leftNanos) {
        boolean awaitsEvent = locator.isWithoutLeader(now)
                && shortestLeftNanos > leftNanos
                && !hasMembershipCalls()
                && detachedReads.isEmpty()
                && !locator.isBusy();
        return (awaitsEvent || !isBusyBesidesNearestReads()) && nearestReads.isOnlyWatching();
    }

    private boolean isBusyBesidesNearestReads() {
        return needsLeader()
                || hasMembershipCalls()
                || !detachedReads.isEmpty()
                || locator.isBusy()
                || commands.owesAcknowledgement();
    }

    private boolean hasMembershipCalls() {
        return membershipCalls != null && !membershipCalls.isEmpty();
    }

    // ---- sending

    /** Queues a call; {@link #send} sends it. */
    void add(ClientCall<?> call) {
        if (call.prefersNearest()) {
            nearestReads.add(call);
        } else if (!locator.divert(call)) {
            addForLeader(call);
        }
    }

    void add(MembersCall<?> call) {
        Objects.requireNonNull(membershipCalls, "the catalog manages the members of a host's groups")
                .add(call);
    }

    /** Queues a call for the presumed leader. */
    public void addForLeader(ClientCall<?> call) {
        beginWait();
        call.position = ++queued;
        if (!call.isCommand()) {
            queries.add(call);
            return;
        }
        if (call.options.isPriority()) {
            prioritySession().add(call, connector.nanoTime());
            return;
        }
        if (!locator.keepsSession() && isIdle(commands)) {
            replaceOrdinarySession();
            onSessionAbandoned();
        }
        commands.add(call, connector.nanoTime());
    }

    private ClientPort<ClientCall<?>> prioritySession() {
        if (sessions.size() == 1 || isIdle(sessions.get(0))) {
            sessions = List.of(newSession(locator, connector, true), commands);
        }
        return sessions.get(0);
    }

    /**
     * Takes the reads that were meant for the nearest replica, and queues them for the leader. A watch's query then
     * asks for an immediate response instead of waiting for a change, because the client would mistake that wait for an
     * unresponsive leader.
     */
    public void fallBackToLeader() {
        nearestReads.onLost();
        nearestReads.removeIf(call -> {
            call.stopLongPolling();
            addForLeader(call);
            return true;
        });
    }

    /** Sends all calls that can be sent now, commands first. */
    void send(long now) {
        if ((needsLeader() || hasMembershipCalls()) && locator.findLeader(now)) {
            if (sendCommands(now)) {
                queries.send(now);
            }
            if (membershipCalls != null) {
                membershipCalls.send(now);
            }
        }
        if (!nearestReads.isEmpty() && locator.findNearest(now)) {
            nearestReads.send(now);
        }
    }

    private boolean sendCommands(long now) {
        for (ClientPort<ClientCall<?>> session : sessions) {
            if (!session.flush(now)) {
                return false;
            }
        }
        return true;
    }

    // ---- responses

    /**
     * Handles a message from the member that the client presumes to be the leader. If the message is a response to
     * calls, passes it to those calls and returns true.
     */
    public boolean onResponse(ClientMessage message) {
        if (message instanceof ClientMessage.Results results) {
            long now = connector.nanoTime();
            silence.restart(now);
            sessions.forEach(session -> session.onResults(results, now));
        } else if (message instanceof ClientMessage.QueryResult result) {
            restartWait();
            queries.onResult(result);
        } else {
            return false;
        }
        return true;
    }

    /** Requeues the calls of a frame that the presumed leader has refused. */
    public void onRefused(ClientMessage.NotLeader refusal) {
        sessions.forEach(session -> session.onRefused(refusal.id(), refusal.diskFull()));
        if (refusal.leader() == 0) {
            commands.onNoLeader(connector.nanoTime());
        }
        queries.onRefused(refusal.id());
    }

    /** Requeues the calls in flight to the presumed leader, because they may have been lost. */
    public void onLost() {
        sessions.forEach(ClientPort::onLost);
        queries.onLost();
    }

    /** Handles the loss of the connection to the presumed leader. */
    public void onDisconnected() {
        sessions.forEach(ClientPort::onDisconnected);
        queries.onLost();
    }

    // ---- timeouts and failures

    private void beginWait() {
        if (!needsLeader() && !locator.isLocating()) {
            restartWait();
        }
    }

    /** Gives the presumed leader a full timeout to respond. */
    public void restartWait() {
        silence.restart(connector.nanoTime());
    }

    /** {@return the time since the client last began to wait for the leader, or last got a response from it} */
    public long silentNanos(long now) {
        return silence.nanos(now);
    }

    /**
     * Handles the presumed leader's response to a probe. Another member may be able to serve a read, so a slow leader
     * is worth waiting for only if there are commands, or reads that have already been tried elsewhere.
     */
    public void onProbed(boolean leads) {
        boolean needsThisMember = hasCommands() || queries.hasRetries();
        silence.onProbed(leads && needsThisMember, connector.nanoTime());
    }

    /** {@return whether the client is waiting for a leader that is slow but alive} */
    public boolean isLeaderSlow() {
        return silence.isExtended();
    }

    /** Marks timed-out commands for resending, and tries another member if the leader does not respond at all. */
    void onTime(long now) {
        if (commands.owesAcknowledgement()) {
            beginWait();
        }
        for (ClientPort<ClientCall<?>> session : sessions) {
            session.onTime(now);
        }
        detachedReads.onTime();
        queryWindow.onTime(now);
        nearestWindow.onTime(now);
        if (isHeldBack()) {
            restartWait();
        }
        if (locator.leader().isConnected() || locator.isLocating()) {
            long membersNanos = membershipCalls == null ? 0 : membershipCalls.silentNanos(now);
            if (needsLeader() && silence.check(now)) {
                locator.onLeaderTimeout(silentNanos(now));
            } else if (ConnectionActivity.waitedNanos(locator.leader().activity(), now - membersNanos, now)
                    > silence.timeoutNanos()) {
                locator.onLeaderTimeout(membersNanos);
            }
        }
        locator.onTime(now);
    }

    /**
     * {@return whether the leader has nothing to respond to, because the client's flow control holds back all calls}
     */
    private boolean isHeldBack() {
        return !locator.isLocating() && (commands.window().isHeldBack() || queryWindow.isHeldBack()) && !awaitsLeader();
    }

    /** Fails the calls whose deadline has passed. */
    void expire(long now) {
        shortestLeftNanos = Long.MAX_VALUE;
        Predicate<ClientCall<?>> expires = call -> expire(call, now, locator.leader());
        for (ClientPort<ClientCall<?>> session : sessions) {
            session.sender().expire(now);
            if (!session.sender().isIdle()) {
                shortestLeftNanos = Math.min(shortestLeftNanos, session.sender().nanosToDeadline(now));
            }
        }
        queries.removeIf(expires);
        detachedReads.removeIf(expires);
        locator.removeDivertedIf(expires);
        nearestReads.removeIf(call -> expire(call, now, locator.nearest()));
        if (membershipCalls != null) {
            membershipCalls.removeIf(call -> call.endIfDue(now, locator.leader().lastError()));
        }
    }

    private boolean expire(ClientCall<?> call, long now, Route route) {
        if (call.isWatch() && connector.foreignServers().isClusterReplaced()) {
            call.failFinally(ForeignServers.replaced());
            return true;
        } else if (!call.isDone(now)) {
            shortestLeftNanos = Math.min(shortestLeftNanos, call.deadlineNanos - now);
            if (call.isWatch()) {
                connector.staleWatches().check(call, route, now);
            }
            return false;
        }
        if (call.isCommand()) { // The locator has diverted it.
            sessionOf(call).expire(call);
        } else {
            long slot = call.terms(route.hostedGroup()).afterSlot();
            call.fail(new PaxosException.Unavailable("no response before the deadline"
                    + (slot == 0 ? "" : "; the bookmark requires slot " + slot + ", and is valid only in its own group")
                    + ". Last error: " + route.lastError()));
        }
        return true;
    }

    /**
     * {@return a mark that identifies the calls queued for the leader so far} Pass it to {@link #failUpTo} to fail only
     * those calls.
     */
    public long mark() {
        return queued;
    }

    /** Fails the calls that were queued for the leader before the mark was taken. */
    public void failUpTo(long mark, Function<ClientCall<?>, PaxosException> why) {
        Predicate<ClientCall<?>> fails = call -> {
            if (call.position <= mark) {
                call.fail(why.apply(call));
            }
            return call.position <= mark;
        };
        sessions.forEach(session -> session.sender().removeIf(fails));
        queries.removeIf(fails);
        sessions.forEach(ClientPort::endRenewal);
    }

    /** Fails the calls for the leader that cannot have taken effect, because no server has room for the client. */
    public void failWithoutRoom(String lastError) {
        Predicate<ClientCall<?>> fails = call -> !call.mayTakeEffect() && failWithoutRoom(call, lastError);
        sessions.forEach(session -> session.sender().removeIf(fails));
        queries.removeIf(fails);
    }

    /** Like {@link #failWithoutRoom(String)}, for the reads from the nearest replica. */
    public void failNearestWithoutRoom(String lastError) {
        nearestReads.removeIf(call -> failWithoutRoom(call, lastError));
    }

    private static boolean failWithoutRoom(ClientCall<?> call, String lastError) {
        if (call.isWatch()) {
            return false;
        }
        call.fail(new PaxosException.Unavailable("the servers have no room for another client"
                + (call.isCommand() ? "; the command was not executed and will not be" : "")
                + ". Last error: " + lastError));
        return true;
    }

    /** Fails all calls because the client is closed. */
    void failAll() {
        removeIf(PendingCall::failClosed);
        if (membershipCalls != null) {
            membershipCalls.removeIf(PendingCall::failClosed);
        }
    }

    /** Removes the commands and reads for which the predicate returns true. It must end or move those calls. */
    void removeIf(Predicate<ClientCall<?>> ends) {
        sessions.forEach(session -> session.sender().removeIf(ends));
        queries.removeIf(ends);
        nearestReads.removeIf(ends);
        detachedReads.removeIf(ends);
        locator.removeDivertedIf(ends);
    }

    // ---- the session

    private ClientPort<ClientCall<?>> sessionOf(ClientCall<?> call) {
        return call.options.isPriority() ? sessions.get(0) : commands;
    }

    private boolean isIdle(ClientPort<ClientCall<?>> session) {
        return session.sender().isIdle() && session.isSilent(connector.nanoTime(), connector.idleNanos());
    }

    private void replaceOrdinarySession() {
        commands = newSession(locator, connector, false);
        sessions = sessions.size() == 1 ? List.of(commands) : List.of(sessions.get(0), commands);
    }

    /** Starts a keep-alive if one is due, and returns whether it did. Like a call, it is retried until it succeeds. */
    boolean renewIfDue(long now) {
        boolean isDue = commands.sender().needsRenewal(now, connector.idleNanos());
        boolean isWanted = locator.keepsSession() || !isIdle(commands);
        if (!isWanted || !isDue) {
            return false;
        }
        beginWait();
        commands.renew();
        return true;
    }

    /**
     * Abandons the sessions without closing them. Commands that the group never accepted move to the next session. Any
     * other pending commands fail. Such commands exist only if the group was removed.
     */
    public void abandonSession() {
        List<ClientPort<ClientCall<?>>> old = sessions;
        commands = newSession(locator, connector, false);
        sessions = List.of(commands);
        Predicate<ClientCall<?>> moves = call -> {
            if (call.mayTakeEffect()) {
                call.fail(new PaxosException.OutcomeUnknown("group \"" + call.group
                        + "\" was removed; it may have executed the command before its removal"));
            } else {
                (call.options.isPriority() ? prioritySession() : commands).add(call, connector.nanoTime());
            }
            return true;
        };
        old.forEach(session -> session.sender().removeIf(moves));
        onSessionAbandoned();
    }

    private void onSessionAbandoned() {
        onLost(); // The locator makes the host forget where the group's responses go.
        locator.onSessionAbandoned();
        detachedReads.retryAll();
    }
}
