package dev.multipaxos.transport.netty;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.retry.Backoff;
import dev.multipaxos.wire.ClientCodec;
import dev.multipaxos.wire.ClientMessage;
import dev.multipaxos.wire.ClientMessage.Presence;
import dev.multipaxos.wire.GroupEntry.Placement;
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
 * A client's calls to the group of one name, and the host to which they go. Whenever that is in doubt, one host after
 * the other is asked. Frames name the group by its id, and the session ends with that id: so nothing that was sent to
 * one group reaches a later one of the same name. Owned by one event loop.
 */
final class GroupCalls implements Route {

    /** What all groups of a client have in common. Each keeps its own entries in the maps. */
    static final class Shared {
        final Map<Integer, GroupCalls> byId = new HashMap<>();
        final Map<Long, GroupCalls> byQuestion = new HashMap<>();
        final long idleNanos;
        final long retryNanos;
        final HostLinks links;
        final SubmitFrames frames;
        long lastQuestion;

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

    /** One in so many questions goes to any host, since those that had the group may be cut off from the news. */
    private static final int ANY_HOST_EVERY = 5;

    private final String name;
    private final Shared shared;
    private final HostLinks links;
    private final QueryCalls<Object> queries;
    private final NearGroupReads near;
    private CommandCalls<Object> commands;

    /** These came after the open question was asked, so its answer must not fail them. */
    private final List<ClientCall<Object>> fresh = new ArrayList<>();

    /** On these hosts the group knows this client. */
    private final Set<Integer> called = new HashSet<>();

    private final Set<Integer> stopped = new TreeSet<>();
    private List<Integer> hosts = List.of();
    private boolean mindsSessions;

    // Each of these is 0 if there is none: the group, where calls go, the open question, and who was tried last.
    private int id;
    private int host;
    private long question;
    private int tried;

    // Since the last answer there were so many pauses, and so many hosts were left for their silence.
    private int troubles;
    private int silences;

    private String trouble = "none";
    private long notBeforeNanos;

    /** Since then nothing was heard, though it was waited for. */
    private long heardNanos;

    GroupCalls(String name, Shared shared) {
        this.name = name;
        this.shared = shared;
        this.links = shared.links;
        this.notBeforeNanos = links.nanoTime();
        this.queries = new QueryCalls<>(this, shared.frames);
        this.near = new NearGroupReads(name, this, shared);
        this.commands = new CommandCalls<>(this, shared.frames);
    }

    boolean isBusy() {
        return needsLeader() || near.isBusy();
    }

    /** {@return whether something is open that goes to the leader, if there is one} */
    private boolean needsLeader() {
        return commands.isRenewing() || !fresh.isEmpty() || !commands.isEmpty() || !queries.isEmpty();
    }

    void add(ClientCall<Object> call, long now) {
        if (!needsLeader() && question == 0) {
            heardNanos = now;
        }
        fresh.add(call);
    }

    void addNear(ClientCall<Object> read) {
        near.queries().add(read);
    }

    // ---- sending

    /** Sends what can be sent, or asks where to. */
    void send(long now) {
        sendToLeader(now);
        near.send(now);
    }

    private void sendToLeader(long now) {
        if (question != 0 || now - notBeforeNanos < 0 || !needsLeader()) {
            return;
        }
        if (!mindsSessions && commands.isEmpty() && commands.isSilent(now, shared.idleNanos)) {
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
            ask(now);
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

    /** Queues a frame for the group on a host. {@return false if it cannot} */
    boolean offer(int to, ClientMessage message) {
        called.add(to);
        Bytes body = ClientCodec.body(message);
        return links.offer(to, ClientCodec.routedHead(id, ClientCodec.head(message), body), body);
    }

    private void ask(long now) {
        if (links.connected().isEmpty()) {
            return;
        }
        tried = nextHost();
        if (links.offer(tried, new ClientMessage.Locate(++shared.lastQuestion, name))) {
            question = shared.lastQuestion;
            shared.byQuestion.put(question, this);
            heardNanos = now;
        }
    }

    /** Who has just refused is asked first: its answer follows its other refusals, which make failures definite. */
    private int nextHost() {
        if (troubles == 1 && silences == 0 && called.contains(tried)) {
            return tried;
        }
        List<Integer> all = List.copyOf(links.connected());
        if (tried == 0 || (troubles + 1) % ANY_HOST_EVERY == 0) {
            return all.get(ThreadLocalRandom.current().nextInt(all.size()));
        }
        List<Integer> own = all.stream().filter(hosts::contains).toList();
        List<Integer> among = own.isEmpty() ? all : own;
        return among.get((among.indexOf(tried) + 1) % among.size());
    }

    private void endQuestion() {
        shared.byQuestion.remove(question);
        question = 0;
    }

    // ---- answers

    void onLocated(int from, ClientMessage.Located answer) {
        if (near.hasAsked(answer.id())) {
            onRaced(from, answer);
            return;
        }
        endQuestion();
        heardNanos = links.nanoTime();
        if (answer.group() == 0) {
            become(0);
            failAsked(call -> new PaxosException.NotHere("there is no " + this + ": create it first", List.of()));
            return;
        } else if (answer.group() < id) {
            lookElsewhere("host " + from + " knows only an earlier group of that name");
            return;
        } else if (answer.group() > id) {
            become(answer.group());
        }
        hosts = answer.hosts();
        stopped.remove(from);
        if (answer.presence() == Presence.RUNS) {
            mindsSessions = answer.mindsSessions();
            host = links.connected().contains(answer.leader()) ? answer.leader() : from;
            tried = host;
        } else if (answer.presence() == Presence.STOPPED) {
            onStopped(from);
        } else {
            lookElsewhere("it is on hosts " + hosts + ", of which "
                    + hosts.stream().filter(links.connected()::contains).toList()
                    + " are reached, and does not run on host " + from);
        }
    }

    private void onRaced(int from, ClientMessage.Located answer) {
        if (answer.presence() != Presence.RUNS || answer.group() < id) {
            near.onAbsent(from, answer.hosts());
            return;
        } else if (answer.group() > id) {
            become(answer.group());
            host = 0;
        }
        near.onWon(from, answer.hosts());
    }

    private void onStopped(int on) {
        stopped.add(on);
        stopped.retainAll(hosts);
        if (2 * stopped.size() < hosts.size()) {
            lookElsewhere("it has stopped on host " + on);
            return;
        }
        String why = this + " has stopped on hosts " + stopped + " of " + hosts + "; their logs say why";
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

    /** The name stands for another group now, or for none. Only commands that the old one never took go on. */
    private void become(int group) {
        CommandCalls<Object> old = commands;
        release();
        old.removeIf(call -> {
            if (call.submissions() == 0) {
                commands.add(call);
            } else {
                call.fail(new PaxosException.OutcomeUnknown(
                        this + " was removed; it may have executed the command before that"));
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

    /** What a host says of a call is true even if calls go elsewhere by now. */
    void onMessage(int from, ClientMessage message) {
        if (message instanceof ClientMessage.Results results) {
            heardNanos = links.nanoTime();
            commands.onResults(results);
        } else if (message instanceof ClientMessage.QueryResult result) {
            if (!near.onResult(from, result)) { // Answers of the nearest host must not hide a silent leader.
                heardNanos = links.nanoTime();
                queries.onResult(result);
            }
        } else if (message instanceof ClientMessage.NotLeader news) {
            near.onNotLeader(from, news.id());
            onNotLeader(from, news);
        }
    }

    private void onNotLeader(int from, ClientMessage.NotLeader news) {
        if (news.id() != 0) {
            commands.onRefused(news.id(), news.diskFull());
            queries.onRefused(news.id());
        } else if (from == host || host == 0) {
            onLost();
        }
        if (from != host) {
            return;
        }
        int leader = Placement.hostOf(news.leader());
        if (leader == 0 || leader == from) {
            lookElsewhere("host " + from + " knows no leader");
        } else if (!links.connected().contains(leader)) {
            lookElsewhere("host " + leader + " leads, and is not reached: " + links.trouble(leader));
        } else {
            lookElsewhere("host " + from + " says that host " + leader + " leads");
            if ((troubles + 1) % ANY_HOST_EVERY != 0) { // Two hosts may name each other.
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
            lookElsewhere("the connection to host " + from + " was lost");
        }
    }

    private void onLost() {
        commands.onLost();
        queries.onLost();
    }

    // ---- the way to the leader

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
        troubles = 0;
        silences = 0;
        stopped.clear();
    }

    @Override
    public void pause() {
        long now = links.nanoTime();
        if (now - notBeforeNanos >= 0) { // The refusals of one moment are one trouble.
            long nanos = troubles == 0 ? 0 : Backoff.delay(PAUSE_NANOS_MIN, PAUSE_NANOS_MAX, troubles - 1);
            notBeforeNanos = now + Backoff.jitter(nanos);
            troubles++;
        }
    }

    @Override
    public void leave(String why) {
        onLost();
        lookElsewhere("host " + tried + ": " + why);
    }

    /** Calls whose deadline passes will name it. */
    void noteTrouble(String what) {
        trouble = what;
    }

    private void lookElsewhere(String why) {
        trouble = why;
        host = 0;
        heardNanos = links.nanoTime();
        endQuestion();
        pause();
    }

    // ---- time

    void onTime(long now) {
        near.onTime(now);
        if (!needsLeader()) {
            return;
        }
        commands.onTime(now, shared.retryNanos);
        boolean isSilent =
                now - heardNanos > Backoff.delay(shared.retryNanos, RETRY_FACTOR_MAX * shared.retryNanos, silences);
        if (isSilent && (host != 0 || question != 0)) {
            silences++;
            leave(
                    host != 0
                            ? "it does not answer"
                            : "it does not say where the group is; for an unknown name it needs most hosts");
        } else if (queries.isLeftAlone(now, 2 * shared.retryNanos)) {
            queries.onLost();
        }
    }

    void expire(long now) {
        removeIf(call -> call.isOver(now)
                && ClientRuntime.expire(
                        call, now, this + ": " + (links.connected().isEmpty() ? links.trouble(0) : trouble), commands));
    }

    /** Forgets the calls that a test ends. */
    void removeIf(Predicate<ClientCall<Object>> ends) {
        fresh.removeIf(ends);
        commands.removeIf(ends);
        queries.removeIf(ends);
        near.queries().removeIf(ends);
    }

    // ---- the session

    /** {@return whether the session is to be kept alive now} That is tried until it is answered, as a call is. */
    boolean renewIfDue(long now) {
        if (!mindsSessions || !commands.isSilent(now, shared.idleNanos)) {
            return false;
        }
        if (!needsLeader() && question == 0) {
            heardNanos = now;
        }
        commands.renew();
        return true;
    }

    /** {@return whether it was not used for long, and has ended} Then it must get no further call. */
    boolean endIfIdle(long now) {
        boolean isIdle = !isBusy() && now - heardNanos > shared.idleNanos && near.isIdle(now);
        if (!isIdle || (mindsSessions && commands.hasSession())) {
            return false;
        }
        endQuestion();
        become(0);
        return true;
    }

    /** Lets the session lapse. The hosts are told, since they would note for ever where its answers go. */
    private void release() {
        called.forEach(on -> links.offer(on, new ClientMessage.Routed(id, Bytes.EMPTY)));
        called.clear();
        commands = new CommandCalls<>(this, shared.frames);
        queries.onLost();
        near.forgetHost();
    }

    /** Ends the session. {@return false if it cannot; else {@code done} runs when that was answered, or cannot be} */
    boolean closeSession(Runnable done) {
        shared.frames.sendTo(this::offer);
        return commands.closeSession(done);
    }

    @Override
    public String toString() {
        return "group \"" + name + "\"";
    }
}
