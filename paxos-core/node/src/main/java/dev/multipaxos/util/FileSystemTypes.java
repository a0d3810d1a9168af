package dev.multipaxos.util;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Finds out which kind of file system holds a directory. */
public final class FileSystemTypes {

    private FileSystemTypes() {}

    /**
     * {@return the type, such as {@code ext4}; empty if it cannot be determined} If the directory does not exist yet,
     * the nearest parent that exists counts.
     */
    public static String of(Path directory) {
        Path path = directory.toAbsolutePath();
        while (Files.notExists(path) && path.getParent() != null) {
            path = path.getParent();
        }
        try {
            return Files.getFileStore(path).type();
        } catch (IOException e) {
            // A chroot may have no mount table. If the directory itself is at fault, opening it reports that.
            OneLineLog.of(FileSystemTypes.class).debug("the file system of {} is unknown", path, e);
            return "";
        }
    }
}
