package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/**
 * Bugs that let the state of a term survive a leadership that leaves and returns. The runs with recorded seeds never
 * inject {@link Fault#LEADER_RETURNS}, so each bug names a test that does.
 */
final class TermMutants {

    private TermMutants() {}

    static List<Mutant> all() {
        return List.of(runtime(
                        "group/Term",
                        "TERM_ASKS_WHO_LEADS",
                        "an ended term accepts a command if its member leads again, because it checks a flag instead"
                                + " of its ballot",
                        "isActive() ? replica.propose(command, deadline, seen, hold, token)",
                        "replica.isLeader() ? replica.propose(command, deadline, seen, hold, replica.terms().token())")
                .foundBy("testkit.sim.LeaderReturnsFaultTest"
                        + ".a_term_has_no_effect_after_the_leadership_has_left_and_returned"));
    }
}
