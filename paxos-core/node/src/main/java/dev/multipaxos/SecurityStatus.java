package dev.multipaxos;

import dev.multipaxos.runtime.status.SecurityDiagnosis;
import dev.multipaxos.spi.CertificateStatus;
import dev.multipaxos.spi.EncryptionStatus;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The status of the TLS certificates and the disk encryption keys of a node or a host. A running process keeps its open
 * connections and the keys that it has loaded. A problem with the certificates or keys may therefore have no effect
 * until the next restart.
 *
 * @param tls the certificates of the transport
 * @param encryption the keys of the storage
 * @param checkedAt the time, on the member's clock, at which the certificates were checked, or the Unix epoch if there
 *     are no certificates
 */
public record SecurityStatus(CertificateStatus tls, EncryptionStatus encryption, Instant checkedAt) {

    /** The status of a member without TLS and without encryption at rest. */
    public static final SecurityStatus NONE =
            new SecurityStatus(CertificateStatus.NONE, EncryptionStatus.NONE, Instant.EPOCH);

    /**
     * Sets {@code checkedAt} to the Unix epoch if there are no certificates. The time is unused in that case, and
     * should not make two otherwise equal statuses differ.
     */
    public SecurityStatus {
        Objects.requireNonNull(encryption, "encryption");
        Objects.requireNonNull(checkedAt, "checkedAt");
        checkedAt = tls.certificates().isEmpty() ? Instant.EPOCH : checkedAt;
    }

    /** {@return the earliest expiry time of the certificates; null if there are no certificates} */
    public @Nullable Instant certificateExpiry() {
        return tls.certificates().stream()
                .map(certificate -> Instant.ofEpochMilli(certificate.notAfterMillis()))
                .min(Comparator.naturalOrder())
                .orElse(null);
    }

    /** {@return the warnings about certificates and keys; {@link NodeStatus#health} includes them} */
    public List<NodeHealth.Problem> problems() {
        return new NodeHealth(SecurityDiagnosis.of(this)).problems();
    }

    /** {@return the status as one human-readable line, whose wording may change} */
    @Override
    public String toString() {
        Instant expiry = certificateExpiry();
        return (expiry == null ? "no certificates" : "certificates valid until " + expiry) + "; " + encryption;
    }
}
