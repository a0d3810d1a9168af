package dev.multipaxos.transport.netty;

import dev.multipaxos.wire.ClientMessage;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A client's reads of one group that go to the nearest host: the first to say that the group runs there, when all are
 * asked at once. If none says so, the reads go the way of the group's other calls. Only reads start such a race, so an
 * idle client sends nothing. Owned by one event loop.
 */
final class NearGroupReads implements Route {

    /** While reads are answered the race is repeated so often: a nearer host may have come, or got the group. */
    private static final long RACE_EVERY_NANOS = 1_000_000_000L;

    /** A host whose state machine hangs still wins races, so one that has failed a read is left out for so long. */
    private static final long LEFT_OUT_NANOS = 10_000_000_000L;

    private final String name;
    private final GroupCalls group;
    private final GroupCalls.Shared shared;

    /** Those that are away are all at {@link #host}. */
    private final QueryCalls<Object> queries;

    /** These may still win; there are some exactly while {@link #question} is not 0. */
    private final Set<Integer> runners = new HashSet<>();

    private final Set<Integer> leftOut = new HashSet<>();
    private List<Integer> hosts = List.of();

    // Each of these is 0 if there is none: where reads go, and the question of the open race.
    private int host;
    private long question;

    private long racedNanos;
    private long leftOutNanos;

    /** Whether the host was sent a read since its last answer, and when first. That outlasts the read's deadline. */
    private boolean owes;

    private long owesSinceNanos;

    NearGroupReads(String name, GroupCalls group, GroupCalls.Shared shared) {
        this.name = name;
        this.group = group;
        this.shared = shared;
        this.queries = new QueryCalls<>(this, shared.frames);
    }

    QueryCalls<Object> queries() {
        return queries;
    }

    boolean isBusy() {
        return question != 0 || !queries.isEmpty();
    }

    /** {@return whether it was not used for long} */
    boolean isIdle(long now) {
        return host == 0 || now - racedNanos > shared.idleNanos + RACE_EVERY_NANOS;
    }

    /** Sends what can be sent, or asks where to. */
    void send(long now) {
        if (queries.isEmpty()) {
            return;
        } else if (host == 0) {
            race(now);
            return;
        }
        if (!owes) {
            owes = true;
            owesSinceNanos = now;
        }
        shared.frames.sendTo(message -> group.offer(host, message));
        queries.send(now);
    }

    // ---- the race

    private void race(long now) {
        if (question != 0 || shared.links.connected().isEmpty()) {
            return;
        }
        if (now - leftOutNanos > LEFT_OUT_NANOS) {
            leftOut.clear();
        }
        racedNanos = now;
        question = ++shared.lastQuestion;
        shared.byQuestion.put(question, group);
        ClientMessage locate = new ClientMessage.Locate(question, name);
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
        return id == question;
    }

    /** A host is the first to say that the group runs there. */
    void onWon(int by, List<Integer> where) {
        if (by != host) {
            forgetHost();
            host = by;
        }
        hosts = where;
        endRace();
    }

    /** A host says that it does not. Nobody waits for those that it does not name. */
    void onAbsent(int from, List<Integer> where) {
        runners.retainAll(where);
        dropOut(from);
    }

    private void dropOut(int runner) {
        runners.remove(runner);
        if (question != 0 && runners.isEmpty()) {
            giveUp(shared.links.nanoTime());
        }
    }

    /** The other calls know how to wait for a group, and when to fail because it is gone or has stopped. */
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
        shared.byQuestion.remove(question);
        question = 0;
        runners.clear();
    }

    /** The reads that are open wait for a new race. */
    void forgetHost() {
        host = 0;
        owes = false;
        queries.onLost();
        endRace();
    }

    // ---- answers

    /** {@return whether it answers one of these reads} */
    boolean onResult(int from, ClientMessage.QueryResult result) {
        if (from == host) {
            owes = false;
        }
        boolean isOwn = queries.isAway(result.id());
        if (isOwn && result.slot() == 0 && result.status() == ClientMessage.Status.OK) {
            // It has executed nothing: the group may be moving there, and its state be still to come.
            forgetHost();
            giveUp(shared.links.nanoTime());
        } else {
            queries.onResult(result);
        }
        return isOwn;
    }

    /** These reads need no leader, but a host says the same if the group has left it. */
    void onNotLeader(int from, long frame) {
        if (from == host && (frame == 0 || queries.isAway(frame))) {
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
        if (question != 0 && (now - racedNanos > shared.retryNanos || (host == 0 && queries.isEmpty()))) {
            giveUp(now);
        }
        if ((owes && now - owesSinceNanos > shared.retryNanos) || queries.isLeftAlone(now, 2 * shared.retryNanos)) {
            leave("it does not answer");
        } else if (queries.isHalfOver(now)) { // A host that is only far away wins again, and keeps the read.
            race(now);
        }
    }

    // ---- the way to the host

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
        group.noteTrouble("host " + host + ": " + why);
        leftOut.add(host);
        leftOutNanos = shared.links.nanoTime();
        forgetHost();
    }
}
