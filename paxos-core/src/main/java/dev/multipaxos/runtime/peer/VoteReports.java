package dev.multipaxos.runtime.peer;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Register;
import dev.multipaxos.wire.peer.ControlMessage.Probe.Votes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the responses to probes whether a leader can commit ({@code docs/decisions/0110}). Leading does not
 * prove that, because a member that cannot vote still acknowledges heartbeats. Only health depends on this class. All
 * ids are those of processes. Owned by the event loop, except for {@link #commitObstacle}.
 */
public final class VoteReports {
    /** A host reports at most this many stalled groups, so that its responses stay short. */
    private static final int STALLED_GROUPS_MAX = 256;

    /**
     * The members of which a leader needs a quorum.
     *
     * @param isNew whether a change has just introduced them, so that the leader may still need their promises too
     * @param exists false for a member whose replica is deleted, although its process runs
     */
    public record Electorate(Configuration members, boolean isNew, IntPredicate exists) {}

    private final Map<Integer, LinkState> links;
    private final Set<Integer> stalledGroups = new TreeSet<>();

    VoteReports(Map<Integer, LinkState> links) {
        this.links = links;
    }

    /** Records whether a hung, stopped, damaged or lagging replica keeps this host from voting in a group. */
    public void setStalled(int group, boolean isStalled) {
        if (isStalled) {
            stalledGroups.add(group);
        } else {
            stalledGroups.remove(group);
        }
    }

    /**
     * {@return this process's report} It lists the voters only if a leader may lack some, because an outdated list
     * would keep the followers of a new leader from being ready.
     */
    public Votes report(int self, boolean cannotVote, Register register) {
        if (cannotVote) {
            return Votes.NONE;
        }
        Quorums quorums = register.members().quorums();
        boolean listsVoters =
                register.isSettled() ? quorums.phase1() < quorums.phase2() : quorums.phase1() != quorums.phase2();
        for (LinkState link : links.values()) {
            Votes votes = link.votes();
            listsVoters |= link.isReachable()
                    && (votes.cannotVote() || !votes.stalledGroups().isEmpty());
        }
        List<Integer> voters = new ArrayList<>();
        if (listsVoters) {
            voters.add(self);
            links.forEach((peer, link) -> {
                if (link.isReachable() && !link.votes().cannotVote()) {
                    voters.add(peer);
                }
            });
        }
        return voters.isEmpty() && stalledGroups.isEmpty()
                ? Votes.ALL
                : new Votes(
                        false,
                        voters,
                        stalledGroups.stream().limit(STALLED_GROUPS_MAX).toList());
    }

    /**
     * {@return why this process cannot get a command chosen through a leader, which may be itself; empty if it can} The
     * faults of this process are left to its health. Any thread may call this.
     */
    String commitObstacle(int group, int self, int leader, Electorate electorate, IntUnaryOperator processOf) {
        Votes ofLeader = reportOf(leader, self);
        if (ofLeader == null) {
            return "the leader, member " + leader + ", does not respond to this member's messages";
        } else if (!ofLeader.canVoteIn(group)) {
            return "the leader, member " + leader + ", is catching up, or is held up by its disk or its state machine";
        } else if (leader != self && ofLeader.voters().isEmpty()) {
            return "";
        }
        Configuration members = electorate.members();
        long voters = 0;
        List<Integer> others = new ArrayList<>();
        for (int i = 0; i < members.size(); i++) {
            int process = processOf.applyAsInt(members.member(i));
            Votes votes = reportOf(process, self);
            if (votes != null
                    && electorate.exists().test(members.member(i))
                    && votes.canVoteIn(group)
                    && (leader == self || ofLeader.voters().contains(process))) {
                voters |= members.bit(members.member(i));
            } else {
                others.add(process);
            }
        }
        return members.isPhase2Quorum(voters) && (!electorate.isNew() || members.isPhase1Quorum(voters))
                ? ""
                : "the leader, member " + leader + ", lacks a quorum, because members " + others
                        + " are unreachable or cannot store further commands";
    }

    /** {@return the last report of a process; null if it is unreachable} */
    private @Nullable Votes reportOf(int process, int self) {
        LinkState link = links.get(process);
        return process == self ? Votes.ALL : link != null && link.isReachable() ? link.votes() : null;
    }
}
