package dev.multipaxos.transport.netty.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.transport.netty.io.HostPort;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ServersTest {

    private static final int FAILURES = 100_000; // About one day of failures.

    private final List<HostPort> seeds = List.of(HostPort.parse("a:1"), HostPort.parse("b:1"), HostPort.parse("c:1"));
    private final Servers servers = new Servers(seeds, () -> 0);

    @Test
    void after_a_day_of_failures_all_servers_are_still_tried_about_once_a_second() {
        for (int i = 0; i < FAILURES; i++) {
            servers.failed(servers.choose());
            assertThat(servers.pauseNanos()).isBetween(0L, TimeUnit.SECONDS.toNanos(1));
        }
        Set<HostPort> tried = new HashSet<>();
        for (int i = 0; i < seeds.size(); i++) {
            tried.add(servers.choose());
        }
        assertThat(tried).containsExactlyInAnyOrderElementsOf(seeds);
        servers.progress();
        assertThat(servers.pauseNanos()).isZero();
    }

    /**
     * Two members can redirect to each other if their information about the leader is stale, or if an address leads to
     * the wrong member.
     */
    @Test
    void a_redirect_loop_between_two_servers_does_not_keep_the_client_from_the_third() {
        Set<HostPort> tried = new HashSet<>();
        for (int i = 0; i < 3 * seeds.size(); i++) {
            HostPort server = servers.choose();
            tried.add(server);
            servers.prefer(server.equals(seeds.get(0)) ? seeds.get(1) : seeds.get(0));
        }
        assertThat(tried).containsExactlyInAnyOrderElementsOf(seeds);
    }

    @Test
    void a_failed_server_is_skipped_until_any_server_responds() {
        servers.failed(seeds.get(0));
        assertThat(servers.candidates()).containsExactly(seeds.get(1), seeds.get(2));
        assertThat(servers.prefer(seeds.get(0))).isFalse();
        assertThat(servers.choose()).isEqualTo(seeds.get(1));
        assertThat(servers.choose()).isEqualTo(seeds.get(2));
        assertThat(servers.choose()).isEqualTo(seeds.get(1));

        assertThat(servers.pauseNanos()).isZero();
        assertThat(servers.pauseNanos()).isPositive();
        assertThat(servers.failures()).isEqualTo(2);
        servers.progress();
        assertThat(servers.failures()).isZero();
        assertThat(servers.candidates()).containsExactlyElementsOf(seeds);
        assertThat(servers.prefer(seeds.get(0))).isTrue();
        assertThat(servers.choose()).isEqualTo(seeds.get(0));
    }
}
