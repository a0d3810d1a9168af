package dev.multipaxos.transport.netty.tls;

import dev.multipaxos.util.OneLineLog;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/**
 * Warns once a day about certificates that have expired or will expire within 30 days. Used by one thread at a time.
 */
final class ExpiryWarnings {

    private static final Duration AHEAD = Duration.ofDays(30);
    private static final Duration PAUSE = Duration.ofDays(1);

    private final OneLineLog log;
    private Instant silentUntil = Instant.MIN;

    ExpiryWarnings(OneLineLog log) {
        this.log = log;
    }

    /** Allows another warning on the same day. Called after new certificates were loaded. */
    void reset() {
        silentUntil = Instant.MIN;
    }

    /**
     * Logs any warnings that are due.
     * @param credentials the credentials in use
     * @param files the files from which they were loaded
     */
    void warnIfDue(Credentials credentials, List<Path> files) {
        Instant now = Instant.now();
        if (now.isBefore(silentUntil)) {
            return;
        }
        List<X509Certificate> path = credentials.trustPath();
        Stream<X509Certificate> authorities = credentials.authorities().stream()
                // An expired CA certificate is assumed to have been replaced.
                .filter(authority -> end(authority).isAfter(now));
        Stream.concat(path.stream(), authorities)
                .distinct()
                .filter(certificate -> end(certificate).isBefore(now.plus(AHEAD)))
                .filter(certificate -> isInLastFifth(certificate, now))
                .forEach(certificate -> {
                    silentUntil = now.plus(PAUSE);
                    log.warn(
                            "the certificate of {} {} on {}: renew it in {}; the files are reloaded automatically",
                            CertificateNames.subject(certificate),
                            end(certificate).isAfter(now) ? "expires" : "expired",
                            end(certificate),
                            files);
                });
    }

    /**
     * Returns whether the last fifth of the validity period has begun. A short-lived certificate is always within 30
     * days of its expiry, so it gets a warning only when its renewal is this late.
     */
    private static boolean isInLastFifth(X509Certificate certificate, Instant now) {
        Duration validity = Duration.between(certificate.getNotBefore().toInstant(), end(certificate));
        return now.isAfter(end(certificate).minus(validity.dividedBy(5)));
    }

    private static Instant end(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }
}
