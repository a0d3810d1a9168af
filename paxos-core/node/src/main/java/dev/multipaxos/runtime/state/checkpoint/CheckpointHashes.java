package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.util.Directories;
import dev.multipaxos.wire.stored.CheckpointManifest;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The hashes of a checkpoint's files. They outlive the checkpoint, so that the next one reads only the files that
 * differ in name, inode, size or time. A file that is corrupted later keeps its first hash, which its readers check.
 */
final class CheckpointHashes {
    static final CheckpointHashes NONE = new CheckpointHashes();

    private record Version(String name, @Nullable Object inode, long bytes, FileTime modified) {}

    private record Hash(CheckpointManifest.Item item, int crc) {}

    private final Map<Version, Hash> hashes = new LinkedHashMap<>();
    private final List<Path> changed = new ArrayList<>();

    private CheckpointHashes() {}

    /** {@return the hashes of the next checkpoint} */
    CheckpointHashes next(Path root, BooleanSupplier isAbandoned) throws IOException {
        CheckpointHashes next = new CheckpointHashes();
        for (Path file : Directories.files(root)) {
            String name = root.relativize(file).toString().replace(File.separatorChar, '/');
            BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
            Version version = new Version(name, found.fileKey(), found.size(), found.lastModifiedTime());
            Hash hash = hashes.get(version);
            if (hash == null) {
                ContentDigest digest = ContentDigest.of(file, isAbandoned);
                hash = new Hash(new CheckpointManifest.Item(name, digest.bytes(), digest.finish()), digest.crc());
                next.changed.add(file);
            }
            next.hashes.put(version, hash);
        }
        return next;
    }

    /** {@return the files that were read} */
    List<Path> changed() {
        return List.copyOf(changed);
    }

    CheckpointManifest manifest() {
        return new CheckpointManifest(hashes.values().stream().map(Hash::item).toList());
    }

    /** {@return the CRC-32C of each file of the manifest} */
    List<Integer> checksums() {
        return hashes.values().stream().map(Hash::crc).toList();
    }
}
