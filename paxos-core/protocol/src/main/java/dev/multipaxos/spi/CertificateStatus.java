package dev.multipaxos.spi;

import java.util.List;
import java.util.Objects;

/**
 * The certificates that a transport needs for new connections, as {@link Transport#certificateStatus} reports them.
 *
 * @param certificates the transport's own certificate, its intermediate certificates, and the trusted authority that
 *     issued them
 * @param problem a message that gives the file name and explains why the certificate files currently cannot be loaded;
 *     empty if the files can be loaded. While there is a problem, the transport keeps using the certificates that it
 *     loaded earlier, but a restart would fail
 */
public record CertificateStatus(List<Certificate> certificates, String problem) {

    /** The status of a transport that uses no certificates. */
    public static final CertificateStatus NONE = new CertificateStatus(List.of(), "");

    /**
     * The validity period of one certificate.
     *
     * @param name identifies the certificate in messages, such as {@code CN=node-1 in /etc/orders/node-1.pem}
     * @param notBeforeMillis the start of the validity period, in milliseconds since the epoch
     * @param notAfterMillis the end of the validity period, in milliseconds since the epoch
     */
    public record Certificate(String name, long notBeforeMillis, long notAfterMillis) {
        /** Rejects a null name. */
        public Certificate {
            Objects.requireNonNull(name, "name");
        }
    }

    /** Copies the list. */
    public CertificateStatus {
        certificates = List.copyOf(certificates);
        Objects.requireNonNull(problem, "problem");
    }
}
