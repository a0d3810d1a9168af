package dev.multipaxos.micrometer;

import dev.multipaxos.SecurityStatus;
import io.micrometer.core.instrument.Tags;
import java.time.Instant;
import java.util.function.Supplier;

/** Registers the gauges for certificates and for storage encryption keys. Nodes and hosts both have these gauges. */
final class SecurityGauges {

    private SecurityGauges() {}

    static void register(MeterSet meterSet, String prefix, Supplier<SecurityStatus> status) {
        meterSet.gauge(
                prefix + "certificate.expiry",
                "seconds",
                "Earliest expiry time of the certificates, since the Unix epoch; infinite without TLS",
                Tags.empty(),
                () -> seconds(status.get()));
        meterSet.gauge(
                prefix + "files.unencrypted",
                null,
                "Number of journal and snapshot files that are in clear text despite a key; stores are not counted",
                Tags.empty(),
                () -> status.get().encryption().unencryptedFiles());
        meterSet.gauge(
                prefix + "files.old.key",
                null,
                "Number of files that need a key other than the current one",
                Tags.empty(),
                () -> status.get().encryption().oldKeyFiles());
    }

    private static double seconds(SecurityStatus status) {
        Instant expiry = status.certificateExpiry();
        return expiry == null ? Double.POSITIVE_INFINITY : expiry.getEpochSecond();
    }
}
