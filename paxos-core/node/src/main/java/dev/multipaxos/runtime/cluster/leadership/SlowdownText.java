package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.Slowdown;
import dev.multipaxos.Slowdown.Cause;
import dev.multipaxos.runtime.cluster.leadership.FitnessRules.Candidate;

/** Describes slowdowns, for the log and for health. A member of a host's group is named by its host's id. */
final class SlowdownText {
    private static final long MILLI_NANOS = 1_000_000;

    private SlowdownText() {}

    static Slowdown hang(FitnessReports reports, Cause cause, Candidate one) {
        int member = reports.processOf(one.member());
        String stall = time(one.apply().stallNanos());
        String detail;
        if (cause == Cause.DISK_HANGS) {
            detail = "a disk write of member " + member + " has been in progress for "
                    + time(one.machine().diskStallNanos());
        } else if (one.apply().isCapturing()) {
            detail = "the state machine of member " + member + " has kept commands waiting for " + stall
                    + " to capture a snapshot. Make snapshot() return quickly, and leave slow work to the Snapshot"
                    + " that it returns (docs/guide/snapshots.md)";
        } else {
            detail = "the state machine of member " + member + " has been stuck for " + stall + " at slot "
                    + (one.apply().executedUpTo() + 1) + ", which another member has applied";
        }
        return new Slowdown(member, cause, detail);
    }

    static String backlog(FitnessReports reports, Candidate leader, long inheritedUpTo) {
        return "member " + reports.processOf(leader.member()) + " was elected at slot " + inheritedUpTo
                + ", and has applied only slot " + leader.apply().executedUpTo();
    }

    static Slowdown worse(FitnessReports reports, Cause cause, Candidate one, Candidate better) {
        int member = reports.processOf(one.member());
        String other = ", but that of member " + reports.processOf(better.member()) + " only ";
        String detail = switch (cause) {
            case APPLY_SLOW ->
                "the state machine of member " + member + " takes "
                        + time(one.apply().commandNanos()) + " per command" + other
                        + time(better.apply().commandNanos());
            case DISK_SLOW ->
                "the disk of member " + member + " delays a write by about "
                        + time(one.machine().diskDelayNanos()) + other
                        + time(better.machine().diskDelayNanos());
            case LINK_SLOW ->
                "the links from member " + member + " to a quorum have recently stalled, unlike those of member "
                        + reports.processOf(better.member()) + ", which suggests packet loss";
            default ->
                "the round trip of the leader, member " + member + ", to a quorum takes " + time(one.quorumNanos())
                        + other + time(better.quorumNanos());
        };
        return new Slowdown(member, cause, detail);
    }

    static String time(long nanos) {
        if (nanos < 2 * MILLI_NANOS) {
            return nanos / 1_000 + " µs";
        }
        return nanos < 10_000 * MILLI_NANOS ? nanos / MILLI_NANOS + " ms" : nanos / (1_000 * MILLI_NANOS) + " s";
    }
}
