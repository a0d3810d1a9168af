package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.runtime;

import java.util.List;

/**
 * Bugs in the events that a state machine receives without a command: the firing of a timer and the end of a session.
 */
final class EventMutants {
    private static final String SIMULATED =
            "testkit.sim.TimersTest.timers_and_session_ends_are_delivered_in_the_same_slots_on_all_nodes_despite_faults";

    private EventMutants() {}

    static List<Mutant> all() {
        return List.of(
                runtime(
                                "state/execution/Execution",
                                "TIMER_FIRES_ONCE_MORE_WHEN_RESTORED",
                                "a member that restores a snapshot fires its next timer immediately,"
                                        + " earlier than the other members",
                                "                stateMachine.restore(in);\n",
                                """
                                                stateMachine.restore(in);
                                                if (events.nextMillis() != LogEvents.NEVER) {
                                                    stateMachine.onTimer(at(header.slot()));
                                                }
                                """)
                        .foundBy(SIMULATED),
                runtime(
                                "state/execution/LogEvents",
                                "TIMER_FORGOTTEN_BY_A_RESTART",
                                "a member that has just restarted fires a due timer later than the other members",
                                "    void fire(ApplyContext at) {\n",
                                """
                                    private long seen = NEVER;

                                    void fire(ApplyContext at) {
                                        long before = seen;
                                        seen = nextMillis();
                                        if (before == NEVER) {
                                            return;
                                        }
                                """)
                        .foundBy(SIMULATED),
                runtime(
                                "state/session/Sessions",
                                "SESSION_END_TOLD_BY_SOME",
                                "a member that installs a snapshot reports all of its previous sessions as ended",
                                "        byLastUse.clear();\n        read.values()",
                                "        ended.addAll(ids());\n        byLastUse.clear();\n        read.values()")
                        .foundBy(SIMULATED),
                runtime(
                                "state/execution/LogEvents",
                                "EVENTS_BEFORE_ALL_KNOW_THEM",
                                "a member delivers timer and session events to its state machine before all members"
                                        + " support such events",
                                "listens && levels.now().covers(FeatureLevels.EVENTS)",
                                "listens")
                        .foundBy(
                                "runtime.state.execution.LogEventsTest.timers_and_session_events_are_disabled_until_the_feature_level_is_raised"),
                runtime(
                                "state/clock/LogClock",
                                "TIMER_WAITS_FOR_A_COMMAND",
                                "timers do not fire until a command is proposed",
                                "return timer <= now()",
                                "return timer < 0")
                        .foundBy("runtime.state.clock.LogClockTest"
                                + ".a_due_timer_triggers_a_batch_and_is_retried_after_one_second"));
    }
}
