package dev.multipaxos.transport.netty.tls;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.spec.EdECPrivateKeySpec;
import java.security.spec.NamedParameterSpec;
import java.util.Arrays;

/** Turns 32 bytes into an Ed25519 key pair, as RFC 8032 specifies, with the JDK's provider. */
final class Ed25519 {
    static final int KEY_BYTES = 32;

    private static final String ALGORITHM = "Ed25519";

    private Ed25519() {}

    /**
     * {@return the pair of a private key} The JDK computes a public key only in its generator, so the generator gets
     * the private key as its random bytes. No specification promises that it uses them unchanged, so one signature
     * checks the result.
     */
    static KeyPair keys(byte[] seed) {
        try {
            PrivateKey key = KeyFactory.getInstance(ALGORITHM)
                    .generatePrivate(new EdECPrivateKeySpec(NamedParameterSpec.ED25519, seed));
            PublicKey publicKey = publicKey(seed);
            byte[] message = publicKey.getEncoded();
            Signature check = Signature.getInstance(ALGORITHM);
            check.initVerify(publicKey);
            check.update(message);
            if (!check.verify(sign(key, message))) {
                throw new GeneralSecurityException("its public key does not belong to the private key");
            }
            return new KeyPair(publicKey, key);
        } catch (GeneralSecurityException e) {
            throw unsupported(e);
        }
    }

    /** {@return the public key of {@link #keys}, without the check} */
    static PublicKey publicKey(byte[] seed) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance(ALGORITHM);
            generator.initialize(NamedParameterSpec.ED25519, new FixedBytes(seed));
            return generator.generateKeyPair().getPublic();
        } catch (GeneralSecurityException e) {
            throw unsupported(e);
        }
    }

    /** {@return the 32 bytes of a public key, which end its X.509 encoding} */
    static byte[] bytes(PublicKey key) {
        byte[] encoded = key.getEncoded();
        return Arrays.copyOfRange(encoded, encoded.length - KEY_BYTES, encoded.length);
    }

    static byte[] sign(PrivateKey key, byte[] message) throws GeneralSecurityException {
        Signature signature = Signature.getInstance(ALGORITHM);
        signature.initSign(key);
        signature.update(message);
        return signature.sign();
    }

    static IllegalStateException unsupported(GeneralSecurityException cause) {
        return new IllegalStateException(
                "the security provider of this JVM cannot derive TLS keys from a secret or token (" + cause.getMessage()
                        + "): use the JDK's own providers, or certificates (Tls.pem)",
                cause);
    }

    private static final class FixedBytes extends SecureRandom {
        private static final long serialVersionUID = 1;

        private final byte[] seed;

        FixedBytes(byte[] seed) {
            this.seed = seed;
        }

        @Override
        public void nextBytes(byte[] bytes) {
            System.arraycopy(seed, 0, bytes, 0, Math.min(seed.length, bytes.length));
        }
    }
}
