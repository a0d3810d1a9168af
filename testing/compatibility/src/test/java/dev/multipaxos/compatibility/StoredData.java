package dev.multipaxos.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.tukaani.xz.XZInputStream;

/**
 * A directory that an earlier version has written. {@code src/test/resources/stored/README.md} describes the archives.
 *
 * @param archive the name of the archive, without its extension
 * @param name the directory in the archive
 */
record StoredData(String archive, String name) {

    private static final Path ARCHIVES = Path.of("src/test/resources/stored");

    /** {@return the directories of an archive that directly contain a file} */
    static List<StoredData> with(String file, String archive) throws IOException {
        List<StoredData> found = new ArrayList<>();
        try (TarArchiveInputStream in = open(archive)) {
            for (TarArchiveEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                String[] parts = entry.getName().split("/", 2);
                if (parts[1].equals(file)) {
                    found.add(new StoredData(archive, parts[0]));
                }
            }
        }
        return found;
    }

    private static TarArchiveInputStream open(String archive) throws IOException {
        byte[] compressed = Files.readAllBytes(ARCHIVES.resolve(archive + ".tar.xz"));
        return new TarArchiveInputStream(new XZInputStream(new ByteArrayInputStream(compressed)), UTF_8.name());
    }

    /** Copies the content of this directory into an existing directory. */
    void extractTo(Path directory) throws IOException {
        boolean isFound = false;
        try (TarArchiveInputStream in = open(archive)) {
            for (TarArchiveEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                String[] parts = entry.getName().split("/", 2);
                if (!parts[0].equals(name)) {
                    continue;
                }
                isFound = true;
                if (entry.isDirectory()) {
                    Files.createDirectories(resolve(directory, parts[1]));
                } else {
                    Files.copy(in, resolve(directory, parts[1]));
                }
            }
        }
        if (!isFound) {
            throw new IOException("there is no " + this);
        }
    }

    /** A URI keeps the UTF-8 bytes of a name, even if the locale limits the JVM's file names to ASCII. */
    private static Path resolve(Path directory, String file) {
        return Path.of(
                URI.create(directory.toUri() + URLEncoder.encode(file, UTF_8).replace("%2F", "/")));
    }

    @Override
    public String toString() {
        return name + " of " + archive;
    }
}
