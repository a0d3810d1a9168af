package dev.multipaxos.crypto;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Makes the JVM compile AES-GCM. The JDK uses the processor's instructions for it only in code from the optimizing
 * compiler, and is many times slower without them. That compiler starts after thousands of calls, which a file of large
 * parts would reach only after gigabytes.
 */
final class CipherWarmUp {
    private static final int CALLS = 30_000;
    private static final int BYTES = 40; // Two whole blocks and a partial one.

    private static boolean isDone; // guarded by the class

    private CipherWarmUp() {}

    /** Encrypts zeros for about a tenth of a second, once per process. */
    static synchronized void run(String transformation) throws GeneralSecurityException {
        if (isDone) {
            return;
        }
        Cipher cipher = Cipher.getInstance(transformation);
        SecretKey key = new SecretKeySpec(new byte[32], "AES");
        byte[] plain = new byte[BYTES];
        for (int call = 0; call < CALLS; call++) {
            byte[] nonce = ByteBuffer.allocate(12).putInt(call).array();
            cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(128, nonce));
            cipher.doFinal(plain, 0, call % BYTES);
        }
        isDone = true;
    }
}
