package dev.multipaxos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeHealth.Problem;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.spi.CertificateStatus;
import dev.multipaxos.spi.CertificateStatus.Certificate;
import dev.multipaxos.spi.EncryptionStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class SecurityStatusTest {

    private static List<Reason> reasons(long validHours, long ageHours) {
        Certificate certificate =
                new Certificate("CN=a", 0, Duration.ofHours(validHours).toMillis());
        return new SecurityStatus(
                        new CertificateStatus(List.of(certificate), ""),
                        EncryptionStatus.NONE,
                        Instant.EPOCH.plus(Duration.ofHours(ageHours)))
                .problems().stream().map(Problem::reason).toList();
    }

    @Test
    void a_long_lived_certificate_is_reported_30_days_before_it_expires() {
        assertThat(reasons(365 * 24, 334 * 24)).isEmpty();
        assertThat(reasons(365 * 24, 335 * 24)).containsExactly(Reason.CERTIFICATE_EXPIRING);
    }

    @Test
    void a_short_lived_certificate_is_reported_only_after_its_renewal_is_overdue() {
        assertThat(reasons(24, 17)).isEmpty();
        assertThat(reasons(24, 20)).containsExactly(Reason.CERTIFICATE_EXPIRING);
    }

    @Test
    void a_certificate_outside_its_validity_period_is_invalid() {
        assertThat(reasons(24, 25)).containsExactly(Reason.CERTIFICATE_INVALID);
        assertThat(reasons(24, -1)).containsExactly(Reason.CERTIFICATE_INVALID);
    }

    @Test
    void warnings_about_certificates_and_keys_leave_the_node_ready() {
        SecurityStatus security = new SecurityStatus(
                new CertificateStatus(
                        List.of(new Certificate("CN=a", 0, 1), new Certificate("CN=b", 0, 11)), "a.pem is missing"),
                new EncryptionStatus("new", 1, 1, List.of("new", "old"), "key 'old' is not supplied"),
                Instant.ofEpochMilli(10));

        NodeHealth health =
                NodeStatus.builder().leader(1).security(security).build().health();

        assertThat(health.isReady()).isTrue();
        assertThat(health.problems())
                .extracting(Problem::reason)
                .containsExactlyInAnyOrderElementsOf(List.of(Reason.values()).stream()
                        .filter(Reason::isAboutSecurity)
                        .toList());
        assertThat(health.toString()).contains("CN=a", "CN=b", "a.pem is missing", "old keys [old]");
    }
}
