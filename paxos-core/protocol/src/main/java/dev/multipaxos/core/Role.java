package dev.multipaxos.core;

/** The current role of a replica. In every role it is also an acceptor and a learner. */
public enum Role {
    /** Follows a leader, or waits for one. */
    FOLLOWER,
    /** Campaigns for leadership: first the pre-vote, then phase 1. */
    CANDIDATE,
    /** Holds the promises of a phase-1 quorum for its ballot. */
    LEADER
}
