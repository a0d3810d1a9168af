package dev.multipaxos.transport.netty.tls;

import java.net.Socket;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.EdECPublicKey;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Trusts a peer whose public key is the one that a secret or token of this side expects for the peer's identity. The
 * handshake then proves that the peer has the private key. Only members accept connections.
 */
final class SharedKeyTrustManager extends X509ExtendedTrustManager {

    private final List<? extends SharedKey> keys;

    SharedKeyTrustManager(List<? extends SharedKey> keys) {
        this.keys = keys;
    }

    private DerivedIdentity check(X509Certificate[] chain) throws CertificateException {
        DerivedIdentity peer = DerivedCertificate.owner(chain[0]);
        if (peer == null) {
            throw new CertificateException("it has the certificate " + CertificateNames.subject(chain[0])
                    + ", but this side uses a secret or token: configure both sides in the same way");
        } else if (!isExpected(peer, chain[0].getPublicKey())) {
            throw new CertificateException(
                    peer.equals(DerivedIdentity.MEMBER)
                            ? SharedKeyContext.mismatch("its secret is not accepted", keys.getFirst())
                            : "the token of " + peer.name() + " was created from another secret than this side's");
        }
        return peer;
    }

    private boolean isExpected(DerivedIdentity peer, PublicKey shown) {
        return shown instanceof EdECPublicKey key
                && key.getParams().getName().equals("Ed25519")
                && keys.stream().anyMatch(own -> MessageDigest.isEqual(own.publicKeyOf(peer), Ed25519.bytes(key)));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        check(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        String problem = check(chain).noNode();
        if (problem != null) {
            throw new CertificateException(problem);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        checkClientTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        checkServerTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        checkClientTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        checkServerTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
