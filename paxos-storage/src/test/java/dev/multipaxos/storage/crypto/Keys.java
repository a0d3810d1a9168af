package dev.multipaxos.storage.crypto;

import dev.multipaxos.storage.StorageKeys;
import java.io.IOException;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** A key source that a test can modify. */
public final class Keys implements StorageKeys {
    public final Map<String, SecretKey> keys = new TreeMap<>();

    public @Nullable String current;

    public @Nullable IOException failure; // if set, every call throws it

    /** Creates keys with the given ids. The last one is used for new files. */
    public Keys(String... ids) {
        for (String id : ids) {
            add(id, id.hashCode());
        }
    }

    public void add(String id, long seed) {
        byte[] bytes = new byte[Keyring.KEY_BYTES];
        new SplittableRandom(seed).nextBytes(bytes);
        keys.put(id, new SecretKeySpec(bytes, "AES"));
        current = id;
    }

    @Override
    public @Nullable String current() throws IOException {
        fail();
        return current;
    }

    @Override
    public @Nullable SecretKey key(String id) throws IOException {
        fail();
        return keys.get(id);
    }

    private void fail() throws IOException {
        if (failure != null) {
            throw failure;
        }
    }
}
