package dev.multipaxos.rocksdb;

import dev.multipaxos.util.FileChanges;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.UnpackDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/** Loads RocksDB's native library without leaving a file behind. Thread-safe. */
final class NativeLibrary {
    private static final OneLineLog LOG = OneLineLog.of(NativeLibrary.class);

    /** RocksDB's own setting for the directory into which the library is unpacked. */
    private static final String VARIABLE = "ROCKSDB_SHAREDLIB_DIR";

    private static boolean isLoaded; // guarded by the class

    private NativeLibrary() {}

    static synchronized void load() throws IOException {
        if (isLoaded) {
            return;
        }
        if (RocksDB.rocksdbVersion() == null) {
            unpackAndLoad();
        } else {
            deleteTemporaryCopy();
        }
        isLoaded = true;
    }

    private static void unpackAndLoad() throws IOException {
        String configured = System.getenv(VARIABLE);
        Path parent =
                Path.of(configured == null || configured.isEmpty() ? System.getProperty("java.io.tmpdir") : configured);
        try (UnpackDirectory directory = UnpackDirectory.in(parent)) {
            NativeLibraryLoader.getInstance().loadLibrary(directory.path().toString());
        } catch (IOException | UnsatisfiedLinkError e) {
            // An installation on java.library.path needs no directory.
            if (!(e instanceof IOException) || !loadInstalled()) {
                throw new IOException(
                        "RocksDB's native library cannot be loaded from " + parent + ": " + e + ". If that directory is"
                                + " missing, full, read-only or mounted with noexec, set the environment variable "
                                + VARIABLE + " to a writable directory that allows programs to run",
                        e);
            }
        }
        RocksDB.loadLibrary(); // This finds the loaded library, and unpacks nothing.
    }

    @SuppressWarnings("restricted") // RocksDB needs native access in any case.
    private static boolean loadInstalled() {
        for (String name :
                List.of(Environment.getSharedLibraryName("rocksdb"), Environment.getJniLibraryName("rocksdb"))) {
            try {
                System.loadLibrary(name);
                return true;
            } catch (UnsatisfiedLinkError e) {
                LOG.debug("{} is not installed", name, e);
            }
        }
        return false;
    }

    /**
     * Deletes the file that RocksDB has unpacked if the application loaded the library first, for example to create a
     * comparator. Only Linux tells which file that is.
     */
    private static void deleteTemporaryCopy() {
        Path mappings = Path.of("/proc/self/maps");
        try {
            if (Files.exists(mappings)) {
                Path temporary = Path.of(System.getProperty("java.io.tmpdir")).toRealPath();
                Matcher copy = Pattern.compile(
                                " " + Pattern.quote(temporary + "/") + "(librocksdbjni[0-9]+\\.so)$", Pattern.MULTILINE)
                        .matcher(new String(Files.readAllBytes(mappings), StandardCharsets.UTF_8));
                if (copy.find()) {
                    FileChanges.deleteIfExists(temporary.resolve(copy.group(1)));
                }
            }
        } catch (IOException e) {
            LOG.debug("the temporary copy of RocksDB's native library stays until the process exits", e);
        }
    }
}
