package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.stored.CheckpointManifest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The immutable files of the state machine's store. An incoming checkpoint may reuse them instead of downloading
 * identical files. Owned by the transfer thread.
 */
final class LocalFiles {
    private final Map<Long, List<Path>> bySize = new HashMap<>();

    /**
     * The hashes computed so far. Without this cache, a local file would be read again for each wanted file of the same
     * size.
     */
    private final Map<Path, Bytes> hashes = new HashMap<>();

    LocalFiles(List<Path> files) {
        // The length of a file that has been deleted is 0.
        files.forEach(file -> bySize.computeIfAbsent(file.toFile().length(), size -> new ArrayList<>())
                .add(file));
    }

    /** {@return the files that may have the wanted content, with a file of the same name first} */
    List<Path> candidates(CheckpointManifest.Item wanted) {
        // Never reuse an empty local file, because the storage engine may have just begun to write it.
        return wanted.bytes() == 0
                ? List.of()
                : bySize.getOrDefault(wanted.bytes(), List.of()).stream()
                        .filter(file ->
                                hashes.getOrDefault(file, wanted.sha256()).equals(wanted.sha256()))
                        .sorted(Comparator.comparing(file -> !file.endsWith(wanted.name())))
                        .toList();
    }

    void hashed(Path file, Bytes sha256) {
        hashes.put(file, sha256);
    }
}
