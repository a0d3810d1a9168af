package dev.multipaxos.transport.netty.tls;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.ECKey;
import java.security.interfaces.EdECKey;
import java.security.interfaces.RSAKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;

/** Parses private keys and matches them with certificates. */
final class PrivateKeys {

    static final String SUPPORTED = "Supported keys are RSA, EC (P-256, P-384, P-521) and Ed25519";

    private PrivateKeys() {}

    /**
     * Parses a key in PKCS#8 or in OpenSSL's traditional formats.
     *
     * @param counterpart the matching public key; it supplies the algorithm, which the traditional formats omit
     * @throws GeneralSecurityException if the bytes are not a key of that algorithm
     */
    static PrivateKey parse(byte[] encoded, PublicKey counterpart) throws GeneralSecurityException {
        KeyFactory factory = KeyFactory.getInstance(counterpart.getAlgorithm());
        try {
            return factory.generatePrivate(new PKCS8EncodedKeySpec(encoded));
        } catch (InvalidKeySpecException notPkcs8) {
            byte[] info = counterpart.getEncoded();
            byte[] algorithm = Der.element(info, Der.contentStart(info, 0));
            byte[] wrapped = Der.of(0x30, Der.of(0x02, new byte[1]), algorithm, Der.of(0x04, encoded));
            return factory.generatePrivate(new PKCS8EncodedKeySpec(wrapped));
        }
    }

    /**
     * Returns whether two keys form a pair.
     *
     * @throws GeneralSecurityException if Java cannot sign with the key, for example because of its curve
     */
    static boolean matches(PrivateKey key, PublicKey counterpart) throws GeneralSecurityException {
        if (counterpart instanceof RSAKey rsa) {
            return key instanceof RSAKey own && own.getModulus().equals(rsa.getModulus());
        }
        String algorithm = counterpart instanceof EdECKey
                ? "EdDSA"
                : counterpart instanceof ECKey ? "SHA256withECDSA" : "SHA256with" + counterpart.getAlgorithm();
        Signature signer = Signature.getInstance(algorithm);
        signer.initSign(key);
        signer.update((byte) 1);
        byte[] signature = signer.sign();
        Signature verifier = Signature.getInstance(algorithm);
        verifier.initVerify(counterpart);
        verifier.update((byte) 1);
        return verifier.verify(signature);
    }
}
