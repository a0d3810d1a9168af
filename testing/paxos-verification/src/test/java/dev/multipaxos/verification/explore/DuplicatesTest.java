package dev.multipaxos.verification.explore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Effects;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.ReplicaState;
import dev.multipaxos.core.Value;
import java.lang.reflect.Proxy;
import java.util.List;
import org.junit.jupiter.api.Test;

class DuplicatesTest {
    private static final Effects IGNORED = (Effects) Proxy.newProxyInstance(
            Effects.class.getClassLoader(), new Class<?>[] {Effects.class}, (proxy, method, arguments) -> null);

    private final Replica replica = new Replica(1, Configuration.majority(1, 2, 3), Parameters.DEFAULT, Durable.EMPTY);

    private ReplicaState after(Input input) {
        replica.step(input, IGNORED);
        return replica.state();
    }

    @Test
    void a_duplicate_may_change_the_timeout_of_a_fetch_but_no_other_timer() {
        Input firstOfTwoSlots = new Input.Received(2, new Message.CatchUpReply(1, List.of(Value.NO_OP), 2));
        after(new Input.Received(2, new Message.Heartbeat(new Ballot(1, 2), 2, 0, 0, 0, 0)));
        after(firstOfTwoSlots);
        ReplicaState once = after(new Input.Tick());

        ReplicaState twice = after(firstOfTwoSlots);

        assertThat(twice).isNotEqualTo(once);
        assertThat(Duplicates.hasNoEffect(once, twice)).isTrue();
        assertThat(Duplicates.hasNoEffect(twice, after(new Input.Tick()))).isFalse();
    }
}
