package dev.multipaxos.runtime.host;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.HostedNode;
import dev.multipaxos.wire.Beat.Claim;
import dev.multipaxos.wire.GroupEntry;
import dev.multipaxos.wire.GroupEntry.Placement;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a group's replica needs of time. It gets ticks only while something is open or missing; that its leader
 * lives it learns from the beats of that one's host. Only liveness depends on this: a claim is handed to the replica as
 * the heartbeat that its leader could have sent, and no safety depends on ticks. Owned by the loop.
 */
final class Vigil {

    private final HostParts host;
    private final Peers peers;
    private final HostedNode<?, ?> node;
    private final Replica replica;
    private GroupEntry entry;
    private long metEpoch = -1;
    private boolean isOrphaned = true; // there is no leader to wait for
    private @Nullable Claim claimed;

    Vigil(HostParts host, Peers peers, HostedNode<?, ?> node, GroupEntry entry) {
        this.host = host;
        this.peers = peers;
        this.node = node;
        this.replica = node.replica();
        this.entry = entry;
        node.trust(host.catalogNode());
    }

    /** The catalog says something new of the group. */
    void follow(GroupEntry now) {
        withdraw();
        entry.placements().forEach(placement -> node.forget(placement.member()));
        entry = now;
        metEpoch = -1;
        claim(true);
    }

    /** Tells the node which members can be reached, if that may have changed. Before each turn. */
    void meet() {
        if (metEpoch == peers.epoch()) {
            return;
        }
        metEpoch = peers.epoch();
        for (Placement other : entry.placements()) {
            if (other.host() != host.self() && peers.get(other.host()).said().life() != 0) {
                node.meet(other.member(), host.catalogNode(), other.host(), isInTouch(other.member()));
            }
        }
        if (replica.leader() != 0 && !isInTouch(replica.leader())) {
            node.handle(new Input.LeaderLost(false));
            isOrphaned = true;
        }
    }

    private boolean isInTouch(int member) {
        int on = Placement.hostOf(member);
        return on == host.self() ? member == replica.self() : peers.get(on).isInTouch();
    }

    // ---- while this host leads

    /**
     * Tells the other hosts if this one has begun or ceased to lead.
     *
     * @param rests whether they must also know how far the log is, since no heartbeat will say it
     */
    void claim(boolean rests) {
        if (!replica.isLeader()) {
            withdraw();
        } else if (claimed == null
                || !claimed.ballot().equals(replica.ballot())
                || (rests && claimed.chosenUpTo() < replica.chosenUpTo())) {
            claimed = new Claim(entry.id(), replica.ballot(), replica.chosenUpTo());
            tellAll(claimed);
        }
    }

    void withdraw() {
        if (claimed != null) {
            claimed = null;
            tellAll(new Claim(entry.id(), Ballot.ZERO, 0));
        }
    }

    private void tellAll(Claim claim) {
        for (Placement other : entry.placements()) {
            if (other.host() != host.self()) {
                peers.get(other.host()).told().make(claim);
            }
        }
    }

    // ---- visits

    /** {@return whether the replica knows all that a claim says} */
    boolean agreesWith(Claim claim) {
        return !claim.isWithdrawn()
                && replica.leader() == claim.ballot().node()
                && !claim.ballot().isBelow(replica.promised())
                && claim.chosenUpTo() <= replica.chosenUpTo();
    }

    /** {@return whether ticks would change nothing until a message comes, a claim, or a host} */
    boolean mayRest() {
        Claim heard = highestClaim(true);
        if (replica.isLeader()) {
            boolean isDeposed = heard != null && replica.ballot().isBelow(heard.ballot());
            return replica.isAtRest() && !isDeposed && hasQuorum(0);
        }
        return heard == null ? !canElect() : replica.isAtRest() && agreesWith(heard);
    }

    /** Tells the replica what the hosts know of its leader. {@return whether ticks are to follow} */
    boolean advise() {
        Claim heard = highestClaim(true);
        if (heard != null) {
            int leader = heard.ballot().node();
            long storage = peers.get(Placement.hostOf(leader)).said().storageId();
            node.handle(new Input.Received(
                    leader, storage, new Message.Heartbeat(heard.ballot(), heard.chosenUpTo(), 0, 0, 0, 0)));
        }
        isOrphaned &= replica.leader() == 0;
        if (isOrphaned && isFirstHeir() && canElect()) {
            isOrphaned = false;
            node.handle(new Input.LeaderLost(true));
            return false;
        }
        return true;
    }

    /** {@return the highest claim of the other members' hosts: of those that are in touch, or of those that are not} */
    private @Nullable Claim highestClaim(boolean inTouch) {
        Claim highest = null;
        for (Placement other : entry.placements()) {
            Claim claim =
                    other.host() == host.self() ? null : peers.get(other.host()).claim(entry.id());
            if (claim != null
                    && claim.ballot().node() == other.member()
                    && isInTouch(other.member()) == inTouch
                    && (highest == null || highest.ballot().isBelow(claim.ballot()))) {
                highest = claim;
            }
        }
        return highest;
    }

    /**
     * Whether a campaign could succeed. Hosts that are in touch with a leader would refuse it, so one bad link wakes no
     * group. While members change it is not known here who decides.
     */
    private boolean canElect() {
        Register register = replica.register();
        if (entry.isMoving()
                || !register.isSettled()
                || !register.isMember(entry.newest().member())) {
            return true;
        }
        Claim unheard = highestClaim(false);
        boolean mayLead = unheard != null && !unheard.ballot().isBelow(replica.promised());
        return hasQuorum(
                unheard != null && mayLead ? Placement.hostOf(unheard.ballot().node()) : 0);
    }

    /**
     * {@return whether the members that are in touch are a quorum, without those that are in touch with a certain host}
     */
    private boolean hasQuorum(int without) {
        Configuration members = replica.register().members();
        long votes = 0;
        for (int i = 0; i < members.size(); i++) {
            int member = members.member(i);
            if (member == replica.self()
                    || (isInTouch(member)
                            && !peers.get(Placement.hostOf(member))
                                    .said()
                                    .inTouch()
                                    .contains(without))) {
                votes |= members.bit(member);
            }
        }
        return members.isPhase1Quorum(votes);
    }

    /** Of the members that live one campaigns at once: another one in each group, so that the leaders spread. */
    private boolean isFirstHeir() {
        int first = 0;
        long highest = Long.MIN_VALUE;
        for (Placement one : entry.placements()) {
            Peer peer = one.host() == host.self() ? null : peers.get(one.host());
            if (peer != null && peer.isInTouch() && peer.lacksClaims()) {
                return false;
            }
            boolean can = isInTouch(one.member())
                    && replica.register().isMember(one.member())
                    && (peer == null ? peers.isAble() : peer.said().able());
            long rank = one.host() == entry.preferred()
                    ? Long.MAX_VALUE
                    : new SplittableRandom((long) entry.id() << 32 | one.host()).nextLong();
            if (can && rank >= highest) {
                first = one.member();
                highest = rank;
            }
        }
        return first == replica.self();
    }
}
