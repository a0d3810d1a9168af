package dev.multipaxos.transport.netty.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReconnectProbeTest {

    private final Map<Integer, String> connected = new HashMap<>(Map.of(2, "two", 3, "three"));
    private final Map<String, String> failing = new HashMap<>();
    private final List<String> attempts = new ArrayList<>();
    private final ReconnectProbe probe = new ReconnectProbe(() -> connected, (address, done) -> {
        attempts.add(address);
        done.accept(failing.getOrDefault(address, ""));
    });

    @Test
    void each_peer_is_probed_once_after_a_reload_and_never_before() {
        probe.run();
        assertThat(attempts).isEmpty();

        probe.reloaded();
        probe.run();
        probe.run();

        assertThat(attempts).containsExactly("two", "three");
        assertThat(probe.problem()).isEmpty();
    }

    @Test
    void a_peer_that_fails_twice_is_reported_until_it_accepts_a_connection() {
        failing.put("three", "untrusted");
        probe.reloaded();
        probe.run();
        assertThat(probe.problem()).isEmpty();

        probe.run();
        assertThat(probe.problem()).contains("node 3", "untrusted");

        failing.clear();
        probe.run();
        assertThat(probe.problem()).isEmpty();
    }

    @Test
    void a_peer_that_has_stopped_is_not_reported() {
        failing.put("three", "refused");
        probe.reloaded();
        probe.run();
        probe.run();

        connected.remove(3);
        probe.run();

        assertThat(probe.problem()).isEmpty();
    }
}
