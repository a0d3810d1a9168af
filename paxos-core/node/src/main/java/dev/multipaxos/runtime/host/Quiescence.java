package dev.multipaxos.runtime.host;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.group.GroupAssembly;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.runtime.state.execution.ClusterFeatureLevels;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.catalog.HostHeartbeat.Claim;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a group's replica needs timer ticks, and when it may be quiescent. The replica receives ticks only while
 * work is pending or data is missing. While a group is quiescent, its leader sends no heartbeats. Instead, the
 * heartbeats between the hosts show that the leader is alive. These host heartbeats carry a claim, which announces that
 * the sending host leads the group.
 *
 * <p>This class affects only liveness, for two reasons. First, a claim reaches the replica as an ordinary heartbeat
 * that the leader could have sent itself. Second, safety never depends on ticks. Owned by the loop.
 */
final class Quiescence {

    private final GroupRuntime<?, ?> catalogNode;
    private final Catalog catalog;
    private final int self;
    private final Peers peers;
    private final GroupAssembly node;
    private final Replica replica;
    private GroupEntry entry;
    private long metEpoch = -1;
    private long metPeersEpoch; // the part of metEpoch that counts the changes of the peers
    private boolean isOrphaned = true; // Whether there is no leader to wait for.
    private @Nullable Claim claimed;

    Quiescence(GroupRuntime<?, ?> catalogNode, Catalog catalog, Peers peers, GroupAssembly node, GroupEntry entry) {
        this.catalogNode = catalogNode;
        this.catalog = catalog;
        this.self = catalogNode.identity().node();
        this.peers = peers;
        this.node = node;
        this.replica = node.driver().replica();
        this.entry = entry;
        // A group may be created while a member is offline and cannot report the feature levels that it supports.
        // Assume that such a member supports the levels on which all hosts have agreed in the catalog.
        ClusterFeatureLevels agreed = catalogNode.levels();
        node.featureLevelUpgrade().trust(agreed);
    }

    /** Handles a change to the group's catalog entry. */
    void follow(GroupEntry now) {
        withdraw();
        entry.placements().forEach(placement -> node.network().gate().reachable(placement.member(), false));
        entry = now;
        metEpoch = -1;
        claim(true);
    }

    /**
     * Updates the node's view of which members are reachable, if reachability may have changed. Called whenever the
     * node is about to process its input.
     */
    void meet() {
        long epoch = peers.epoch() + catalog.roleChanges();
        if (metEpoch == epoch) {
            return;
        }
        metEpoch = epoch;
        node.deadlines().onActivity(0);
        for (Placement other : entry.placements()) {
            learnRole(other);
            if (other.host() != self && peers.get(other.host()).lastStatus().bootCount() != 0) {
                // The members of a group perform no handshake with each other. They rely on the handshake between the
                // catalog members of their hosts.
                node.network()
                        .handshake()
                        .borrow(other.member(), catalogNode.network().handshake(), other.host());
                if (isReachable(other.member()) && !node.network().isConnected(other.member())) {
                    node.divergenceDetector().onConnected(other.member());
                    node.leadership().onConnected(other.member());
                } else if (peers.get(other.host()).hasLostFramesSince(metPeersEpoch)) {
                    node.leadership().onConnected(other.member());
                }
                node.network().gate().reachable(other.member(), isReachable(other.member()));
            }
        }
        metPeersEpoch = peers.epoch();
        if (replica.leader() != 0 && !isReachable(replica.leader())) {
            node.driver().handle(new Input.LeaderLost(false));
        }
        isOrphaned |= replica.leader() == 0; // This includes a leader that has stepped down for lack of a quorum.
    }

    /**
     * Tells the node which members are witnesses, so that it neither transfers leadership to them nor awaits their
     * digests. The role is passed in a {@link Contact}, which replaces an earlier contact only if it has a higher boot
     * count. A witness can become a full host (one that runs state machines), but not the reverse. A witness is
     * therefore given boot count 1, and a full host boot count 2.
     */
    private void learnRole(Placement other) {
        boolean isWitness = catalog.isWitness(other.host());
        if (isWitness != node.network().isWitness(other.member())) {
            String address = Long.toHexString(catalogNode.identity().cluster());
            Contact.Kind kind = isWitness ? Contact.Kind.WITNESS : Contact.Kind.STATE;
            node.network().addresses().learn(new Contact(other.member(), address, isWitness ? 1 : 2, 0, kind, ""));
        }
    }

    /** If a replaced member counted, this replica could believe that it reaches a quorum, and distrust new members. */
    private boolean isReachable(int member) {
        int on = Placement.hostOf(member);
        return on == self ? member == replica.self() : peers.get(on).isReachable() && !entry.isReplaced(member);
    }

    // ---- while this host leads

    /**
     * Notifies the other hosts if this host has gained or lost leadership.
     *
     * @param rests true if the group is becoming quiescent; the last chosen slot is then announced too, because the
     *     group will send no heartbeat that reports it
     */
    void claim(boolean rests) {
        if (!replica.isLeader()) {
            withdraw();
        } else if (claimed == null
                || !claimed.ballot().equals(replica.ballot())
                || (rests && claimed.chosenUpTo() < replica.chosenUpTo())) {
            claimed = new Claim(entry.id(), replica.ballot(), replica.chosenUpTo());
            sendToAll(claimed);
        }
    }

    void withdraw() {
        if (claimed != null) {
            claimed = null;
            sendToAll(new Claim(entry.id(), Ballot.ZERO, 0));
        }
    }

    private void sendToAll(Claim claim) {
        for (Placement other : entry.placements()) {
            if (other.host() != self) {
                peers.get(other.host()).outgoingClaims().make(claim);
            }
        }
    }

    // ---- visits

    /** {@return whether the replica already has all the information in a claim} */
    boolean agreesWith(Claim claim) {
        return !claim.isWithdrawn()
                && replica.leader() == claim.ballot().node()
                && !claim.ballot().isBelow(replica.promised())
                && claim.chosenUpTo() <= replica.chosenUpTo();
    }

    /**
     * {@return whether the replica can go without ticks} It can if ticks would have no effect before the next message,
     * the next claim, or the next change in a host's state.
     */
    boolean mayRest() {
        Claim heard = highestClaim(true);
        if (replica.isLeader()) {
            boolean isDeposed = heard != null && replica.ballot().isBelow(heard.ballot());
            return replica.isAtRest() && !isDeposed && hasQuorum(0);
        }
        // Without ticks, the replica would never forget a leader that has stepped down, or a candidate that cannot win.
        return heard == null
                ? replica.leader() == 0 && !replica.supportsCandidate() && !canElect()
                : replica.isAtRest() && agreesWith(heard);
    }

    /**
     * Informs the replica about its leader, based on the claims of the other hosts. Returns whether the replica should
     * then receive ticks.
     */
    boolean advise() {
        Claim heard = highestClaim(true);
        if (heard != null) {
            int leader = heard.ballot().node();
            long storage = peers.get(Placement.hostOf(leader)).lastStatus().storageId();
            node.driver()
                    .handle(new Input.Received(
                            leader, storage, new Message.Heartbeat(heard.ballot(), heard.chosenUpTo(), 0, 0, 0, 0)));
        } else if (replica.leader() != 0 && !isReachable(replica.leader()) && highestClaim(false) == null) {
            // A leader that receives nothing still sends heartbeats, until it steps down and withdraws its claim.
            node.driver().handle(new Input.LeaderLost(false));
            isOrphaned = true;
        }
        isOrphaned &= replica.leader() == 0;
        if (isOrphaned && isFirstCandidate() && canElect()) {
            isOrphaned = false;
            node.driver().handle(new Input.LeaderLost(true));
            return false;
        }
        return true;
    }

    /**
     * {@return the claim with the highest ballot from the other members' hosts} If {@code reachable} is true, only
     * reachable hosts are considered; otherwise only unreachable hosts are considered.
     */
    private @Nullable Claim highestClaim(boolean reachable) {
        Claim highest = null;
        for (Placement other : entry.placements()) {
            Claim claim = other.host() == self ? null : peers.get(other.host()).claim(entry.id());
            if (claim != null
                    && claim.ballot().node() == other.member()
                    && isReachable(other.member()) == reachable
                    && (highest == null || highest.ballot().isBelow(claim.ballot()))) {
                highest = claim;
            }
        }
        return highest;
    }

    /**
     * Checks whether an election could succeed. Hosts that can still reach the leader would reject the election, so
     * their votes are not counted. As a result, one broken network link does not wake any group. During a membership
     * change this class does not know the voters, so an election is assumed to be possible.
     */
    private boolean canElect() {
        Register register = replica.register();
        if (entry.isMoving() || !register.isSettled() || !hasPlacedMembers(register.members())) {
            return true;
        }
        Claim unheard = highestClaim(false);
        boolean mayLead = unheard != null && !unheard.ballot().isBelow(replica.promised());
        return hasQuorum(
                unheard != null && mayLead ? Placement.hostOf(unheard.ballot().node()) : 0);
    }

    private boolean hasPlacedMembers(Configuration members) {
        return members.size() == entry.placements().size()
                && entry.placements().stream().allMatch(one -> members.contains(one.member()));
    }

    /**
     * {@return whether the reachable members form a quorum} If {@code without} is not 0, it is a host that might still
     * lead the group. Other members that can reach that host are not counted, because they would reject an election.
     */
    private boolean hasQuorum(int without) {
        Configuration members = replica.register().members();
        long votes = 0;
        for (int i = 0; i < members.size(); i++) {
            int member = members.member(i);
            if (member == replica.self()
                    || (isReachable(member)
                            && !peers.get(Placement.hostOf(member))
                                    .lastStatus()
                                    .reachable()
                                    .contains(without))) {
                votes |= members.bit(member);
            }
        }
        return members.isPhase1Quorum(votes);
    }

    /**
     * Returns whether this member is the one live member that should start an election immediately. The selected member
     * varies by group, so that the leaders are spread across the hosts.
     */
    private boolean isFirstCandidate() {
        List<Integer> candidates = new ArrayList<>();
        for (Placement one : entry.placements()) {
            Peer peer = one.host() == self ? null : peers.get(one.host());
            if (peer != null && peer.isReachable() && peer.lacksClaims()) {
                return false;
            }
            if (isReachable(one.member())
                    && replica.register().isMember(one.member())
                    && !catalog.isWitness(one.host())
                    && (peer == null ? peers.canLead() : peer.lastStatus().canLead())) {
                candidates.add(one.member());
            }
        }
        int first = 0;
        long highest = Long.MIN_VALUE;
        for (int member : node.fitnessReports().fittestMachines(candidates)) {
            int host = Placement.hostOf(member);
            long rank = host == entry.preferred()
                    ? Long.MAX_VALUE
                    : new SplittableRandom((long) entry.id() << 32 | host).nextLong();
            if (rank >= highest) {
                first = member;
                highest = rank;
            }
        }
        return first == replica.self();
    }
}
