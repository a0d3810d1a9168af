package dev.multipaxos.ranges.backup;

import dev.multipaxos.operator.BackupKeys;
import java.util.Arrays;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** A single key, in which every byte has the same value. */
public record OneKey(String current, int filling, boolean requiresEncryption) implements BackupKeys {

    @Override
    public @Nullable SecretKey key(String id) {
        byte[] bytes = new byte[32];
        Arrays.fill(bytes, (byte) filling);
        return id.equals(current) ? new SecretKeySpec(bytes, "AES") : null;
    }
}
