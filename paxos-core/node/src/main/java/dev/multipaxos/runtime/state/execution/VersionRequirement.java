package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * The cluster version that a proposed command needs, if this node has not seen that version yet. The command cannot be
 * refused at once, because a node of a new cluster or group, and a node that has just joined, start at version 0. The
 * event loop decides after the node's session has been opened through the log. Immutable.
 *
 * @param version the lowest version of the application that can decode the command
 * @param refusal the reason to report if the cluster version is lower
 */
public record VersionRequirement(ClusterFeatureLevels levels, int version, String refusal) {

    /**
     * Checks a command on the thread that proposes it.
     *
     * @return the requirement; null if every member can decode the command
     * @throws PaxosException.NotExecuted if not even this node can decode the command
     */
    public static @Nullable VersionRequirement of(
            Codec<?> codec, int node, Bytes payload, ClusterFeatureLevels levels) {
        int refused = levels.now().version();
        String refusal = DecodeCheck.problem(codec, node, payload, refused);
        if (refusal == null) {
            return null;
        }
        int accepted = levels.ownVersion();
        if (accepted <= refused || DecodeCheck.problem(codec, node, payload, accepted) != null) {
            throw new PaxosException.NotExecuted("the command was refused: " + refusal);
        }
        while (accepted - refused > 1) {
            int middle = (refused + accepted) >>> 1;
            String problem = DecodeCheck.problem(codec, node, payload, middle);
            if (problem == null) {
                accepted = middle;
            } else {
                refused = middle;
                refusal = problem;
            }
        }
        return new VersionRequirement(levels, accepted, refusal);
    }

    public boolean isMet() {
        return levels.now().version() >= version;
    }
}
