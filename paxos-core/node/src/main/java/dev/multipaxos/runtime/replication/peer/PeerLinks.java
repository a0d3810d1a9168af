package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.NodeListener;
import dev.multipaxos.Timing;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.wire.peer.ControlMessage.Probe;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;

/**
 * Measures the links to the other processes, and tells a delayed frame from a lost one ({@code
 * docs/internals/protocol.md}, Retransmission). A process has one set of links, which the groups of a host share. Only
 * liveness depends on this class. Owned by the event loop, except where a method says otherwise.
 */
public final class PeerLinks {

    private final Map<Integer, LinkState> links;
    private final VoteReports votes;
    private final IntUnaryOperator processOf;
    private final Timing timing;
    private final TurnClock clock;

    /** Creates the links of a process whose peers are identified by their member ids. */
    public PeerLinks(Timing timing, TurnClock clock) {
        this.links = new ConcurrentSkipListMap<>();
        this.votes = new VoteReports(links);
        this.processOf = member -> member;
        this.timing = timing;
        this.clock = clock;
    }

    private PeerLinks(PeerLinks shared, IntUnaryOperator processOf, TurnClock clock) {
        this.links = shared.links;
        this.votes = shared.votes;
        this.processOf = processOf;
        this.timing = shared.timing;
        this.clock = clock;
    }

    /** {@return the same links, for a group whose members run on the given hosts} Any thread may call this. */
    public PeerLinks forGroup(IntUnaryOperator hostOf, TurnClock groupClock) {
        return new PeerLinks(this, hostOf, groupClock);
    }

    /** {@return the smoothed round trip to a member, including queues; 0 if unknown} Any thread may call this. */
    public long roundTripNanos(int member) {
        LinkState link = links.get(processOf.applyAsInt(member));
        return link == null || !link.isConnected() ? 0 : link.roundTrip().smoothedNanos();
    }

    /** {@return the last round trip of a short probe on the connection to a member, or {@link Long#MAX_VALUE}} */
    public long lastRoundTripNanos(int member) {
        LinkState link = links.get(processOf.applyAsInt(member));
        return link == null ? Long.MAX_VALUE : link.lastRoundTripNanos();
    }

    /** {@return for how long a probe has waited, while no response to any probe has come from a member} */
    public long unansweredNanos(int member) {
        LinkState link = links.get(processOf.applyAsInt(member));
        return link == null ? 0 : link.unansweredNanos(clock.nowNanos());
    }

    /** {@return for how long no frame has arrived from a member's process} */
    public long unheardNanos(int member) {
        LinkState link = links.get(processOf.applyAsInt(member));
        return link == null ? 0 : link.unheardNanos(clock.nowNanos());
    }

    /** {@return the time within which a member nearly always responds; 0 if unknown} Any thread may call this. */
    public long timeoutNanos(int member) {
        LinkState link = links.get(processOf.applyAsInt(member));
        return link == null || !link.isConnected() ? 0 : link.roundTrip().timeoutNanos();
    }

    /**
     * {@return the longest {@link #timeoutNanos} of the reachable processes} The estimate of a silent process never
     * changes, so it counts only while no process is reachable. Any thread may call this.
     */
    public long timeoutNanosMax() {
        long reachable = -1;
        long connected = 0;
        for (LinkState link : links.values()) {
            long nanos = link.roundTrip().timeoutNanos();
            reachable = link.isReachable() ? Math.max(reachable, nanos) : reachable;
            connected = link.isConnected() ? Math.max(connected, nanos) : connected;
        }
        return reachable < 0 ? connected : reachable;
    }

    /** {@return how long a member may be silent before it counts as failed} Any thread may call this. */
    public long silenceNanosMax(int member) {
        return Parameters.electionTimeout(
                timing.electionTimeout().toNanos(), timing.heartbeat().toNanos(), timeoutNanos(member));
    }

    /** {@return whether a member is connected and not {@linkplain #isSilent silent}} Any thread may call this. */
    public boolean isReachable(int member) {
        LinkState link = links.get(processOf.applyAsInt(member));
        return link != null && link.isReachable();
    }

    /** {@return whether a member is connected, but has not answered a probe lately} Any thread may call this. */
    public boolean isSilent(int member) {
        LinkState link = links.get(processOf.applyAsInt(member));
        return link != null && link.isConnected() && !link.isReachable();
    }

    /** {@return which processes can vote} Any thread may call this. */
    public VoteReports votes() {
        return votes;
    }

    /** Implements {@link VoteReports#mustGiveWay} for this member's group. */
    public boolean mustGiveWay(int group, int self, Register register, IntPredicate mayLead) {
        return register.isSettled() && votes.mustGiveWay(group, self, register.members(), mayLead, processOf);
    }

    /** Implements {@link VoteReports#commitObstacle} for this member's group. Any thread may call this. */
    public String commitObstacle(int group, int self, int leader, VoteReports.Electorate electorate) {
        return votes.commitObstacle(
                group, processOf.applyAsInt(self), processOf.applyAsInt(leader), electorate, processOf);
    }

    /**
     * Returns whether a frame that has had no response should be sent again, because it can no longer be in transit.
     * Until then, each call makes sure that a probe follows the frame. A member whose version does not respond to
     * probes gets an election timeout instead.
     *
     * @param sentNanos when the frame was sent
     * @param bytes the size of the frame's payload
     */
    public boolean isLost(int member, long sentNanos, int bytes) {
        LinkState link = link(member);
        boolean isLost = link.isSettled(sentNanos, bytes, clock.nowNanos());
        if (isLost) {
            link.onLoss();
        }
        return isLost;
    }

    /** Returns whether all frames up to the given time have left the link to a member, and otherwise probes it. */
    public boolean isDrained(int member, long sinceNanos) {
        return link(member).isDrained(sinceNanos, clock.nowNanos());
    }

    /**
     * Returns whether a proposal can no longer be in transit to half of the given peers, and otherwise probes them.
     * Nothing is in transit to a peer that is not connected, so it does not count.
     */
    public boolean hasLeftForQuorum(List<Integer> peers, long sentNanos, int bytes) {
        int inTransit = 0;
        int connected = 0;
        for (int peer : peers) {
            LinkState link = link(peer);
            if (link.isConnected()) {
                connected++;
                inTransit += link.isSettled(sentNanos, bytes, clock.nowNanos())
                                && link.window().isEmpty()
                        ? 0
                        : 1;
            }
        }
        return 2 * inTransit <= connected;
    }

    /** Records a new connection, on which none of the earlier frames will arrive. */
    public void onConnected(int peer, Outbox outbox) {
        link(peer).onConnected(probe -> outbox.send(peer, probe), clock.nowNanos());
    }

    public void onDisconnected(int peer) {
        link(peer).onDisconnected();
    }

    /** Records the transport's report that frames were lost with a connection. */
    public void onFramesLost(int peer) {
        link(peer).onInterrupted(clock.nowNanos());
    }

    /** Records that a frame of any kind has arrived. */
    public void onFrame(int member) {
        LinkState link = links.get(processOf.applyAsInt(member));
        if (link != null) {
            link.onFrame(clock.nowNanos());
        }
    }

    /** Handles the response to a probe of this process. */
    public void onResponse(int peer, Probe response) {
        link(peer).onResponse(response, clock.nowNanos());
    }

    /**
     * Sends the probes that are due, and forgets the peers that have left the cluster. Called periodically by the
     * member that owns the connections.
     *
     * @param spacing gives the number of election timeouts between two periodic probes of a peer
     */
    public void probe(Outbox outbox, Register members, IntUnaryOperator spacing) {
        for (Iterator<Map.Entry<Integer, LinkState>> all = links.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<Integer, LinkState> entry = all.next();
            int peer = entry.getKey();
            LinkState link = entry.getValue();
            if (!link.isConnected() && members.isRemoved(peer)) {
                all.remove();
            }
            int factor = spacing.applyAsInt(peer);
            for (Probe due = link.nextProbe(factor, clock.nowNanos());
                    due != null;
                    due = link.nextProbe(factor, clock.nowNanos())) {
                outbox.send(peer, due);
            }
        }
    }

    /** Reports the processes whose {@linkplain #isReachable reachability} has changed since the last call. */
    public void reportReachability(NodeListener listener) {
        for (Map.Entry<Integer, LinkState> entry : links.entrySet()) {
            if (!entry.getValue().takeReachabilityChange()) {
                continue;
            }
            if (entry.getValue().isReachable()) {
                listener.peerConnected(entry.getKey());
            } else {
                listener.peerDisconnected(entry.getKey());
            }
        }
    }

    long nowNanos() {
        return clock.nowNanos();
    }

    LinkState link(int member) {
        int process = processOf.applyAsInt(member);
        LinkState link = links.get(process);
        if (link == null) {
            link = new LinkState(
                    timing.heartbeat().toNanos(), timing.electionTimeout().toNanos(), clock.nowNanos());
            links.put(process, link);
        }
        return link;
    }
}
