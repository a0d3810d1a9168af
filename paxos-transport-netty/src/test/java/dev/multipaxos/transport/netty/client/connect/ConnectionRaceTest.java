package dev.multipaxos.transport.netty.client.connect;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.io.MemoryNetwork;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import io.netty.channel.Channel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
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

    /** What becomes of a connection that the load balancer passes on. */
    private enum Choice {
        RELAYS,
        IS_DOWN,
        WAITS_FOR_THE_MEMBER,
        REPORTS_THE_MEMBER_DOWN
    }

    /** Makes the load balancer pick members that behave as given. The last one is picked from then on. */
    private Dialer balancer(Choice... choices) {
        network.listeners.put(MEMBER, socket -> frame -> {});
        network.listeners.put(BALANCER, socket -> frame -> {
            Choice choice = choices[Math.min(relays++, choices.length - 1)];
            if (choice == Choice.IS_DOWN) {
                socket.reset();
                return;
            }
            socket.deliver(Frame.RELAY, Bytes.EMPTY, Bytes.EMPTY);
            if (choice == Choice.RELAYS) {
                socket.deliver(Frame.HELLO, HelloCodec.encode(hello()), Bytes.EMPTY);
            } else if (choice == Choice.REPORTS_THE_MEMBER_DOWN) {
                socket.deliver(Frame.REFUSED, Bytes.utf8(RefusalTexts.UNREACHABLE + "member 1"), Bytes.EMPTY);
            }
        });
        Duration wait = ofSeconds(2);
        List<HostPort> seeds = List.of(MemoryNetwork.address(BALANCER));
        ClientSettings settings = new ClientSettings(
                "client", seeds, 1, 10, 1 << 20, 1 << 10, 1 << 20, wait, wait, wait, wait, false, null, false);
        return new Dialer(settings, network.loops, network.loop, new Resolver("unused"));
    }

    private static Hello hello() {
        FeatureLevels levels = new FeatureLevels(FeatureLevels.KNOWN, 0, 0, 0);
        return new Hello.Member(
                1, 77, 1, MEMBER, 0, 5, 1, 0, Bytes.EMPTY, 1, levels, "", 0, Contact.Kind.UNKNOWN, 0, "");
    }

    private void race(Dialer dialer, Duration time) {
        new ConnectionRace(dialer, this, new Target(MemoryNetwork.address(MEMBER), MEMBER, false), 0).start();
        network.loop.runFor(time);
    }

    @Test
    void a_load_balancer_is_asked_again_while_its_first_choices_wait_for_the_member() {
        race(balancer(Choice.WAITS_FOR_THE_MEMBER, Choice.WAITS_FOR_THE_MEMBER, Choice.RELAYS), ofSeconds(1));

        assertThat(outcomes).containsExactly("connected");
    }

    @Test
    void a_load_balancer_is_asked_again_after_it_has_picked_members_that_are_down() {
        race(balancer(Choice.IS_DOWN, Choice.IS_DOWN, Choice.IS_DOWN, Choice.IS_DOWN, Choice.RELAYS), ofMillis(1_500));

        assertThat(outcomes).containsExactly("connected");
    }

    @Test
    void the_race_ends_if_no_relay_reaches_the_member() {
        race(balancer(Choice.WAITS_FOR_THE_MEMBER), ofSeconds(4));

        assertThat(outcomes).containsExactly("unreachable");
        assertThat(relays).isEqualTo(3);
    }

    @Test
    void the_race_ends_if_all_members_behind_the_load_balancer_are_down() {
        race(balancer(Choice.IS_DOWN), ofSeconds(4));

        assertThat(outcomes).containsExactly("unreachable");
    }

    @Test
    void no_race_waits_for_the_black_hole_once_a_relay_has_reported_the_member_down() {
        Dialer dialer = balancer(Choice.REPORTS_THE_MEMBER_DOWN);

        for (int races = 1; races <= 10; races++) {
            race(dialer, ofMillis(300));
            assertThat(outcomes).hasSize(races).containsOnly("unreachable");
        }
    }

    @Test
    void a_distant_member_that_the_relay_cannot_reach_is_found_at_its_own_address() {
        Dialer dialer = balancer(Choice.REPORTS_THE_MEMBER_DOWN);
        network.listeners.put(MEMBER, socket -> frame -> {
            Runnable respond = () -> socket.deliver(Frame.HELLO, HelloCodec.encode(hello()), Bytes.EMPTY);
            var unused = network.loop.schedule(respond, 600, TimeUnit.MILLISECONDS);
        });

        for (int races = 0; races < 5 && !outcomes.contains("connected"); races++) {
            race(dialer, ofSeconds(1));
        }

        assertThat(outcomes).endsWith("connected");
    }

    @Override
    public void onConnected(HostPort address, ConnectionAttempt winner) {
        outcomes.add("connected");
    }

    @Override
    public void onUnreachable(HostPort address, ErrorCode code, String why) {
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
    public void onProblem(HostPort address, ErrorCode code, String what, @Nullable Channel channel) {}

    @Override
    public boolean awaitsResponse() {
        return false;
    }

    @Override
    public void replaceConnection(ConnectionAttempt direct) {}
}
