package dev.multipaxos.transport.netty.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.event.Level;

class ResolverTest {

    private final EventLoops loops = new EventLoops(1, false, false, "resolver-test", Level.DEBUG);
    private final Resolver resolver = new Resolver("resolver-test-names");

    @AfterEach
    void close() {
        resolver.close();
        loops.close();
    }

    @ParameterizedTest
    @CsvSource({
        "'  db1.example.com:7001 ', db1.example.com:7001",
        "DB1.Example.COM:7001, db1.example.com:7001",
        "[FE80::1%Eth0]:7001, [fe80::1%Eth0]:7001"
    })
    void surrounding_whitespace_and_letter_case_do_not_change_an_address(String text, String same) {
        assertThat(HostPort.parse(text)).isEqualTo(HostPort.parse(same)).hasToString(same);
    }

    @Test
    void a_link_local_address_keeps_its_zone() {
        InetSocketAddress found = resolve("[fe80::1%1]:7001").join();
        assertThat(found.getPort()).isEqualTo(7001);
        assertThat(found.getAddress())
                .isInstanceOfSatisfying(
                        Inet6Address.class,
                        address -> assertThat(address.getScopeId()).isEqualTo(1));
    }

    @Test
    void the_error_for_an_unknown_ipv6_zone_names_the_zone() {
        assertThatThrownBy(() -> resolve("[fe80::1%nowhere0]:7001").join())
                .hasCauseInstanceOf(UnknownHostException.class)
                .hasMessageContaining("nowhere0");
    }

    private CompletableFuture<InetSocketAddress> resolve(String text) {
        CompletableFuture<InetSocketAddress> answer = new CompletableFuture<>();
        resolver.resolve(HostPort.parse(text), 0, loops.next(), (found, trouble) -> {
            if (found == null) {
                answer.completeExceptionally(new UnknownHostException(trouble));
            } else {
                answer.complete(found);
            }
        });
        return answer;
    }
}
