package dev.multipaxos.runtime.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Effects;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Replica;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupViewTest {

    private static final long INTERVAL_NANOS = 10_000_000_000L;

    private long now = Long.MAX_VALUE - 100 * INTERVAL_NANOS; // The clock overflows during the test.
    private final List<GroupView.Leader> leaders = new ArrayList<>();
    private final GroupView view = new GroupView(now, false, leaders::add);

    @Test
    void the_leadership_transfer_backoff_is_capped_at_64_intervals_and_resets_for_a_new_leader() {
        assertTransfersWithBackoff(300);

        view.update(followerOfNode2(), now);

        assertTransfersWithBackoff(3);
    }

    private void assertTransfersWithBackoff(int count) {
        for (int failures = 0; failures < count; failures++) {
            now += INTERVAL_NANOS * (long) Math.min(Math.pow(2, failures), 64);
            assertThat(view.takeTransferAttempt(now - 1, INTERVAL_NANOS)).isFalse();
            assertThat(view.takeTransferAttempt(now, INTERVAL_NANOS)).isTrue();
        }
    }

    private static Replica followerOfNode2() {
        Replica replica = new Replica(1, Configuration.majority(1, 2, 3), Parameters.DEFAULT, Durable.EMPTY);
        Class<?>[] types = {Effects.class};
        Effects ignored =
                (Effects) Proxy.newProxyInstance(Effects.class.getClassLoader(), types, (proxy, method, args) -> null);
        replica.step(new Input.Received(2, new Message.Heartbeat(new Ballot(1, 2), 0, 0, 0, 0, 0)), ignored);
        return replica;
    }
}
