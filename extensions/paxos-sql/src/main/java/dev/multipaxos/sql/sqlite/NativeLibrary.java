package dev.multipaxos.sql.sqlite;

import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.UnpackDirectory;
import java.nio.file.Path;
import org.sqlite.SQLiteJDBCLoader;

/**
 * Loads the driver's native library from a directory that is deleted at once. The driver itself deletes its copy only
 * at a normal exit, so every killed process would leave one behind.
 */
public final class NativeLibrary {
    private static final OneLineLog LOG = OneLineLog.of(NativeLibrary.class);
    private static final String UNPACK_PROPERTY = "org.sqlite.tmpdir";

    private static boolean hasTried; // guarded by SQLiteJDBCLoader.class

    private NativeLibrary() {}

    /** Tries to load the library. After a failure, the driver tries again for the first connection, and reports why. */
    @SuppressWarnings("LockOnNonEnclosingClassLiteral") // The driver reads the property under this lock.
    public static void load() {
        synchronized (SQLiteJDBCLoader.class) {
            if (hasTried) {
                return;
            }
            hasTried = true;
            String configured = System.getProperty(UNPACK_PROPERTY);
            try (UnpackDirectory directory = UnpackDirectory.in(Path.of(parent()))) {
                System.setProperty(UNPACK_PROPERTY, directory.path().toString());
                SQLiteJDBCLoader.initialize();
            } catch (Exception e) {
                LOG.debug("SQLite's native library cannot be loaded from a directory of its own", e);
            } finally {
                if (configured == null) {
                    System.clearProperty(UNPACK_PROPERTY);
                } else {
                    System.setProperty(UNPACK_PROPERTY, configured);
                }
            }
        }
    }

    /** {@return the directory below which the library is unpacked} */
    static String parent() {
        return System.getProperty(UNPACK_PROPERTY, System.getProperty("java.io.tmpdir"));
    }
}
