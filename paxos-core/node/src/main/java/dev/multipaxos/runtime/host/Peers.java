package dev.multipaxos.runtime.host;

import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.peer.Handshake;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.catalog.HostEntry;
import dev.multipaxos.wire.catalog.HostHeartbeat;
import dev.multipaxos.wire.catalog.HostHeartbeat.Claim;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Exchanges heartbeats with the other hosts. In each interval, this host sends one heartbeat to each other host, so
 * idle groups need not send their own heartbeats. This class affects only liveness, never safety. Owned by the loop,
 * except for {@link #reachable}.
 */
final class Peers {

    private static final OneLineLog LOG = OneLineLog.of(Peers.class);

    /**
     * The maximum factor by which the timeout for a peer's heartbeats grows on a busy machine. A standalone node uses
     * the same factor.
     */
    private static final int GROWTH_MAX = 8;

    /** After the timeout has grown, it shrinks again by one tick whenever this many ticks have passed. */
    private static final int REMEMBERED = 32;

    private static final int HEARTBEATS_AT_ONCE_MAX = 32;

    private final HostAssembly host;
    private final JournalQueue catalogJournal;
    private final NodeIdentity self;
    private final int electionTicks;
    private final Map<Integer, Peer> all = new TreeMap<>();
    private final BitSet hasTraffic = new BitSet(); // The hosts from which a frame has arrived since the last tick.
    private volatile List<Integer> reachable = List.of();
    private long number;
    private long epoch;
    // Extends the timeout. It rises whenever a peer that has timed out turns out to have been merely slow.
    private int timeoutGrowth;
    private boolean couldLead = true;

    Peers(HostAssembly host, JournalQueue catalogJournal) {
        this.host = host;
        this.catalogJournal = catalogJournal;
        this.self = host.catalogNode().identity();
        this.electionTicks = host.timing().electionTicks();
    }

    Peer get(int id) {
        return all.computeIfAbsent(id, Peer::new);
    }

    /** {@return the hosts that are reachable in both directions, in ascending order} Any thread may call this. */
    List<Integer> reachable() {
        return reachable;
    }

    /**
     * {@return a counter of the changes that can affect whether groups stay quiescent} A quiescent group is idle: it
     * gets no ticks and sends no messages.
     */
    long epoch() {
        return epoch;
    }

    /**
     * {@return the median round-trip time to the other hosts, measured in heartbeat intervals; the result is at least
     * 1}
     */
    int lagHeartbeats() {
        long[] lags = reachable.stream()
                .mapToLong(id -> number - get(id).echoed() - 1)
                .sorted()
                .toArray();
        return lags.length == 0 ? 1 : (int) Math.max(1, Math.min(GROWTH_MAX, lags[(lags.length - 1) >> 1]));
    }

    void onConnected(int id, boolean isConnected) {
        get(id).connected(isConnected);
        updateReachable(get(id));
    }

    /** Makes the groups resend the pending commands and reads that went to a host. */
    void onFramesLost(int id) {
        get(id).onFramesLost(++epoch);
    }

    void onHeartbeat(int from, HostHeartbeat hostHeartbeat, Consumer<Claim> changed) {
        HostHeartbeat.Sender sender = hostHeartbeat.sender();
        Envelope envelope = new Envelope(
                self.cluster(),
                self.group(),
                from,
                self.node(),
                sender.storageId(),
                sender.bootCount(),
                sender.position());
        if (!admits(envelope)) {
            return;
        }
        Peer peer = get(from);
        HostHeartbeat.Sender before = peer.lastStatus();
        if (peer.isSilent() && sender.bootCount() == before.bootCount()) {
            timeoutGrowth =
                    Math.min(timeoutGrowth + REMEMBERED * electionTicks, (GROWTH_MAX - 1) * REMEMBERED * electionTicks);
        }
        long silenceNanos = host.catalogNode().network().links().silenceNanosMax(from);
        int timeoutTicks = Math.max(
                electionTicks, (int) (silenceNanos / host.timing().tick().toNanos()));
        peer.onHeartbeat(hostHeartbeat, self.bootCount(), timeoutTicks + timeoutGrowth / REMEMBERED, changed);
        HostHeartbeat.Sender now = peer.lastStatus();
        if (now.bootCount() != before.bootCount()
                || now.canLead() != before.canLead()
                || !now.reachable().equals(before.reachable())) {
            epoch++;
        }
        updateReachable(peer);
    }

    /** Records that a frame of a group has arrived, which shows that its host is alive. */
    void onTraffic(int from) {
        if (from <= HostEntry.ID_MAX) {
            hasTraffic.set(from);
        }
    }

    void pass(int ticks) {
        timeoutGrowth = Math.max(0, timeoutGrowth - ticks);
        for (Peer peer : all.values()) {
            if (hasTraffic.get(peer.id())) {
                peer.onTraffic();
                host.catalogNode().network().links().onFrame(peer.id());
            }
            peer.pass(ticks);
            updateReachable(peer);
        }
        hasTraffic.clear();
    }

    /** {@return whether a peer will time out after this many ticks, unless it is heard from} */
    boolean mayTimeOutWithin(int ticks) {
        for (Peer peer : all.values()) {
            if (peer.timesOutWithin(ticks)) {
                return true;
            }
        }
        return false;
    }

    private void updateReachable(Peer peer) {
        if (peer.isReachable() != reachable.contains(peer.id())) {
            reachable = all.values().stream()
                    .filter(Peer::isReachable)
                    .map(Peer::id)
                    .toList();
            epoch++;
            LOG.info(
                    "host {} {} host {}",
                    self.node(),
                    peer.isReachable() ? "can reach" : "can no longer reach",
                    peer.id());
        }
    }

    /** Sends a heartbeat to every connected host. The heartbeat carries any new claims. */
    void sendHeartbeats(long load, boolean canLead) {
        if (canLead != couldLead) {
            couldLead = canLead;
            epoch++;
        }
        Register members = host.catalogNode().replica().register();
        all.values().removeIf(peer -> members.isRemoved(peer.id()) && !peer.isConnected());
        HostHeartbeat.Sender sender = new HostHeartbeat.Sender(
                self.storageId(), self.bootCount(), host.journal().position(), ++number, reachable, load, canLead);
        for (Peer peer : all.values()) {
            for (int i = 0;
                    peer.isConnected()
                            && i < HEARTBEATS_AT_ONCE_MAX
                            && (i == 0 || peer.outgoingClaims().hasUnsent());
                    i++) {
                host.transport()
                        .send(
                                peer.id(),
                                HostHeartbeat.HEAD,
                                new HostHeartbeat(
                                                sender,
                                                peer.heard(),
                                                peer.outgoingClaims().next())
                                        .body());
            }
        }
    }

    /** {@return whether this host's last heartbeat reported that it can lead} */
    boolean canLead() {
        return couldLead;
    }

    /**
     * {@return whether this host's node of the catalog accepts a frame from another host} That node also records how
     * far that host's journal has advanced.
     */
    private boolean admits(Envelope envelope) {
        Handshake handshake = host.catalogNode().network().handshake();
        if (handshake.problem(envelope.from(), envelope) != null) {
            return false;
        }
        PeerStorageRecord record = handshake.recordToPersist(envelope.from());
        if (record != null) {
            catalogJournal.note(record, host.catalogNode().replica().promised());
        }
        return true;
    }
}
