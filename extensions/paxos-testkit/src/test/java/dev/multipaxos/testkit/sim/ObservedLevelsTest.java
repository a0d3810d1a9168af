package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.FeatureLevels;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the check of a raise to a version that nodes 1 and 2 support, and node 3 does not. */
class ObservedLevelsTest {
    private final ObservedLevels levels = new ObservedLevels(List.of(1, 2, 3), FeatureLevels.NONE, new Observer(3));

    private static FeatureLevels version(int version) {
        return new FeatureLevels(FeatureLevels.KNOWN, version, 0, 0);
    }

    private void raise(int leader, int version) {
        Command raise = new Command(
                Command.Kind.RAISE, 0, 0, 0, version(version).asRaised().encode());
        levels.proposed(new Ballot(leader, leader), new Value.Batch(0, Commands.encode(List.of(raise))));
    }

    @BeforeEach
    void start() {
        levels.starts(1, version(2));
        levels.starts(2, version(2));
        levels.starts(3, version(0));
        levels.met(1, 2);
        levels.met(2, 3);
    }

    @Test
    void a_new_group_may_assume_the_version_of_a_member_that_its_leader_has_not_met() {
        raise(1, 1);

        assertThatCode(() -> raise(2, 1))
                .as("the next leader repeats the value")
                .doesNotThrowAnyException();
        assertThatThrownBy(() -> raise(2, 2)).hasMessageStartingWith("versions:");
    }

    @Test
    void a_leader_that_has_met_the_member_may_not() {
        assertThatThrownBy(() -> raise(2, 1)).hasMessageStartingWith("versions:");
    }

    @Test
    void neither_may_a_group_that_has_executed_a_command() {
        levels.runs(1, 0, 0);

        assertThatThrownBy(() -> raise(1, 1)).hasMessageStartingWith("versions:");
    }
}
