package dev.multipaxos.transport.netty.tls;

import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * A key and certificates in PEM files. This process's certificate is found by matching each certificate against the
 * key, so the order of the certificates does not matter. Several of the paths may be the same file.
 */
public record PemFiles(Path certificates, Path key, Path authorities) implements TlsFiles {

    @Override
    public List<Path> paths() {
        return List.of(certificates, key, authorities);
    }

    @Override
    public Path certificateFile() {
        return certificates;
    }

    @Override
    public Path authorityFile() {
        return authorities;
    }

    @Override
    public Credentials read(List<byte[]> contents) throws IOException {
        List<X509Certificate> bundle = new PemFile(certificates, contents.get(0)).certificates();
        List<Bytes> keys = new PemFile(key, contents.get(1)).keys();
        List<X509Certificate> trusted = new PemFile(authorities, contents.get(2)).certificates();
        X509Certificate likeliest = bundle.stream()
                .filter(certificate -> certificate.getBasicConstraints() < 0)
                .findFirst()
                .orElse(bundle.get(0));
        IOException failure = mismatch(likeliest);
        for (X509Certificate certificate : bundle) {
            for (Bytes encoded : keys) {
                try {
                    PrivateKey own = PrivateKeys.parse(encoded.toArray(), certificate.getPublicKey());
                    if (PrivateKeys.matches(own, certificate.getPublicKey())) {
                        return Credentials.of(own, certificate, bundle, trusted);
                    }
                } catch (GeneralSecurityException e) {
                    if (certificate.equals(likeliest)) {
                        failure = unusable(certificate, e);
                    }
                }
            }
        }
        throw failure;
    }

    private IOException mismatch(X509Certificate certificate) {
        return new IOException("the key does not belong to the certificate of " + CertificateNames.subject(certificate)
                + ": no certificate in " + certificates + " was issued for the key in " + key
                + ". Use a certificate and a key that were created together");
    }

    private IOException unusable(X509Certificate certificate, GeneralSecurityException cause) {
        return new IOException(
                key + " has no key of the kind that " + certificates + " needs ("
                        + certificate.getPublicKey().getAlgorithm() + "), or Java does not support the key: "
                        + cause.getMessage() + ". " + PrivateKeys.SUPPORTED,
                cause);
    }
}
