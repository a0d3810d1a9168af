package dev.multipaxos.testkit;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/** One {@link FaultyRelay} in front of each of three members. All traffic to a member passes through its relay. */
final class Relays implements AutoCloseable {

    static final int SIZE = 3;

    private final List<FaultyRelay> relays = new ArrayList<>();
    private final List<String> ports = new ArrayList<>();
    private final SplittableRandom random;

    Relays(SplittableRandom random) throws IOException {
        this.random = random;
        int[] free = Ports.free(2 * SIZE);
        for (int i = 0; i < SIZE; i++) {
            relays.add(new FaultyRelay(free[SIZE + i], free[i], random.nextLong()));
            ports.add("127.0.0.1:" + free[i]);
        }
    }

    /** {@return the members, with the addresses of their relays} */
    Membership membership() {
        List<String> members = new ArrayList<>();
        for (int i = 0; i < SIZE; i++) {
            members.add(i + 1 + "=" + relays.get(i).address());
        }
        return Membership.of(members.toArray(String[]::new));
    }

    /** {@return the address that a member binds} */
    String port(int id) {
        return ports.get(id - 1);
    }

    /** {@return a client, which the caller must close} */
    PaxosClient<Long, Long> client() {
        List<String> servers = new ArrayList<>();
        relays.forEach(relay -> servers.add(relay.address()));
        Collections.rotate(servers, random.nextInt(SIZE));
        return PaxosClient.builder(Codec.int64(), Codec.int64())
                .servers(servers.toArray(String[]::new))
                .retryInterval(Duration.ofMillis(200 + random.nextInt(500)))
                .start();
    }

    void enableFaults() {
        relays.forEach(FaultyRelay::enableFaults);
    }

    void heal() {
        relays.forEach(FaultyRelay::heal);
    }

    /** Resets all connections to a member. */
    void cut(int id) {
        relays.get(id - 1).cut();
    }

    @Override
    public void close() throws IOException {
        for (FaultyRelay relay : relays) {
            relay.close();
        }
    }
}
