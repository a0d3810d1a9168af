package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.wire.stored.CheckpointManifest;
import dev.multipaxos.wire.stored.CheckpointManifest.Item;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The files of one save, with their hashes. The next save reads only the files that it does not share with this one.
 * A shared file keeps its first hash, so corruption of that file never becomes part of a valid save.
 *
 * @param root the directory that has the files
 * @param checksums the CRC-32C of each file of the manifest
 * @param modified when each file of the manifest was last written, as of its hash
 * @param unsynced the files that no earlier save has made durable
 */
record SavedFiles(
        Path root, CheckpointManifest manifest, List<Integer> checksums, List<FileTime> modified, List<Path> unsynced) {

    static final String RULE = "A linked file must never change in place: copy such a file in `save` and in `load`";

    /** Describes files whose hashes are known, and checks that all of them exist with their sizes. */
    static SavedFiles of(Path root, CheckpointManifest manifest, List<Integer> checksums) throws IOException {
        List<FileTime> modified = new ArrayList<>();
        for (Item item : manifest.files()) {
            BasicFileAttributes found = attributes(root.resolve(item.name()));
            if (found.size() != item.bytes()) {
                throw new IOException(root.resolve(item.name()) + " has changed its size. " + RULE);
            }
            modified.add(found.lastModifiedTime());
        }
        for (String directory : manifest.directories()) {
            attributes(root.resolve(directory));
        }
        return new SavedFiles(root, manifest, checksums, modified, List.of());
    }

    /**
     * Lists and hashes a new save.
     *
     * @param isCorrupt whether a file of the previous save is known to differ from its hash, so that all must be read
     * @throws IOException if it cannot reach another member as it is, or if it links a file that has changed
     */
    static SavedFiles scan(Path root, @Nullable SavedFiles previous, boolean isCorrupt, BooleanSupplier isAbandoned)
            throws IOException {
        if (!Files.isDirectory(root, LinkOption.NOFOLLOW_LINKS)) {
            throw invalid("`save` has deleted or replaced the directory " + root);
        }
        Map<String, Integer> indexes = new HashMap<>();
        for (int i = 0; previous != null && i < previous.modified.size(); i++) {
            indexes.put(previous.manifest.files().get(i).name(), i);
        }
        List<Item> items = new ArrayList<>();
        List<Integer> checksums = new ArrayList<>();
        List<FileTime> modified = new ArrayList<>();
        List<Path> unsynced = new ArrayList<>();
        for (Path file : Directories.files(root)) {
            String name = nameOf(root, file);
            BasicFileAttributes found = attributes(file);
            if (!found.isRegularFile()) {
                throw invalid("`save` has written " + file + ", which is no regular file. Use hard links or copies");
            }
            modified.add(found.lastModifiedTime());
            int index = indexes.getOrDefault(name, -1);
            SavedFiles sharing = previous != null && index >= 0 && previous.shares(name, file) ? previous : null;
            if (sharing != null && !isCorrupt && sharing.isUntouched(index, found)) {
                items.add(sharing.manifest.files().get(index));
                checksums.add(sharing.checksums.get(index));
                continue;
            }
            ContentDigest digest = ContentDigest.of(file, isAbandoned);
            items.add(new Item(name, digest.bytes(), digest.finish()));
            checksums.add(digest.crc());
            unsynced.add(file);
            if (sharing != null
                    && !items.getLast().equals(sharing.manifest.files().get(index))) {
                throw invalid("`save` has linked " + name + ", which has changed since the last save. "
                        + (sharing.isUntouched(index, found)
                                ? "The disk may have corrupted it, so rebuild this replica from the others"
                                : RULE));
            }
        }
        List<String> directories = new ArrayList<>();
        for (Path directory : Directories.directories(root)) {
            directories.add(nameOf(root, directory));
        }
        return new SavedFiles(root, CheckpointManifest.exact(items, directories), checksums, modified, unsynced);
    }

    private static String nameOf(Path root, Path entry) throws IOException {
        String name = root.relativize(entry).toString().replace(File.separatorChar, '/');
        if (name.indexOf('\uFFFD') >= 0) { // Java could not decode the name, so no member could reproduce it.
            throw invalid("`save` has written a name that is not valid in this process's locale: " + entry
                    + ". Use a UTF-8 locale");
        }
        return name;
    }

    private static StorageException invalid(String problem) {
        return new StorageException(StorageException.Code.IO_FAILED, problem, null);
    }

    private static BasicFileAttributes attributes(Path file) throws IOException {
        return Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    }

    private boolean shares(String name, Path file) throws IOException {
        Path own = root.resolve(name);
        return Files.exists(own) && Files.isSameFile(own, file);
    }

    private boolean isUntouched(int index, BasicFileAttributes found) {
        return found.size() == manifest.files().get(index).bytes()
                && found.lastModifiedTime().equals(modified.get(index));
    }

    /** {@return what has happened to a file since it was hashed, as far as its attributes show; empty if nothing} */
    String problem(int index) {
        Path file = root.resolve(manifest.files().get(index).name());
        try {
            return isUntouched(index, attributes(file)) ? "" : file + " was written to. " + RULE;
        } catch (IOException e) {
            return FileErrors.explain(e);
        }
    }

    List<Path> paths() {
        return manifest.files().stream().map(item -> root.resolve(item.name())).toList();
    }

    /** Makes the files and all names durable. */
    void sync() throws IOException {
        for (Path file : unsynced) {
            Directories.sync(file);
        }
        for (String directory : manifest.directories()) {
            Directories.sync(root.resolve(directory));
        }
        Directories.sync(root);
    }

    SavedFiles movedTo(Path directory) {
        return new SavedFiles(directory, manifest, checksums, modified, List.of());
    }
}
