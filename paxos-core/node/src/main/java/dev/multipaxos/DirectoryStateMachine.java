package dev.multipaxos;

import dev.multipaxos.runtime.state.checkpoint.CapturedSave;
import dev.multipaxos.runtime.state.checkpoint.StoreDirectory;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that keeps its data in its own files, saves them to a directory, and loads them from one. After a
 * start, the library loads the last save, and replays the log after it. The live files therefore need no fsync, no slot
 * number and none of the library's data. On hosts, declare the type with {@link GroupType#ofDirectories}. See {@code
 * docs/guide/directories.md}.
 *
 * <p><b>A linked file must never change in place.</b> A save shares its files with the live data through hard links. In
 * both {@link #save} and {@link #load}, link only the files that the engine never writes to again, and copy the others.
 *
 * <p>All members of a group, except witnesses, must implement this interface if one does. {@link #save} and {@link
 * #load} run between two commands, on the thread that applies them or on the one that starts the member.
 *
 * @param <C> the type of commands and client queries
 * @param <R> the type of their results
 */
public interface DirectoryStateMachine<C, R extends @Nullable Object>
        extends StateMachine<C, R>, StoreReporter, AutoCloseable {

    /**
     * {@return the directory of the live data, which need not exist yet} It must belong to this replica alone, and be
     * the same after a restart. The library keeps the saves beside it, in a directory whose name ends with {@code
     * .paxos-saved}, so it cannot be the root of a volume. When a group leaves a host, the host deletes both.
     */
    @Override
    Path storeDirectory();

    /**
     * Saves the state after the last applied command. Commands wait while this method runs, so link the files instead
     * of copying them. The library then fsyncs and hashes the new files on another thread.
     *
     * <p>The names, subdirectories and contents reach {@link #load} as they were written, on every member. Timestamps
     * and permissions do not, and a symbolic link makes the save fail.
     *
     * @param target an empty directory on the file system of the {@link #storeDirectory}
     * @throws IOException if the state was not saved. After any exception the member continues, keeps its log, and
     *     retries
     */
    void save(Path target) throws IOException;

    /**
     * Replaces all live data with a save, and opens the engine on it. Every start calls this method before the first
     * command, because after a crash the live files are ahead of the last save. A running member calls it again if it
     * has fetched a save from another member.
     *
     * @param source hard links to the files of a verified save; an empty directory if nothing was saved yet. Move the
     *     directory or its files to the live data. The library deletes what remains when this method returns
     * @throws IOException if the save cannot be loaded. The member then stops. If that save was never loaded before,
     *     the next start uses the previous one
     */
    void load(Path source) throws IOException;

    /**
     * Declares that the live data was written before replication began, and is the initial state of a new group. The
     * library asks only until this replica has first loaded its {@link #storeDirectory}. If the result is true, it
     * calls {@link #save} <i>before</i> the first {@link #load}, so the engine must then be open on that data. The
     * member must be the only initial member; those that are added later receive the save.
     *
     * @return false by default. A first start then fails if the directory has any file, and leaves it unchanged
     * @throws IOException if the data cannot be opened; the member does not start
     */
    default boolean hasExistingData() throws IOException {
        return false;
    }

    /** Releases the engine, like {@link ManagedStateMachine#close}. The default does nothing. */
    @Override
    default void close() throws IOException {}

    /** Calls {@link #save}. Do not override this method. */
    @Override
    default Snapshot snapshot() {
        return CapturedSave.of(this);
    }

    /** Unpacks a save that exists only as a stream, as in a backup, and loads it. Do not override this method. */
    @Override
    default void restore(InputStream in) throws IOException {
        new StoreDirectory(this).load(in);
    }
}
