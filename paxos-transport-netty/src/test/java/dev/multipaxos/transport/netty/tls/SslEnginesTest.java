package dev.multipaxos.transport.netty.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;

class SslEnginesTest {

    @Test
    void a_member_demands_a_certificate_and_prefers_the_fastest_suite() throws IOException {
        TlsPolicy policy = new TlsPolicy(false, Set.of());
        try (TlsContext context = SharedKeyContext.load(Secret.parse("s".repeat(32)), policy, "test")) {
            SSLEngine inbound = context.engines().create(false);
            SSLEngine outbound = context.engines().create(true);

            assertThat(inbound.getUseClientMode()).isFalse();
            assertThat(inbound.getNeedClientAuth()).isTrue();
            assertThat(outbound.getUseClientMode()).isTrue();
            assertThat(List.of(inbound, outbound)).allSatisfy(engine -> {
                assertThat(engine.getEnabledProtocols()).containsExactly("TLSv1.3");
                assertThat(engine.getEnabledCipherSuites()).startsWith("TLS_AES_128_GCM_SHA256");
            });
        }
    }
}
