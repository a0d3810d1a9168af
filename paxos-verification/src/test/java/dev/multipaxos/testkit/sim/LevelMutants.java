package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/** Bugs in the agreement on the feature levels that all members support. */
final class LevelMutants {

    private LevelMutants() {}

    static List<Mutant> all() {
        return List.of(
                runtime(
                                "peer/Raising",
                                "RAISED_WITHOUT_ASKING",
                                "a leader assumes that all members support its own feature levels",
                                "common = common.common(theirs);",
                                "")
                        .foundBy(
                                "runtime.peer.RaisingTest.the_version_rises_to_the_lowest_once_every_member_was_heard"),
                runtime(
                        "execution/Execution",
                        "VERSION_NOT_IN_SNAPSHOT",
                        "a snapshot does not record the agreed feature levels",
                        "levels.now(),\n                members.changed()",
                        "Levels.NONE,\n                members.changed()"),
                runtime(
                        "execution/AgreedLevels",
                        "VERSION_OF_ITS_OWN",
                        "a command is executed at the member's own version instead of the version agreed in"
                                + " the log",
                        "        return agreed;\n",
                        "        return own;\n"),
                runtime(
                                "execution/AgreedLevels",
                                "LEVELS_FALL",
                                "when two leaders raise the feature levels, the later levels win even if"
                                        + " they are lower",
                                "agreed = agreed.raisedTo(levels);",
                                "agreed = levels;")
                        .foundBy("runtime.execution.AgreedLevelsTest.what_was_once_said_stays"),
                runtime(
                                "peer/Handshake",
                                "WHO_CANNOT_READ_IS_LET_IN",
                                "a member is admitted although it does not support the feature levels of" + " the log",
                                "return member.levels().covers(required)",
                                "return member.levels().level() >= 0")
                        .foundBy(
                                "runtime.peer.HandshakeTest.who_cannot_read_what_every_member_could_is_refused_naming_what_to_start"));
    }
}
