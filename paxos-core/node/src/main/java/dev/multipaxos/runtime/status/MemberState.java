package dev.multipaxos.runtime.status;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeHealth.Reason;

/** The state of a node or a host in a {@link Verdict}. The string form is the word that operators see. */
public enum MemberState {
    /** The member counts towards a quorum. */
    READY("ready"),
    /** The member is ready, but a quorum that needed it would have to wait. */
    LAGGING("lagging"),
    /** The member is ready, but a majority has another state. */
    OUTVOTED("outvoted"),
    /** The member runs, but has no connection to the leader. */
    CUT_OFF("cut off"),
    /** The member runs, but cannot serve requests. */
    NOT_READY("not ready"),
    /** The node has not bootstrapped or joined its cluster yet. */
    WAITING("waiting"),
    /** The member reports that it has stopped. */
    STOPPED("stopped"),
    /** The member has sent no status, and no member that has sent one is connected to it. */
    DOWN("down"),
    /** The member has sent no status, but another member is connected to it. */
    UNKNOWN("unknown");

    private final String word;

    MemberState(String word) {
        this.word = word;
    }

    /** {@return the state of a node or a host according to its own health alone} */
    public static MemberState of(NodeHealth health) {
        if (!health.isLive()) {
            return STOPPED;
        } else if (health.has(Reason.JOINING) || health.has(Reason.AWAITS_FOUNDERS)) {
            return WAITING;
        }
        return health.isReady() ? READY : NOT_READY;
    }

    @Override
    public String toString() {
        return word;
    }
}
