package dev.multipaxos.runtime.replication.peer;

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
 * prove that, because a member that cannot vote still acknowledges heartbeats. Safety does not depend on this class.
 * All ids are those of processes. Owned by the event loop, except for {@link #commitObstacle}.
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
    private Votes lastReport = Votes.ALL;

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
        lastReport = cannotVote ? Votes.NONE : reportOfVoter(self, register);
        return lastReport;
    }

    private Votes reportOfVoter(int self, Register register) {
        Quorums quorums = register.members().quorums();
        boolean listsVoters =
                register.isSettled() ? quorums.phase1() < quorums.phase2() : quorums.phase1() != quorums.phase2();
        for (LinkState link : links.values()) {
            Votes votes = link.votes();
            listsVoters |= link.isReachable()
                    && (votes.cannotVote() || !votes.stalledGroups().isEmpty() || lacksQuorum(votes, register));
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

    /** A peer that lacks a quorum needs to know whether this process has one. */
    private static boolean lacksQuorum(Votes votes, Register register) {
        Configuration members = register.members();
        return !votes.voters().isEmpty()
                && !members.isPhase2Quorum(
                        bitsOf(members, member -> votes.voters().contains(member)));
    }

    /**
     * {@return whether this member lacks the votes of a quorum, while another member could get them} It must then not
     * lead, because the members that cannot vote would keep it in office. A witness speaks for the members it reaches.
     *
     * @param mayLead false for a witness
     */
    boolean mustGiveWay(int group, int self, Configuration members, IntPredicate mayLead, IntUnaryOperator processOf) {
        if (lastReport.voters().isEmpty() && lastReport.canVoteIn(group)) {
            return false;
        }
        long voters = 0;
        long unable = 0; // A peer's list may be older than what this member knows of the members that it reaches.
        for (int i = 0; i < members.size(); i++) { // This runs in every turn, so it allocates nothing.
            int member = members.member(i);
            Votes votes = member == self ? lastReport : reportOf(processOf.applyAsInt(member));
            if (votes != null && votes.canVoteIn(group)) {
                voters |= members.bit(member);
            } else if (votes != null) {
                unable |= members.bit(member);
            }
        }
        if (members.isPhase2Quorum(voters)) {
            return false;
        }
        long rivals = bitsOf(members, mayLead) & ~members.bit(self);
        for (int peer : members.nodes()) {
            Votes votes = peer == self ? null : reportOf(processOf.applyAsInt(peer));
            if (votes != null && votes.canVoteIn(group)) {
                long theirs =
                        bitsOf(members, member -> votes.voters().contains(processOf.applyAsInt(member))) & ~unable;
                if ((theirs & rivals) != 0 && members.isPhase1Quorum(theirs) && members.isPhase2Quorum(theirs)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static long bitsOf(Configuration members, IntPredicate isIncluded) {
        long bits = 0;
        for (int i = 0; i < members.size(); i++) {
            bits |= isIncluded.test(members.member(i)) ? members.bit(members.member(i)) : 0;
        }
        return bits;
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
        return process == self ? Votes.ALL : reportOf(process);
    }

    private @Nullable Votes reportOf(int peer) {
        LinkState link = links.get(peer);
        return link != null && link.isReachable() ? link.votes() : null;
    }
}
