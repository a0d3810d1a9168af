package dev.multipaxos.transport.netty.tls;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The key and the certificates of a node or client.
 *
 * @param key this process's private key
 * @param chain this process's certificate, followed by its intermediates; each certificate is issued by the next in the
 *     list
 * @param authorities the trusted CA certificates
 */
public record Credentials(PrivateKey key, List<X509Certificate> chain, List<X509Certificate> authorities) {

    /** Prefers certificates that are valid now, and among those the one that expires last. */
    private static final Comparator<X509Certificate> BY_VALIDITY =
            Comparator.comparing(Credentials::isValidNow).thenComparing(X509Certificate::getNotAfter);

    public Credentials {
        chain = List.copyOf(chain);
        authorities = List.copyOf(authorities);
    }

    /**
     * Builds the chain from a bundle in any order. Roots, unrelated certificates and superseded certificates are left
     * out.
     *
     * @param own a certificate that belongs to {@code key}; if the bundle contains a renewed version of this
     *     certificate, that version is used instead
     */
    static Credentials of(
            PrivateKey key, X509Certificate own, List<X509Certificate> bundle, List<X509Certificate> authorities) {
        List<X509Certificate> chain = new ArrayList<>();
        Optional<X509Certificate> next = bundle.stream()
                .filter(other -> other.getPublicKey().equals(own.getPublicKey())
                        && CertificateNames.text(other).equals(CertificateNames.text(own)))
                .max(BY_VALIDITY);
        // A cross-signed intermediate has several issuers, and perhaps only one of them is trusted.
        Comparator<X509Certificate> preference = Comparator.comparing(
                        (X509Certificate issuer) -> leadsToAuthority(issuer, bundle, authorities, new HashSet<>()))
                .thenComparing(BY_VALIDITY);
        while (next.isPresent()) {
            X509Certificate last = next.get();
            chain.add(last);
            // Once the chain has reached a trusted CA, further certificates help only peers that trust a different CA.
            // Such certificates are added only if they are currently valid.
            boolean isOptional =
                    chain.stream().anyMatch(link -> authority(link, authorities).isPresent());
            next = bundle.stream()
                    .filter(issuer -> !chain.contains(issuer) && issued(issuer, last) && !issued(issuer, issuer))
                    .filter(issuer -> !isOptional || isValidNow(issuer))
                    .max(preference);
        }
        return new Credentials(key, chain, authorities);
    }

    /** {@return this process's certificate} */
    public X509Certificate certificate() {
        return chain.get(0);
    }

    /** {@return the chain up to the first trusted authority, followed by that authority if there is one} */
    List<X509Certificate> trustPath() {
        List<X509Certificate> path = new ArrayList<>();
        for (X509Certificate link : chain) {
            path.add(link);
            Optional<X509Certificate> authority = authority(link, authorities);
            if (authority.isPresent()) {
                path.add(authority.get());
                break;
            }
        }
        return path.stream().distinct().toList();
    }

    private static Optional<X509Certificate> authority(X509Certificate certificate, List<X509Certificate> authorities) {
        return authorities.stream()
                .filter(authority -> issued(authority, certificate))
                .max(BY_VALIDITY);
    }

    private static boolean leadsToAuthority(
            X509Certificate certificate,
            List<X509Certificate> bundle,
            List<X509Certificate> authorities,
            Set<X509Certificate> visited) {
        if (!visited.add(certificate) || !isValidNow(certificate)) {
            return false;
        }
        return authority(certificate, authorities).isPresent()
                || bundle.stream()
                        .anyMatch(issuer ->
                                issued(issuer, certificate) && leadsToAuthority(issuer, bundle, authorities, visited));
    }

    private static boolean issued(X509Certificate issuer, X509Certificate certificate) {
        if (!issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
            return false;
        }
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false; // a different CA with the same name
        }
    }

    private static boolean isValidNow(X509Certificate certificate) {
        Instant now = Instant.now();
        return !now.isBefore(certificate.getNotBefore().toInstant())
                && !now.isAfter(certificate.getNotAfter().toInstant());
    }
}
