package dev.multipaxos.transport.netty;

import dev.multipaxos.PaxosException;
import dev.multipaxos.retry.Backoff;
import dev.multipaxos.wire.ClientMessage;
import io.netty.channel.EventLoop;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client at work: one connection to the member that is thought to lead, and the calls that are open. When anything is in doubt
 * (a connection lost, another leader, silence), what is open is sent again.
 *
 * <p>Owned by one event loop; while that runs callbacks, {@link Callbacks} lets others end calls.
 *
 * @param <R> answers
 */
@SuppressWarnings("FutureReturnValueIgnored") // the loop's tasks are its own
final class ClientRuntime<R> implements ServerLink.User, ClientThread.Work {

    private static final Logger LOG = LoggerFactory.getLogger(ClientRuntime.class);
    private static final long SWEEP_MILLIS = 20;
    private static final int RETRY_FACTOR_MAX = 16;
    /**
     * After so many refusals of one member that knows no other leader, about a second, the next member is asked. Not sooner: a
     * member that is connected says who leads as soon as it knows.
     */
    private static final int REFUSALS_IN_PLACE_MAX = 6;

    private final ClientSettings settings;
    private final EventLoop loop;
    private final Callbacks callbacks;
    private final WriteQueue writeQueue;
    private final ServerLink link;
    private final CommandCalls<R> commands;
    private final QueryCalls<R> queries;
    private final NearReads<R> nearReads;
    private final MembersCalls ofMembers;
    private final SeenChanges changes = new SeenChanges();

    /** When something was last answered, or nothing was open. */
    private long progressNanos;

    /** In the middle of a message: a connection that is closed over it ends its burst at once. */
    private boolean reading;

    private boolean sweeping;
    private boolean closed;

    ClientRuntime(
            ClientSettings settings, EventLoops loops, Callbacks callbacks, Resolver resolver, long outboundBytesMax) {
        this.settings = settings;
        this.loop = callbacks.loop();
        this.callbacks = callbacks;
        this.writeQueue = new WriteQueue(outboundBytesMax);
        this.link = new ServerLink(settings, loops, loop, resolver, writeQueue, this, ServerLink.Choice.LEADER);
        SubmitFrames frames = new SubmitFrames(writeQueue, settings.frameBytesMax());
        this.commands = new CommandCalls<>(link, frames);
        this.queries = new QueryCalls<>(link, frames);
        this.nearReads =
                new NearReads<>(settings, loops, loop, resolver, outboundBytesMax, link, changes, callbacks::run);
        this.ofMembers = new MembersCalls(link, writeQueue);
        this.progressNanos = link.nanoTime();
    }

    /** Dials the first server, and keeps a connection from now on. */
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
            leaveBehind(); // it does not know the session, perhaps
        } else if (!closed && link.isConnected() && commands.isSilent(link.nanoTime(), idleNanos)) {
            if (!hasOpenCalls()) {
                progressNanos = link.nanoTime();
            }
            commands.renew();
            sweepSoon();
            flush();
        }
    }

    /** Takes a call; {@link #flush} sends it. */
    void add(ClientCall<R> call) {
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
            nearReads.add(call);
        } else {
            queries.add(call);
        }
        sweepSoon();
    }

    /** Takes a call about the members; {@link #flush} asks. */
    void add(MembersCall<?> call) {
        if (closed) {
            call.fail(closedException(false));
            return;
        }
        ofMembers.add(call);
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

    /** Sends whatever can be sent now, commands first. */
    @Override
    public void flush() {
        long now = link.nanoTime();
        nearReads.flush(now);
        if (!closed && changes.isBehind() && wantsLatest()) {
            leaveBehind();
        } else if (!closed && link.isReady(now)) {
            if (commands.send(now)) {
                queries.send(now);
            }
            ofMembers.send(now);
            writeQueue.flush();
        }
    }

    /** {@return whether something is open that a member must not answer that is behind} */
    private boolean wantsLatest() {
        return !commands.isEmpty() || commands.isRenewing() || queries.wantLatest() || !ofMembers.isEmpty();
    }

    private void leaveBehind() {
        link.failed("it does not know the latest change of the members: it is behind, or was founded a second time");
    }

    @Override
    public void onConnected() {
        progressNanos = link.nanoTime();
        changes.connected(link.knowsChanges());
        ofMembers.onConnected(); // the first question: its answer comes before all others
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
        ofMembers.onDisconnected();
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
        } else if (message instanceof ClientMessage.NotLeader news) {
            onNotLeader(news);
        } else if (message instanceof ClientMessage.Description members) {
            onDescription(members);
        } else if (message instanceof ClientMessage.ChangeProgress change) {
            ofMembers.onProgress(change.progress());
        } else {
            LOG.warn("a server sent {}, which only clients send; ignored", message.getClass());
        }
    }

    /** This comes before all answers, so that none is heard of a member that must not give it. */
    private void onDescription(ClientMessage.Description members) {
        if (!changes.hear(members)) {
            link.failed(
                    "it belongs to another cluster than the servers before, though both were founded alike: one of them"
                            + " by an old command on empty directories");
        } else if (changes.isBehind()) {
            flush();
        } else {
            Map<Integer, HostPort> addresses = learn(members.addresses());
            ofMembers.onDescription(members);
            if (members.stale() && members.id() != 0 && !ofMembers.isEmpty()) {
                leaveStale(members, addresses.get(members.leader()));
            }
        }
    }

    /** Moves to the leader, or to any other server. A member that knows no leader is given time to elect one. */
    private void leaveStale(ClientMessage.Description stale, @Nullable HostPort leader) {
        if (stale.leader() == link.node()
                || (stale.leader() == 0 && stale.members().contains(stale.node()))) {
            return;
        }
        if (leader != null && link.servers().prefer(leader)) {
            link.leave("node " + stale.leader() + " leads now");
        } else {
            link.failed("it is still catching up, and may not know the current members");
        }
    }

    /** A member has said where the members are. {@return those addresses that can be used} */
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
        nearReads.learn(members.values());
        return members;
    }

    private void onNotLeader(ClientMessage.NotLeader news) {
        Map<Integer, HostPort> members = learn(news.members());
        Servers servers = link.servers();
        if (news.id() == 0) {
            commands.onLost(); // whoever led has dropped what was not in a slot yet
            ofMembers.onNotLeader(news.leader());
        } else {
            commands.onRefused(news.id(), news.diskFull());
            queries.onRefused(news.id());
            if (!news.diskFull().isEmpty() && members.keySet().equals(Set.of(link.node()))) {
                commands.failRefused(); // nobody else is there who could take them
                if (!hasOpenCalls()) {
                    return; // the next call is to be told at once as well, or taken
                }
            }
        }
        HostPort leader = news.leader() == link.node() ? null : members.get(news.leader());
        if (leader != null && servers.prefer(leader)) {
            link.leave("node " + news.leader() + " leads now");
        } else if (news.id() == 0 && news.leader() == link.node()) {
            link.resume();
        } else if ((news.id() != 0 || !ofMembers.isEmpty()) && servers.troubles() >= REFUSALS_IN_PLACE_MAX) {
            link.leave("it knows no leader");
        } else {
            link.pause();
        }
    }

    private void sweepLater() {
        loop.schedule(this::sweep, SWEEP_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** One timer for all calls: ends those whose deadline has passed, and looks elsewhere when nothing is heard. */
    private void sweep() {
        long now = link.nanoTime();
        expire();
        if (closed || (!hasOpenCalls() && ofMembers.isEmpty() && nearReads.isEmpty())) {
            sweeping = false;
            callbacks.run();
            return;
        }
        long retryNanos = settings.retryInterval().toNanos();
        commands.onTime(now, retryNanos);
        nearReads.onTime(now, retryNanos);
        long silentNanos = Math.max(hasOpenCalls() ? now - progressNanos : 0, ofMembers.silentNanos(now));
        long timeoutNanos = Backoff.delay(
                retryNanos, RETRY_FACTOR_MAX * retryNanos, link.servers().timeouts());
        if (link.isConnected() && silentNanos > timeoutNanos) {
            link.servers().timedOut();
            link.failed("it has not answered for " + TimeUnit.NANOSECONDS.toMillis(silentNanos) + " ms");
        } else if (link.isConnected() && !link.knowsChanges() && !hasOpenCalls()) {
            link.leave("it does not know changes of the members"); // what else is open finds the leader
        }
        flush();
        sweepLater();
        callbacks.run();
    }

    /** Ends the calls whose deadline has passed. */
    @Override
    public void expire() {
        long now = link.nanoTime();
        commands.removeIf(call -> expire(call, now, link.trouble()));
        queries.removeIf(call -> expire(call, now, link.trouble()));
        nearReads.removeIf(call -> expire(call, now, nearReads.trouble()));
        ofMembers.removeIf(call -> call.endIfDue(now, link.trouble()));
    }

    private boolean expire(ClientCall<R> call, long now, String trouble) {
        return expire(call, now, trouble, commands);
    }

    /** Fails a call whose deadline has passed with what is true of it. {@return whether it has passed} */
    static boolean expire(ClientCall<?> call, long now, String trouble, CommandCalls<?> commands) {
        if (!call.isOver(now)) {
            return false;
        }
        PaxosException refusal = call.isCommand() && call.submissions() == 0 ? commands.refusal() : null;
        if (refusal != null) {
            call.fail(refusal);
        } else if (call.isCommand() && call.submissions() > 0) {
            call.fail(new PaxosException.OutcomeUnknown("no answer before the deadline: the command was sent and may be"
                    + " executed, now or later. Last trouble: " + trouble));
        } else {
            call.fail(new PaxosException.Unavailable("no answer before the deadline"
                    + (call.isCommand() ? "; the command was not executed and will not be" : "")
                    + ". Last trouble: " + trouble));
        }
        return true;
    }

    static PaxosException closedException(boolean mayHaveBeenApplied) {
        return new PaxosException.NodeStopped("the client was closed", null, mayHaveBeenApplied);
    }

    /** Fails what is open and ends the session. {@code done} runs when that was answered, or cannot be. */
    @Override
    public void close(Runnable done) {
        endAll();
        if (!commands.closeSession(done)) {
            done.run();
        }
        writeQueue.flush();
    }

    /** Fails what is open, and what still comes. */
    @Override
    public void endAll() {
        closed = true;
        commands.removeIf(ClientRuntime::endClosed);
        queries.removeIf(ClientRuntime::endClosed);
        nearReads.removeIf(ClientRuntime::endClosed);
        ofMembers.removeIf(call -> {
            call.fail(closedException(call.mayTakeEffect()));
            return true;
        });
    }

    static boolean endClosed(ClientCall<?> call) {
        call.fail(closedException(call.isCommand() && call.submissions() > 0));
        return true;
    }

    /** Hangs up. */
    @Override
    public void hangUp() {
        link.close();
        nearReads.close();
    }
}
