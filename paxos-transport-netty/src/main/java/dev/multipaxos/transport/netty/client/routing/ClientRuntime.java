package dev.multipaxos.transport.netty.client.routing;

import dev.multipaxos.PaxosException;
import dev.multipaxos.retry.Backoff;
import dev.multipaxos.transport.netty.client.Callbacks;
import dev.multipaxos.transport.netty.client.ClientCall;
import dev.multipaxos.transport.netty.client.ClientSettings;
import dev.multipaxos.transport.netty.client.ClientThread;
import dev.multipaxos.transport.netty.client.CommandCalls;
import dev.multipaxos.transport.netty.client.KnownMembershipVersion;
import dev.multipaxos.transport.netty.client.MembersCall;
import dev.multipaxos.transport.netty.client.MembersCalls;
import dev.multipaxos.transport.netty.client.QueryCalls;
import dev.multipaxos.transport.netty.client.ServerLink;
import dev.multipaxos.transport.netty.client.Servers;
import dev.multipaxos.transport.netty.client.SubmitFrames;
import dev.multipaxos.transport.netty.io.EventLoops;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.transport.netty.io.WriteQueue;
import dev.multipaxos.wire.client.ClientMessage;
import io.netty.channel.EventLoop;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of a running client: one connection to the presumed leader, and the pending calls. After a lost connection,
 * a leader change or a timeout, the pending calls are resent.
 *
 * Owned by one event loop. While the loop runs callbacks, {@link Callbacks} lets other threads fail calls.
 *
 * @param <R> the result type
 */
@SuppressWarnings("FutureReturnValueIgnored") // No caller waits for the tasks scheduled on the loop.
public final class ClientRuntime<R> implements ServerLink.User, ClientThread.Work {

    private static final Logger LOG = LoggerFactory.getLogger(ClientRuntime.class);
    private static final long SWEEP_MILLIS = 20;
    private static final int RETRY_FACTOR_MAX = 16;
    /**
     * The client leaves a member after this many refusals if the member cannot redirect it to a leader. With the pauses
     * between them, these refusals take about one second. Leaving sooner would not help, because the connected member
     * announces the leader as soon as it knows the leader.
     */
    private static final int REFUSALS_IN_PLACE_MAX = 6;

    private final ClientSettings settings;
    private final EventLoop loop;
    private final Callbacks callbacks;
    private final WriteQueue writeQueue;
    private final ServerLink link;
    private final CommandCalls<R> commands;
    private final QueryCalls<R> queries;
    private final NearestReplicaReads<R> nearestReplicaReads;
    private final MembersCalls membershipCalls;
    private final KnownMembershipVersion changes = new KnownMembershipVersion();

    /** The last time at which a response arrived or no call was pending. */
    private long progressNanos;

    /**
     * Whether a message is being handled. If the handler closes the connection, {@link #onBurstEnd} is called
     * reentrantly.
     */
    private boolean reading;

    private boolean sweeping;
    private boolean closed;

    public ClientRuntime(
            ClientSettings settings, EventLoops loops, Callbacks callbacks, Resolver resolver, long outboundBytesMax) {
        this.settings = settings;
        this.loop = callbacks.loop();
        this.callbacks = callbacks;
        this.writeQueue = new WriteQueue(outboundBytesMax);
        this.link = new ServerLink(settings, loops, loop, resolver, writeQueue, this, ServerLink.Choice.LEADER);
        SubmitFrames frames = new SubmitFrames(writeQueue, settings.frameBytesMax());
        this.commands = new CommandCalls<>(link, frames);
        this.queries = new QueryCalls<>(link, frames);
        this.nearestReplicaReads = new NearestReplicaReads<>(
                settings, loops, loop, resolver, outboundBytesMax, link, changes, callbacks::run);
        this.membershipCalls = new MembersCalls(link, writeQueue);
        this.progressNanos = link.nanoTime();
    }

    /** Connects to the first server, and maintains a connection from then on. */
    @Override
    public void start() {
        callbacks.begin();
        link.start();
        long idleNanos = settings.keepAliveInterval().toNanos();
        long check = Math.max(TimeUnit.MILLISECONDS.toNanos(1), idleNanos / 4);
        loop.scheduleAtFixedRate(() -> keepAlive(idleNanos), check, check, TimeUnit.NANOSECONDS);
    }

    private void keepAlive(long idleNanos) {
        if (!closed && link.isConnected() && changes.isBehind()) {
            leaveLaggingMember(); // A lagging member may not know the session.
        } else if (!closed && link.isConnected() && commands.isSilent(link.nanoTime(), idleNanos)) {
            if (!hasOpenCalls()) {
                progressNanos = link.nanoTime();
            }
            commands.renew();
            sweepSoon();
            flush();
        }
    }

    /** Queues a call; {@link #flush} sends it. */
    public void add(ClientCall<R> call) {
        if (closed) {
            call.fail(closedException(false));
            return;
        }
        if (!hasOpenCalls()) {
            progressNanos = link.nanoTime();
        }
        if (call.isCommand()) {
            commands.add(call);
        } else if (call.terms != null
                && call.terms.isOfLevelReads()
                && !call.terms.guarantee().needsLeader()) {
            nearestReplicaReads.add(call);
        } else {
            queries.add(call);
        }
        sweepSoon();
    }

    /** Queues a membership call; {@link #flush} sends it. */
    public void add(MembersCall<?> call) {
        if (closed) {
            call.fail(closedException(false));
            return;
        }
        membershipCalls.add(call);
        sweepSoon();
    }

    private void sweepSoon() {
        if (!sweeping) {
            sweeping = true;
            sweepLater();
        }
    }

    private boolean hasOpenCalls() {
        return !commands.isEmpty() || commands.isRenewing() || !queries.isEmpty();
    }

    /** Sends all calls that can be sent now, commands first. */
    @Override
    public void flush() {
        long now = link.nanoTime();
        nearestReplicaReads.flush(now);
        if (!closed && changes.isBehind() && wantsLatest()) {
            leaveLaggingMember();
        } else if (!closed && link.isReady(now)) {
            if (commands.send(now)) {
                queries.send(now);
            }
            membershipCalls.send(now);
            writeQueue.flush();
        }
    }

    /** {@return whether any pending call requires a member that knows the latest membership} */
    private boolean wantsLatest() {
        return !commands.isEmpty() || commands.isRenewing() || queries.wantLatest() || !membershipCalls.isEmpty();
    }

    private void leaveLaggingMember() {
        link.failed(
                "it does not know the latest membership change: it is lagging, or was bootstrapped a second" + " time");
    }

    @Override
    public void onConnected() {
        progressNanos = link.nanoTime();
        changes.connected(link.knowsChanges());
        membershipCalls.onConnected(); // This request goes first, so its response precedes all others.
        flush();
    }

    @Override
    public void onReady() {
        flush();
    }

    @Override
    public void onBurstEnd() {
        flush();
        if (!reading) {
            callbacks.run();
        }
    }

    @Override
    public void onDisconnected() {
        commands.onDisconnected();
        queries.onLost();
        membershipCalls.onDisconnected();
    }

    @Override
    public void onMessage(ClientMessage message) {
        reading = true;
        try {
            read(message);
        } finally {
            reading = false;
        }
    }

    private void read(ClientMessage message) {
        if (message instanceof ClientMessage.Results results) {
            progressNanos = link.nanoTime();
            commands.onResults(results);
        } else if (message instanceof ClientMessage.QueryResult result) {
            progressNanos = link.nanoTime();
            queries.onResult(result);
        } else if (message instanceof ClientMessage.NotLeader notLeader) {
            onNotLeader(notLeader);
        } else if (message instanceof ClientMessage.Description members) {
            onDescription(members);
        } else if (message instanceof ClientMessage.ChangeProgress change) {
            membershipCalls.onProgress(change.progress());
        } else {
            LOG.warn("a server sent {}, which only clients send; ignored", message.getClass());
        }
    }

    /**
     * Handles a member's description of the membership. The description precedes all other responses on a connection,
     * so the client can leave an unsuitable member before accepting any response from it.
     */
    private void onDescription(ClientMessage.Description members) {
        if (!changes.onDescription(members)) {
            link.failed("it belongs to a different cluster than the previous servers, although both"
                    + " have the same bootstrap configuration: one of the two clusters was"
                    + " bootstrapped by running an old start command on empty directories");
        } else if (changes.isBehind()) {
            flush();
        } else {
            Map<Integer, HostPort> addresses = learn(members.addresses());
            membershipCalls.onDescription(members);
            if (members.stale() && members.id() != 0 && !membershipCalls.isEmpty()) {
                leaveStale(members, addresses.get(members.leader()));
            }
        }
    }

    /**
     * Leaves a member whose view may be outdated, and connects to the leader or else to another server. If the member
     * knows no leader, the client stays and waits for an election.
     */
    private void leaveStale(ClientMessage.Description stale, @Nullable HostPort leader) {
        if (stale.leader() == link.node()
                || (stale.leader() == 0 && stale.members().contains(stale.node()))) {
            return;
        }
        if (leader != null && link.servers().prefer(leader)) {
            link.leave("node " + stale.leader() + " is now the leader");
        } else {
            link.failed("it is still catching up, and may not know the current members");
        }
    }

    /** Records the addresses that a member reported, and returns the usable ones. */
    private Map<Integer, HostPort> learn(Map<Integer, String> addresses) {
        Map<Integer, HostPort> members = new HashMap<>();
        addresses.forEach((node, address) -> {
            try {
                members.put(node, HostPort.parseRemote(address));
            } catch (IllegalArgumentException e) {
                LOG.warn("node {} has an address that cannot be used: {}", node, e.getMessage());
            }
        });
        link.servers().learn(members.values());
        nearestReplicaReads.learn(members.values());
        return members;
    }

    private void onNotLeader(ClientMessage.NotLeader notLeader) {
        Map<Integer, HostPort> members = learn(notLeader.members());
        Servers servers = link.servers();
        if (notLeader.id() == 0) {
            commands.onLost(); // The previous leader dropped the commands that were not yet in a slot.
            membershipCalls.onNotLeader(notLeader.leader());
        } else {
            commands.onRefused(notLeader.id(), notLeader.diskFull());
            queries.onRefused(notLeader.id());
            if (!notLeader.diskFull().isEmpty() && members.keySet().equals(Set.of(link.node()))) {
                commands.failRefused(); // No other member could accept the commands.
                if (!hasOpenCalls()) {
                    return; // Skip the pause, so that the next call is not delayed either.
                }
            }
        }
        HostPort leader = notLeader.leader() == link.node() ? null : members.get(notLeader.leader());
        if (leader != null && servers.prefer(leader)) {
            link.leave("node " + notLeader.leader() + " is now the leader");
        } else if (notLeader.id() == 0 && notLeader.leader() == link.node()) {
            link.resume();
        } else if ((notLeader.id() != 0 || !membershipCalls.isEmpty()) && servers.failures() >= REFUSALS_IN_PLACE_MAX) {
            link.leave("it knows no leader");
        } else {
            link.pause();
        }
    }

    private void sweepLater() {
        loop.schedule(this::sweep, SWEEP_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** A single timer for all calls. It fails expired calls, and tries another server if no response arrives. */
    private void sweep() {
        long now = link.nanoTime();
        expire();
        if (closed || (!hasOpenCalls() && membershipCalls.isEmpty() && nearestReplicaReads.isEmpty())) {
            sweeping = false;
            callbacks.run();
            return;
        }
        long retryNanos = settings.retryInterval().toNanos();
        commands.onTime(now, retryNanos);
        nearestReplicaReads.onTime(now, retryNanos);
        long silentNanos = Math.max(hasOpenCalls() ? now - progressNanos : 0, membershipCalls.silentNanos(now));
        long timeoutNanos = Backoff.delay(
                retryNanos, RETRY_FACTOR_MAX * retryNanos, link.servers().timeouts());
        if (link.isConnected() && silentNanos > timeoutNanos) {
            link.servers().timedOut();
            link.failed("it has not responded for " + TimeUnit.NANOSECONDS.toMillis(silentNanos) + " ms");
        } else if (link.isConnected() && !link.knowsChanges() && !hasOpenCalls()) {
            // Leave this member only if no command or query is pending. A pending command or query would cause a
            // redirect to the leader anyway.
            link.leave("it does not support membership changes");
        }
        flush();
        sweepLater();
        callbacks.run();
    }

    /** Fails the calls whose deadline has passed. */
    @Override
    public void expire() {
        long now = link.nanoTime();
        commands.removeIf(call -> expire(call, now, link.lastError()));
        queries.removeIf(call -> expire(call, now, link.lastError()));
        nearestReplicaReads.removeIf(call -> expire(call, now, nearestReplicaReads.lastError()));
        membershipCalls.removeIf(call -> call.endIfDue(now, link.lastError()));
    }

    private boolean expire(ClientCall<R> call, long now, String trouble) {
        return expire(call, now, trouble, commands);
    }

    /** Fails a call with the appropriate exception if its deadline has passed, and returns whether it did so. */
    static boolean expire(ClientCall<?> call, long now, String trouble, CommandCalls<?> commands) {
        if (!call.isOver(now)) {
            return false;
        }
        PaxosException refusal = call.isCommand() && call.submissions() == 0 ? commands.refusal() : null;
        if (refusal != null) {
            call.fail(refusal);
        } else if (call.isCommand() && call.submissions() > 0) {
            call.fail(new PaxosException.OutcomeUnknown(
                    "no response before the deadline: the command was sent and may be executed, now or"
                            + " later. Last error: " + trouble));
        } else {
            call.fail(new PaxosException.Unavailable("no response before the deadline"
                    + (call.isCommand() ? "; the command was not executed and will not be" : "") + ". Last error: "
                    + trouble));
        }
        return true;
    }

    public static PaxosException closedException(boolean mayHaveBeenApplied) {
        return new PaxosException.NodeStopped("the client was closed", null, mayHaveBeenApplied);
    }

    /**
     * Fails the pending calls and closes the session. {@code done} runs when the server has responded, or when no
     * response is possible.
     */
    @Override
    public void close(Runnable done) {
        endAll();
        if (!commands.closeSession(done)) {
            done.run();
        }
        writeQueue.flush();
    }

    /** Fails all pending and future calls. */
    @Override
    public void endAll() {
        closed = true;
        commands.removeIf(ClientRuntime::endClosed);
        queries.removeIf(ClientRuntime::endClosed);
        nearestReplicaReads.removeIf(ClientRuntime::endClosed);
        membershipCalls.removeIf(call -> {
            call.fail(closedException(call.mayTakeEffect()));
            return true;
        });
    }

    public static boolean endClosed(ClientCall<?> call) {
        call.fail(closedException(call.isCommand() && call.submissions() > 0));
        return true;
    }

    /** Closes the connections. */
    @Override
    public void disconnect() {
        link.close();
        nearestReplicaReads.close();
    }
}
