package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the simulator's checks of a replica that sends messages in the same turn in which it is opened. */
@Tag("slow")
class HostFirstTurnTest {
    private static final int FOLLOWER = 3;

    @Test
    void a_replica_may_report_slots_that_only_its_snapshot_records_as_chosen() {
        SteppedHosts world = new SteppedHosts(1);
        world.bootstrap(3);
        world.create(Ledger.Kind.LARGE, "a");
        world.lead(1, "a");
        SteppedHost follower = world.host(FOLLOWER);
        for (int i = 0; i < 10; i++) {
            world.await(world.propose(FOLLOWER, "a"));
        }
        long slot = world.await(requireNonNull(follower.open("a")).node().snapshot());
        follower.losePower();
        follower.start();
        follower.stall("apply", Duration.ofMinutes(1));
        world.pass(world.elections(2));
        List<Message> sent = new ArrayList<>();
        world.network.filter = (from, to, frame) -> {
            Message message = from == FOLLOWER ? SteppedHosts.messageIn(frame) : null;
            return message == null || sent.add(message);
        };

        // The replica opens while the loop stalls, and a heartbeat then waits for its first turn.
        follower.stall("loop", world.timing.heartbeat().multipliedBy(4));
        follower.stall("apply", Duration.ZERO);
        world.pass(world.timing.heartbeat().multipliedBy(4).plusMillis(1));

        assertThat(sent).contains(new Message.Holds(slot));
    }
}
