package dev.multipaxos.transport.netty.client.routing;

import dev.multipaxos.sender.ClientPort;
import dev.multipaxos.transport.netty.client.ClientCall;
import dev.multipaxos.transport.netty.client.ClientRuntime;
import dev.multipaxos.transport.netty.client.Connector;
import dev.multipaxos.transport.netty.client.GroupClient;
import dev.multipaxos.transport.netty.client.LeaderLink;
import dev.multipaxos.transport.netty.client.Locator;
import dev.multipaxos.transport.netty.client.MembersCalls;
import dev.multipaxos.transport.netty.client.ParkedConnections;
import dev.multipaxos.transport.netty.client.Route;
import dev.multipaxos.transport.netty.client.ServerLink;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the members of a standalone cluster by using the member list that the servers report. One connection follows
 * the leader. A second connection goes to the nearest member, and is opened for the first read that needs it. Owned by
 * one event loop.
 */
public final class MemberLocator implements Locator, ClientRuntime.Cluster {
    private static final OneLineLog LOG = OneLineLog.of(MemberLocator.class);

    private final Connector connector;
    private final ClientRuntime runtime;
    private final LeaderLink leader;
    private final ServerLink nearest;
    private final KnownMembershipVersion leaderVersion = new KnownMembershipVersion();
    private final KnownMembershipVersion nearestVersion = leaderVersion.forAnotherConnection();
    private final MembersCalls membershipCalls;
    private final GroupClient calls;
    private final ParkedConnections parked;
    private boolean usesNearest;

    public MemberLocator(Connector connector, ClientRuntime runtime) {
        this.connector = connector;
        this.runtime = runtime;
        this.leader = new LeaderLink(connector, runtime, new LeaderEvents(), this::hasMembershipCalls);
        this.nearest = new ServerLink(
                connector, runtime, new NearestEvents(), new NearestMemberSelector(connector, this::nearestMember));
        this.nearest.pairWith(leader);
        this.membershipCalls = new MembersCalls(leader);
        this.calls = new GroupClient(this, connector);
        this.parked = new ParkedConnections(connector, runtime, calls);
    }

    @Override
    public boolean divert(ClientCall<?> query) {
        return parked.offer(query);
    }

    @Override
    public void removeDivertedIf(Predicate<ClientCall<?>> ends) {
        parked.removeIf(ends);
    }

    @Override
    public boolean isBusy() {
        return parked.isBusy();
    }

    @Override
    public boolean isWithoutLeader(long now) {
        return !leader.isReady(now);
    }

    private boolean hasMembershipCalls() {
        return !membershipCalls.isEmpty();
    }

    private int nearestMember() {
        return nearest.node();
    }

    @Override
    public void start() {
        leader.start();
    }

    @Override
    public GroupClient group(String name) {
        return calls;
    }

    @Override
    public Collection<GroupClient> groups() {
        return List.of(calls);
    }

    @Override
    public Map<Integer, HostPort> addresses() {
        return leader.servers().reported();
    }

    @Override
    public void checkIdle(long now) {
        parked.closeUnused();
        if (leaderVersion.isBehind()) {
            leaveLagging(leader); // A lagging member may not know the session.
        }
    }

    @Override
    public void flush() {
        leader.flush();
        nearest.flush();
        parked.flush();
    }

    @Override
    public void close() {
        leader.close();
        nearest.close();
        parked.close();
    }

    @Override
    public Route leader() {
        return leader;
    }

    @Override
    public Route nearest() {
        return nearest;
    }

    @Override
    public boolean findLeader(long now) {
        if (leaderVersion.isBehind() && wantsLatest()) {
            leaveLagging(leader);
        }
        return leader.isReady(now);
    }

    @Override
    public boolean findNearest(long now) {
        if (!usesNearest) {
            usesNearest = true;
            nearest.start();
        } else if (nearestVersion.isBehind()) {
            leaveLagging(nearest);
        }
        return nearest.isReady(now);
    }

    /** {@return whether any pending call requires a member that knows the latest membership} */
    private boolean wantsLatest() {
        return calls.hasCommands() || calls.queries().wantLatest() || hasMembershipCalls();
    }

    private static void leaveLagging(ServerLink link) {
        link.failed("it does not know the latest membership change: it is lagging, or was bootstrapped a second time");
    }

    @Override
    public void onTime(long now) {
        parked.onTime(now);
        if (calls.nearestReads().hasTimedOut(now, connector.retryNanos())) {
            nearest.failed("it did not respond to a read, and may be lagging");
        }
    }

    @Override
    public boolean probeLeader() {
        return leader.offer(new ClientMessage.Describe(0));
    }

    @Override
    public void onLeaderTimeout(long silentNanos) {
        if (!leader.isReady(connector.nanoTime())) { // The link holds the calls back, so no response is due.
            calls.restartWait();
            return;
        }
        leader.servers().timedOut();
        leader.failed("it has not responded for " + TimeUnit.NANOSECONDS.toMillis(silentNanos) + " ms");
    }

    @Override
    public int timeouts() {
        return leader.servers().timeouts();
    }

    @Override
    public MembersCalls membershipCalls() {
        return membershipCalls;
    }

    /**
     * Checks a member's description of the membership, and returns whether the client can use that member. The
     * description precedes all other responses on a connection, so the client can leave an unsuitable member before
     * accepting any response from it.
     */
    private boolean accepts(ServerLink link, KnownMembershipVersion version, ClientMessage.Description members) {
        if (!version.onDescription(members)) {
            link.failed(
                    ErrorCode.OTHER_CLUSTER,
                    "it belongs to a different cluster than the previous servers, although both"
                            + " have the same bootstrap configuration: one of the two clusters was"
                            + " bootstrapped by running an old start command on empty directories");
            return false;
        } else if (version.isBehind() && (version == nearestVersion || wantsLatest())) {
            leaveLagging(link);
        }
        return !version.isBehind();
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
        leader.servers().learn(members);
        nearest.servers().learn(members);
        return members;
    }

    private final class LeaderEvents implements ServerLink.User {
        @Override
        public void onConnected() {
            leaderVersion.connected();
            membershipCalls.onConnected();
            onReady();
        }

        @Override
        public void onReady() {
            calls.restartWait();
            runtime.wake(calls);
        }

        @Override
        public void onDisconnected() {
            calls.onDisconnected();
            calls.queries().removeIf(parked::offer);
            membershipCalls.onDisconnected();
        }

        @Override
        public ParkedConnections parked() {
            return parked;
        }

        @Override
        public void onNoRoom() {
            calls.failWithoutRoom(leader.lastError());
        }

        @Override
        public boolean awaitsResponse() {
            return calls.awaitsLeader();
        }

        @Override
        public void onMessage(ClientMessage message) {
            runtime.wake(calls);
            if (message instanceof ClientMessage.NotLeader notLeader) {
                onNotLeader(notLeader);
            } else if (message instanceof ClientMessage.Description members) {
                onDescription(members);
            } else if (message instanceof ClientMessage.ChangeProgress change) {
                membershipCalls.onProgress(change.progress());
            } else if (!calls.onResponse(message)) {
                LOG.warn("a server sent {}, which only clients send; ignored", message.getClass());
            }
        }

        private void onDescription(ClientMessage.Description members) {
            if (accepts(leader, leaderVersion, members)) {
                Map<Integer, HostPort> addresses = learn(members.addresses());
                calls.onProbed(members.leader() == leader.node());
                membershipCalls.onDescription(members);
                if (membershipCalls.isRedirect(members)) {
                    onNotLeader(new ClientMessage.NotLeader(0, members.leader(), members.addresses()));
                } else if (members.stale() && members.id() != 0 && hasMembershipCalls()) {
                    leaveStale(members, addresses.get(members.leader()));
                }
            }
        }

        /**
         * Disconnects from a member whose member list may be outdated, and connects to the leader or else to another
         * server. If the member knows no leader, the client stays and waits for an election.
         */
        private void leaveStale(ClientMessage.Description stale, @Nullable HostPort hint) {
            if (stale.leader() == leader.node()
                    || (stale.leader() == 0 && stale.members().contains(stale.node()))) {
                return;
            }
            if (hint == null || !leader.moveTo(hint, "node " + stale.leader() + " is now the leader")) {
                leader.failed("it is still catching up, and may not know the current members");
            }
        }

        private void onNotLeader(ClientMessage.NotLeader notLeader) {
            Map<Integer, HostPort> members = learn(notLeader.members());
            if (notLeader.id() == 0) {
                // The previous leader dropped the commands that were not yet in a slot.
                calls.sessions().forEach(ClientPort::onLost);
                membershipCalls.onNotLeader(notLeader.leader());
            } else {
                calls.onRefused(notLeader);
                if (!notLeader.diskFull().isEmpty() && members.keySet().equals(Set.of(leader.node()))) {
                    calls.sessions().forEach(ClientPort::failRefused); // No other member could accept the commands.
                    if (!calls.needsLeader()) {
                        return; // Skip the backoff, so that the next call is not delayed.
                    }
                }
            }
            HostPort hint = notLeader.leader() == leader.node() ? null : members.get(notLeader.leader());
            calls.restartWait();
            if (hint != null && leader.moveTo(hint, "node " + notLeader.leader() + " is now the leader")) {
                return;
            } else if (notLeader.id() == 0 && notLeader.leader() == leader.node()) {
                leader.resume();
            } else if (notLeader.id() != 0 || hasMembershipCalls()) {
                leader.pauseOrMoveOn("it knows no leader");
            } else {
                leader.pause();
            }
        }
    }

    private final class NearestEvents implements ServerLink.User {
        @Override
        public void onConnected() {
            nearestVersion.connected();
            onReady();
        }

        @Override
        public void onReady() {
            runtime.wake(calls);
        }

        @Override
        public void onDisconnected() {
            calls.nearestReads().onLost();
        }

        @Override
        public ParkedConnections parked() {
            return parked;
        }

        @Override
        public void onNoRoom() {
            calls.failNearestWithoutRoom(nearest.lastError());
        }

        @Override
        public boolean awaitsResponse() {
            return calls.awaitsNearest();
        }

        @Override
        public void onMessage(ClientMessage message) {
            runtime.wake(calls);
            if (message instanceof ClientMessage.QueryResult result) {
                calls.nearestReads().onResult(result);
            } else if (message instanceof ClientMessage.Description members) {
                accepts(nearest, nearestVersion, members);
            } else if (message instanceof ClientMessage.NotLeader refusal && refusal.id() != 0) {
                // The member has no state to read from, or cannot confirm that its state is fresh enough.
                calls.nearestReads().onRefused(refusal.id());
                nearest.failed("it cannot serve reads");
            }
        }
    }
}
