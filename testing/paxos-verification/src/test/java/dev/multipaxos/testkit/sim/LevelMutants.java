package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/**
 * Bugs in how the members agree on the feature levels that all of them support. A feature level is a number that
 * identifies the features of a version.
 */
final class LevelMutants {

    private LevelMutants() {}

    static List<Mutant> all() {
        return List.of(
                runtime(
                                "replication/peer/FeatureLevelUpgrade",
                                "RAISED_WITHOUT_ASKING",
                                "a leader assumes that all members support its own feature levels",
                                "common = common.common(theirs);",
                                "")
                        .foundBy(
                                "runtime.replication.peer.FeatureLevelUpgradeTest.the_version_is_raised_to_the_highest_that_all_members_support_once_all_are_connected"),
                runtime(
                        "state/execution/Execution",
                        "VERSION_NOT_IN_SNAPSHOT",
                        "a snapshot does not record the agreed feature levels",
                        "levels.now(), members.changed()",
                        "FeatureLevels.NONE, members.changed()"),
                runtime(
                        "state/execution/ClusterFeatureLevels",
                        "VERSION_OF_ITS_OWN",
                        "a member executes a command with its own application version instead of the version that the"
                                + " members agreed on",
                        "        return agreed;\n",
                        "        return own;\n"),
                runtime(
                                "state/execution/ClusterFeatureLevels",
                                "LEVELS_FALL",
                                "when two leaders each propose new feature levels, the later proposal wins even if it"
                                        + " lowers the levels",
                                "agreed = agreed.raisedTo(levels);",
                                "agreed = levels;")
                        .foundBy("runtime.state.execution.ClusterFeatureLevelsTest.feature_levels_never_decrease"),
                runtime(
                                "replication/peer/Handshake",
                                "WHO_CANNOT_READ_IS_LET_IN",
                                "a member is admitted although it does not support the cluster's feature levels",
                                "return member.levels().covers(required)",
                                "return member.levels().level() >= 0")
                        .foundBy(
                                "runtime.replication.peer.HandshakeTest.a_peer_below_the_cluster_feature_level_is_refused_and_the_error_states_the_required_version"));
    }
}
