package dev.multipaxos.operator.backup;

import dev.multipaxos.operator.BackupKeys;
import javax.crypto.SecretKey;
import org.jspecify.annotations.Nullable;

/** The value of {@link BackupKeys#clearText}. */
public enum ClearText implements BackupKeys {
    CHOSEN;

    @Override
    public @Nullable String current() {
        return null;
    }

    @Override
    public @Nullable SecretKey key(String id) {
        return null;
    }

    /** {@return the keys that encrypt a backup; null if it is written in clear text} */
    public static @Nullable BackupKeys toNull(@Nullable BackupKeys keys) {
        return keys instanceof ClearText ? null : keys;
    }

    @Override
    public String toString() {
        return "BackupKeys.clearText()";
    }
}
