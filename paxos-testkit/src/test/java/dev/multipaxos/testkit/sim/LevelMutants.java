package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/** Bugs in what the log says that all members can read. */
final class LevelMutants {

    private LevelMutants() {}

    static List<Mutant> all() {
        return List.of(
                runtime(
                                "peer/Raising",
                                "RAISED_WITHOUT_ASKING",
                                "a leader takes what it can read itself for what all members can",
                                "common = common.common(theirs);",
                                "")
                        .foundBy(
                                "runtime.peer.RaisingTest.the_version_rises_to_the_lowest_once_every_member_was_heard"),
                runtime(
                        "execution/Execution",
                        "VERSION_NOT_IN_SNAPSHOT",
                        "a snapshot does not say what all members can read",
                        "levels.now(),\n                members.changed()",
                        "Levels.NONE,\n                members.changed()"),
                runtime(
                        "execution/AgreedLevels",
                        "VERSION_OF_ITS_OWN",
                        "a command is executed at the version of the member, not at that of the log",
                        "        return agreed;\n",
                        "        return own;\n"),
                runtime(
                                "execution/AgreedLevels",
                                "LEVELS_FALL",
                                "of two leaders that raise the levels the last counts, not the one that has raised more",
                                "agreed = agreed.raisedTo(levels);",
                                "agreed = levels;")
                        .foundBy("runtime.execution.AgreedLevelsTest.what_was_once_said_stays"),
                runtime(
                                "peer/Handshake",
                                "WHO_CANNOT_READ_IS_LET_IN",
                                "a member is let in that cannot read what is in the log",
                                "return member.levels().covers(required)",
                                "return member.levels().level() >= 0")
                        .foundBy(
                                "runtime.peer.HandshakeTest.who_cannot_read_what_every_member_could_is_refused_naming_what_to_start"));
    }
}
