package dev.multipaxos.storage.crypto;

import dev.multipaxos.spi.EncryptionStatus;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Records which keys each segment and snapshot uses, from the creation of the file until it is deleted. A snapshot's
 * file is renamed when its verification state ({@code SnapshotName.Kind}) changes. This class therefore always
 * identifies a snapshot by the name that its file had while it was being written ({@code SnapshotName.unfinishedFile}).
 * Thread-safe.
 */
public final class FileKeys {

    /** The placeholder for the key id of unencrypted data. A real key id is never empty. */
    private static final String CLEAR = "";

    private final Map<String, List<String>> byFile = new ConcurrentHashMap<>();
    private final boolean isEnabled;

    /**
     * Creates an instance. If the storage has no keys, there is no key usage to report, so the instance is disabled and
     * records no files.
     */
    FileKeys(boolean isEnabled) {
        this.isEnabled = isEnabled;
    }

    public void addSegment(String file, SegmentKeys keys) {
        put(file, keys.copiedUpTo() == 0 ? List.of(id(keys.own())) : List.of(id(keys.copied()), id(keys.own())));
    }

    public void addSnapshot(String file, @Nullable Encryption how) {
        put(file, List.of(id(how)));
    }

    private void put(String file, List<String> ids) {
        if (isEnabled) {
            byFile.put(file, ids);
        }
    }

    private static String id(@Nullable Encryption how) {
        return how == null ? CLEAR : how.keyId();
    }

    /** Forgets a file that no longer holds any data. */
    public void remove(String file) {
        byFile.remove(file);
    }

    /**
     * {@return whether any part of a file was written with a key other than the given key} A null key stands for no
     * encryption.
     */
    boolean usesOtherKey(String file, @Nullable String key) {
        String wanted = key == null ? CLEAR : key;
        return byFile.getOrDefault(file, List.of()).stream().anyMatch(id -> !id.equals(wanted));
    }

    /** {@return the ids of the keys that the files need} */
    NavigableSet<String> needed() {
        NavigableSet<String> needed = new TreeSet<>();
        byFile.values().forEach(needed::addAll);
        needed.remove(CLEAR);
        return needed;
    }

    EncryptionStatus status(@Nullable String currentKey, String problem) {
        String current = currentKey == null ? CLEAR : currentKey;
        int unencrypted = 0;
        int oldKey = 0;
        for (List<String> ids : byFile.values()) {
            unencrypted += currentKey != null && ids.contains(CLEAR) ? 1 : 0;
            oldKey += ids.stream().anyMatch(id -> !id.equals(CLEAR) && !id.equals(current)) ? 1 : 0;
        }
        return new EncryptionStatus(current, unencrypted, oldKey, List.copyOf(needed()), problem);
    }
}
