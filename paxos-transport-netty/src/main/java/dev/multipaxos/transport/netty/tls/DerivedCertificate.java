package dev.multipaxos.transport.netty.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * The self-signed certificate in which TLS carries a derived key and the label of its owner. A peer ignores the
 * certificate's signature and dates, and trusts it only if the key is the one that it derives for that label.
 */
final class DerivedCertificate {

    private static final String BEFORE_LABEL = "CN=";
    private static final String AFTER_LABEL = ",O=Multipaxos shared secret";

    private static final int INTEGER = 0x02;
    private static final int BIT_STRING = 0x03;
    private static final int OBJECT_ID = 0x06;
    private static final int UTC_TIME = 0x17;
    private static final int GENERALIZED_TIME = 0x18;
    private static final int SEQUENCE = 0x30;

    private DerivedCertificate() {}

    static X509Certificate create(DerivedIdentity owner, KeyPair keys) throws GeneralSecurityException {
        byte[] ed25519 = Der.of(SEQUENCE, Der.of(OBJECT_ID, new byte[] {43, 101, 112})); // 1.3.101.112
        byte[] subject = new X500Principal(BEFORE_LABEL + owner.label() + AFTER_LABEL).getEncoded();
        byte[] always = Der.of(
                SEQUENCE,
                Der.of(UTC_TIME, "700101000000Z".getBytes(UTF_8)),
                Der.of(GENERALIZED_TIME, "99991231235959Z".getBytes(UTF_8)));
        byte[] serial = Der.of(INTEGER, new byte[] {1});
        byte[] content = Der.of(
                SEQUENCE,
                serial,
                ed25519,
                subject,
                always,
                subject,
                keys.getPublic().getEncoded());
        byte[] signature = Der.of(BIT_STRING, new byte[1], Ed25519.sign(keys.getPrivate(), content));
        return (X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(Der.of(SEQUENCE, content, ed25519, signature)));
    }

    /** {@return the identity that a certificate claims; null if it is not a certificate of this kind} */
    static @Nullable DerivedIdentity owner(X509Certificate certificate) {
        String subject = certificate.getSubjectX500Principal().getName();
        return subject.startsWith(BEFORE_LABEL) && subject.endsWith(AFTER_LABEL)
                ? DerivedIdentity.ofLabel(
                        subject.substring(BEFORE_LABEL.length(), subject.length() - AFTER_LABEL.length()))
                : null;
    }
}
