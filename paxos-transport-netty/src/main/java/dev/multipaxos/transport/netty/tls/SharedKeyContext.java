package dev.multipaxos.transport.netty.tls;

import dev.multipaxos.transport.netty.io.OwnThread;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;

/** TLS 1.3 with keys from a list of secrets or tokens. The first one is presented, and all of them are accepted. */
public final class SharedKeyContext extends TlsContext {

    private final SharedKey presented;
    private final SslEngines engines;

    /** Derives the keys. The parameters are those of {@link Certificates#load}. */
    public static SharedKeyContext load(List<? extends SharedKey> keys, TlsPolicy policy, String threadPrefix)
            throws IOException {
        return OwnThread.call(threadPrefix + "-start", () -> new SharedKeyContext(keys, policy, threadPrefix));
    }

    private SharedKeyContext(List<? extends SharedKey> keys, TlsPolicy policy, String threadPrefix) throws IOException {
        super(policy, threadPrefix);
        presented = keys.getFirst();
        try {
            KeyPair pair = Ed25519.keys(presented.seed());
            List<X509Certificate> chain = List.of(DerivedCertificate.create(presented.identity(), pair));
            engines = new SslEngines(pair.getPrivate(), chain, new SharedKeyTrustManager(keys), "TLSv1.3");
        } catch (GeneralSecurityException | IllegalStateException e) {
            throw new IOException("cannot set up TLS with the secret or token: " + e.getMessage(), e);
        }
    }

    /** {@return the explanation of a handshake that has failed because the two sides do not share a secret} */
    static String mismatch(String what, SharedKey own) {
        return what
                + (own instanceof Token
                        ? ": this side's token was created from another secret. Check the address, or get a new token"
                        : ": the two sides have different secrets. Check the address and the secret. During a"
                                + " rotation, each side must list the other side's first secret");
    }

    @Override
    SslEngines engines() {
        return engines;
    }

    @Override
    PeerIdentity identify(X509Certificate trusted) {
        return Objects.requireNonNull(DerivedCertificate.owner(trusted));
    }

    @Override
    String explainDistrust(String alert) {
        return presented instanceof Token
                ? "it does not accept this side's token, which was created from another secret: get a new token"
                : "it does not accept this side's secret: it has another secret, a token of another secret, or"
                        + " certificates";
    }
}
