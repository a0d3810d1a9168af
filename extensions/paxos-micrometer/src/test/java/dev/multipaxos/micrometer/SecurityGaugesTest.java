package dev.multipaxos.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosHost;
import dev.multipaxos.SecurityStatus;
import dev.multipaxos.spi.CertificateStatus;
import dev.multipaxos.spi.CertificateStatus.Certificate;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.testkit.MemoryStorage;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class SecurityGaugesTest {
    private static final EncryptionStatus ROTATING = new EncryptionStatus("b", 1, 2, List.of("a", "b"), "a is gone");

    private final MeterRegistry registry = new SimpleMeterRegistry();

    private double value(String name, String... tags) {
        return registry.get(name).tags(tags).gauge().value();
    }

    @Test
    void the_gauges_report_the_earliest_certificate_expiry_and_the_files_without_the_current_key() {
        CertificateStatus tls = new CertificateStatus(
                List.of(new Certificate("own", 0, 9_000), new Certificate("authority", 0, 7_000)), "");

        SecurityGauges.register(
                new MeterSet(registry, Tags.empty()), "paxos.", () -> new SecurityStatus(tls, ROTATING, Instant.EPOCH));

        assertThat(value("paxos.certificate.expiry")).isEqualTo(7);
        assertThat(value("paxos.files.unencrypted")).isEqualTo(1);
        assertThat(value("paxos.files.old.key")).isEqualTo(2);
    }

    @Test
    void a_host_reports_the_key_problems_of_its_storage() {
        MemoryStorage memory = new MemoryStorage();
        DurableStorage rotating = (DurableStorage) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DurableStorage.class},
                (proxy, method, arguments) ->
                        method.getName().equals("encryption") ? ROTATING : method.invoke(memory, arguments));
        try (PaxosHost host = CounterHost.start(rotating)) {
            new HostMetrics(host).bindTo(registry);

            assertThat(value("paxos.host.problem", "reason", "key_missing")).isEqualTo(1);
            assertThat(value("paxos.host.problem", "reason", "certificate_invalid"))
                    .isZero();
            assertThat(value("paxos.host.files.old.key")).isEqualTo(2);
            assertThat(value("paxos.host.certificate.expiry")).isInfinite();
        }
    }
}
