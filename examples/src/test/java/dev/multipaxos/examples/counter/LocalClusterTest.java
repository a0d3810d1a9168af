package dev.multipaxos.examples.counter;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import org.junit.jupiter.api.Test;

/** Runs a cluster without sockets or files. {@code docs/guide/testing-your-state-machine.md} shows this test. */
class LocalClusterTest {
    private final LocalNetwork network = new LocalNetwork(1);

    private PaxosNode<Long, Long> start(int id) {
        return PaxosNode.builder(new HelloCounter(), Codec.int64(), Codec.int64())
                .member(id, Membership.of("1=local:1", "2=local:2", "3=local:3"))
                .storage(new MemoryStorage())
                .transport(network.transport(id))
                .start();
    }

    @Test
    void three_members_share_one_counter() {
        try (var one = start(1);
                var two = start(2);
                var three = start(3)) {
            assertEquals(1, one.propose(1L).join());
            assertEquals(2, two.propose(1L).join());
            assertEquals(3, three.propose(1L).join());
        }
    }
}
