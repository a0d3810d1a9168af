package dev.multipaxos.runtime.status;

import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.SecurityStatus;
import dev.multipaxos.spi.CertificateStatus;
import dev.multipaxos.spi.CertificateStatus.Certificate;
import dev.multipaxos.spi.EncryptionStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Derives the warnings about certificates and keys from a {@link SecurityStatus}. */
public final class SecurityDiagnosis {

    private static final Duration WARNING_PERIOD_MAX = Duration.ofDays(30);

    /**
     * A short-lived certificate causes a warning during the last fifth of its validity period. Automatic renewal
     * usually happens after half or two thirds of that period, so the warning means that the renewal has failed.
     */
    private static final int WARNING_FRACTION = 5;

    private static final String RENEW = "Replace the certificate files; they are reloaded without a restart";
    private static final String FINISH = "Rewrite the files with paxos rotate-keys, or with finishKeyRotation()";

    private SecurityDiagnosis() {}

    public static List<Finding> of(SecurityStatus status) {
        List<Finding> problems = new ArrayList<>();
        checkCertificates(status.tls(), status.checkedAt(), problems);
        checkKeys(status.encryption(), problems);
        return List.copyOf(problems);
    }

    private static void checkCertificates(CertificateStatus tls, Instant now, List<Finding> problems) {
        for (Certificate certificate : tls.certificates()) {
            String name = "the certificate " + certificate.name();
            Instant notBefore = Instant.ofEpochMilli(certificate.notBeforeMillis());
            Instant notAfter = Instant.ofEpochMilli(certificate.notAfterMillis());
            if (now.isAfter(notAfter)) {
                problems.add(new Finding(
                        Reason.CERTIFICATE_INVALID,
                        name + " expired at " + notAfter + ", so new connections fail",
                        RENEW + ". Do not restart any member until the files are replaced"));
            } else if (now.isBefore(notBefore)) {
                problems.add(new Finding(
                        Reason.CERTIFICATE_INVALID,
                        name + " is not valid before " + notBefore + ", so new connections fail",
                        "Check the clock of this machine, or replace the certificate files"));
            } else if (Duration.between(now, notAfter).compareTo(warningPeriod(notBefore, notAfter)) <= 0) {
                problems.add(new Finding(Reason.CERTIFICATE_EXPIRING, name + " expires at " + notAfter, RENEW));
            }
        }
        if (!tls.problem().isEmpty()) {
            problems.add(new Finding(
                    Reason.CERTIFICATE_UNREADABLE,
                    "the certificate files would not work after a restart: " + tls.problem(),
                    "Correct the files before you restart this member"));
        }
    }

    private static Duration warningPeriod(Instant notBefore, Instant notAfter) {
        Duration fraction = Duration.between(notBefore, notAfter).dividedBy(WARNING_FRACTION);
        return fraction.compareTo(WARNING_PERIOD_MAX) < 0 ? fraction : WARNING_PERIOD_MAX;
    }

    private static void checkKeys(EncryptionStatus encryption, List<Finding> problems) {
        if (!encryption.problem().isEmpty()) {
            problems.add(new Finding(
                    Reason.KEY_MISSING,
                    "a restart would fail: " + encryption.problem(),
                    "Supply the keys again before you restart this member"));
        }
        if (encryption.unencryptedFiles() > 0) {
            problems.add(new Finding(
                    Reason.UNENCRYPTED_FILES, files(encryption.unencryptedFiles()) + " still in clear text", FINISH));
        }
        if (encryption.oldKeyFiles() > 0) {
            List<String> old = encryption.neededKeys().stream()
                    .filter(key -> !key.equals(encryption.currentKey()))
                    .toList();
            problems.add(new Finding(
                    Reason.OLD_KEY_IN_USE,
                    files(encryption.oldKeyFiles()) + " still encrypted with the old keys " + old,
                    FINISH + ". Keep the old keys until this warning is gone"));
        }
    }

    private static String files(int count) {
        return count == 1 ? "1 file in the data directory is" : count + " files in the data directory are";
    }
}
