package dev.multipaxos.micrometer;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;

/** Starts a single host whose groups are counters. */
final class CounterHost {

    static final GroupType<?, Long, Long> TYPE =
            GroupType.of("sum", name -> new Counter(), Codec.int64(), Codec.int64());

    private CounterHost() {}

    static PaxosHost start() {
        return start(new MemoryStorage());
    }

    static PaxosHost start(DurableStorage storage) {
        return PaxosHost.builder()
                .member(1, Membership.of("1=local:1"))
                .storage(storage)
                .transport(new LocalNetwork(1).transport(1))
                .types(TYPE)
                .start();
    }
}
