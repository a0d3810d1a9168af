package dev.multipaxos.transport.netty.client.connect;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.io.MemoryNetwork;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import io.netty.channel.Channel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how a client reaches a member through a load balancer, when the member's own address is a black hole. */
class ConnectionRaceTest implements ConnectionUser {
    private static final int MEMBER = 1;
    private static final int BALANCER = 9;

    private final MemoryNetwork network = new MemoryNetwork();
    private final List<String> outcomes = new ArrayList<>();
    private int relays;

    @AfterEach
    void close() {
        network.resetAll();
        network.close();
    }

    /** Starts a race in which the first relays are partitioned from the member. */
    private void race(int partitionedRelays) {
        network.listeners.put(MEMBER, socket -> frame -> {});
        network.listeners.put(BALANCER, socket -> frame -> {
            socket.deliver(Frame.RELAY, Bytes.EMPTY, Bytes.EMPTY);
            if (++relays > partitionedRelays) {
                FeatureLevels levels = new FeatureLevels(FeatureLevels.KNOWN, 0, 0, 0);
                Hello hello = new Hello.Member(
                        1, 77, 1, MEMBER, 0, 5, 1, 0, Bytes.EMPTY, 1, levels, "", 0, Contact.Kind.UNKNOWN, 0, "");
                socket.deliver(Frame.HELLO, HelloCodec.encode(hello), Bytes.EMPTY);
            }
        });
        Duration wait = ofSeconds(2);
        List<HostPort> seeds = List.of(MemoryNetwork.address(BALANCER));
        ClientSettings settings = new ClientSettings(
                "client", seeds, 1, 10, 1 << 20, 1 << 10, 1 << 20, wait, wait, wait, wait, false, null);
        Dialer dialer = new Dialer(settings, network.loops, network.loop, new Resolver("unused"));
        new ConnectionRace(dialer, this, new Target(MemoryNetwork.address(MEMBER), MEMBER, false), 0).start();
    }

    @Test
    void a_load_balancer_is_asked_again_while_its_first_choices_wait_for_the_member() {
        race(2);

        network.loop.runFor(ofSeconds(1));

        assertThat(outcomes).containsExactly("connected");
    }

    @Test
    void the_race_ends_if_no_relay_reaches_the_member() {
        race(Integer.MAX_VALUE);

        network.loop.runFor(ofSeconds(4));

        assertThat(outcomes).containsExactly("unreachable");
        assertThat(relays).isEqualTo(3);
    }

    @Override
    public void onConnected(HostPort address, ConnectionAttempt winner) {
        outcomes.add("connected");
    }

    @Override
    public void onUnreachable(HostPort address, String why) {
        outcomes.add("unreachable");
    }

    @Override
    public long cluster() {
        return 0;
    }

    @Override
    public @Nullable String instanceProblem(long instanceId) {
        return null;
    }

    @Override
    public void onProblem(HostPort address, String what, @Nullable Channel channel) {}

    @Override
    public void onRecovered(HostPort address) {}

    @Override
    public boolean awaitsResponse() {
        return false;
    }

    @Override
    public void replaceConnection(ConnectionAttempt direct) {}

    @Override
    public boolean isClosed() {
        return false;
    }
}
