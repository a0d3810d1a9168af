package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.transport.netty.io.HostPort;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NettyOptionsTest {

    @Test
    void each_option_has_its_own_with_method() {
        assertThat(NettyOptions.defaults()
                        .withHandshakeDeadline(Duration.ofSeconds(1))
                        .withPingInterval(Duration.ofSeconds(2))
                        .withPeerOutboundBytesMax(3 << 20)
                        .withClientOutboundBytesMax(4 << 20)
                        .withClientConnectionsMax(5)
                        .withReconnect(Duration.ofSeconds(6), Duration.ofSeconds(7))
                        .withBulkIdle(Duration.ofSeconds(8))
                        .withEventLoopThreads(9)
                        .withSharesThread(false)
                        .withNativeEpoll(false))
                .isEqualTo(new NettyOptions(
                        Duration.ofSeconds(1),
                        Duration.ofSeconds(2),
                        3 << 20,
                        4 << 20,
                        5,
                        Duration.ofSeconds(6),
                        Duration.ofSeconds(7),
                        Duration.ofSeconds(8),
                        9,
                        false,
                        false));
        assertThatThrownBy(() -> NettyOptions.defaults().withEventLoopThreads(0))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("eventLoopThreads 0 must be at least 1");
    }

    @Test
    void all_invalid_options_are_reported_in_one_exception() {
        assertThatThrownBy(() -> new NettyOptions(
                        Duration.ZERO,
                        Duration.ofHours(2),
                        0,
                        -1,
                        -5,
                        Duration.ofSeconds(3),
                        Duration.ofSeconds(2),
                        Duration.ZERO,
                        0,
                        true,
                        true))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("handshakeDeadline PT0S must be 1 ms to 1 h")
                .hasMessageContaining("pingInterval PT2H must be 1 ms to 1 h")
                .hasMessageContaining("peerOutboundBytesMax 0 must be at least 65536")
                .hasMessageContaining("clientOutboundBytesMax -1 must be at least 65536")
                .hasMessageContaining("clientConnectionsMax -5 must be at least 0")
                .hasMessageContaining("reconnectMin 3000 ms must not be longer than reconnectMax 2000 ms")
                .hasMessageContaining("bulkIdle PT0S must be 1 ms to 1 h")
                .hasMessageContaining("eventLoopThreads 0 must be at least 1");
    }

    @ParameterizedTest
    @CsvSource({
        "db1.example.com:7001, db1.example.com, 7001",
        "10.0.0.1:65535, 10.0.0.1, 65535",
        "[::1]:7001, ::1, 7001",
        "localhost:0, localhost, 0"
    })
    void a_valid_address_is_parsed_into_host_and_port(String text, String host, int port) {
        HostPort parsed = HostPort.parse(text);
        assertThat(parsed).isEqualTo(new HostPort(host, port));
        assertThat(parsed).hasToString(text);
    }

    @ParameterizedTest
    @CsvSource({
        "localhost, has no port",
        "localhost:, has no valid port",
        "localhost:-1, has no valid port",
        "localhost:http, has no valid port",
        "localhost:65536, has a port above 65535",
        ":7001, has no valid host",
        "::1:7001, has an IPv6 address without brackets",
        "[localhost]:7001, has no IPv6 address between its brackets",
        "http://localhost:7001, has an IPv6 address without brackets",
        "a b:7001, has no valid host",
        "[::1:7001, has an IPv6 address without brackets"
    })
    void an_invalid_address_is_refused_and_the_error_explains_why(String text, String reason) {
        assertThatThrownBy(() -> HostPort.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'" + text + "' " + reason)
                .hasMessageContaining("expected host:port");
    }

    @Test
    void port_0_is_not_a_valid_remote_address() {
        assertThatThrownBy(() -> HostPort.parseRemote("localhost:0")).hasMessageContaining("not valid for connecting");
    }
}
