package dev.multipaxos.transport.netty;

import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;

/** Warns once a day of certificates that end within 30 days, or have ended. Used by one thread at a time. */
final class ExpiryWarnings {

    private static final Duration AHEAD = Duration.ofDays(30);
    private static final Duration PAUSE = Duration.ofDays(1);

    private final Logger log;
    private Instant silentUntil = Instant.MIN;

    ExpiryWarnings(Logger log) {
        this.log = log;
    }

    /** There are other certificates, of which nobody was warned. */
    void begin() {
        silentUntil = Instant.MIN;
    }

    /**
     * Warns if it is time to.
     *
     * @param credentials what is in use
     * @param files where it came from
     */
    void look(Credentials credentials, List<Path> files) {
        Instant now = Instant.now();
        if (now.isBefore(silentUntil)) {
            return;
        }
        List<X509Certificate> path = credentials.trustPath();
        Stream<X509Certificate> authorities = credentials.authorities().stream()
                .filter(authority -> end(authority).isAfter(now)); // one that has ended was replaced by another
        Stream.concat(path.stream(), authorities)
                .distinct()
                .filter(certificate -> end(certificate).isBefore(now.plus(AHEAD)))
                .forEach(certificate -> {
                    silentUntil = now.plus(PAUSE);
                    log.warn(
                            "the certificate of {} {} on {}: renew it in {}, which are read again by themselves",
                            CertificateNames.subject(certificate),
                            end(certificate).isAfter(now) ? "ends" : "has ended",
                            end(certificate),
                            files);
                });
    }

    private static Instant end(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }
}
