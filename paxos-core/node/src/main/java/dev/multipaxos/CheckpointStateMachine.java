package dev.multipaxos;

import dev.multipaxos.runtime.state.checkpoint.CapturedCheckpoint;
import dev.multipaxos.runtime.state.checkpoint.CheckpointUnpacker;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A state machine whose storage engine can create a checkpoint: a directory of hard links to its files. The library
 * sends these files directly to other members and to backups, and stores no snapshot file. A receiver fetches only the
 * files that it lacks, and resumes an interrupted transfer, even after a restart.
 *
 * <p>If one member of a group uses this interface, the state machines of all other members must implement it too.
 * Witnesses are exempt, because they have no state machine. Backups, witnesses and the test kit handle a snapshot as a
 * single stream of bytes. The default implementations of {@link #snapshot} and {@link #install} convert between a
 * checkpoint and such a stream, so do not override them.
 *
 * <p>A transfer resumes in the middle of a file, and survives a restart of either member. If the receiver cannot write
 * the files, it deletes them and stops with a {@link StoreFailedException}. Backups and witnesses reuse no files, and
 * always receive the whole checkpoint. A checkpoint is deleted about 30 s after its last use, and an abandoned download
 * after 10 minutes.
 *
 * @param <C> the type of commands and client queries
 * @param <R> the type of their results
 */
public interface CheckpointStateMachine<C, R extends @Nullable Object> extends ManagedStateMachine<C, R> {

    /**
     * {@return the directory in which the library keeps checkpoints and received files} It must be on the store's file
     * system, belong to this store alone, and stay the same across restarts. Any thread may call this method after
     * {@link #open}.
     */
    Path checkpointDirectory();

    /**
     * Creates a checkpoint of the last executed slot, and makes that slot durable in the store. Commands wait while
     * this method runs, so the node calls {@link #requestFlush} first to shorten that wait.
     *
     * @param target the directory to create. It may have subdirectories. Its files must not change afterwards, so link
     *     the immutable files and copy the others
     * @throws IOException if no checkpoint was created; the member continues
     */
    void checkpoint(Path target) throws IOException;

    /**
     * Checks a checkpoint against the engine's own checksums, so that corruption does not spread to other members or
     * into a backup. This method runs on a background thread and must not change the directory.
     *
     * @param checkpoint a directory that {@link #checkpoint} has created
     * @throws StoreFailedException if the store is corrupt; the member reports {@code STORAGE_DAMAGED} until a later
     *     checkpoint succeeds
     * @throws IOException if the check could not run; the checkpoint is discarded
     */
    default void verifyCheckpoint(Path checkpoint) throws IOException {}

    /**
     * Like {@link #verifyCheckpoint(Path)}, which the default calls, for an engine that can check single files.
     *
     * @param changed the files that no earlier call has covered. The library checks the others as it sends them
     */
    default void verifyCheckpoint(Path checkpoint, List<Path> changed) throws IOException {
        verifyCheckpoint(checkpoint);
    }

    /**
     * Lists the files of the store that the engine never modifies in place. If a checkpoint from another member has a
     * file with the same content, the library links the local file instead of fetching it. This method runs on a
     * background thread, and the engine may delete the files at any time.
     *
     * @return the files; by default none
     * @throws IOException if the files cannot be listed; the member stops
     */
    default List<Path> immutableFiles() throws IOException {
        return List.of();
    }

    /**
     * Replaces the store with a checkpoint from another member or from a backup. The replacement must be atomic, and
     * durable when the method returns.
     *
     * @param slot the last slot that the checkpoint includes
     * @param entries the key-value pairs that the library needs in this member's store (see
     *     {@link DurableStateMachine}). The checkpoint still contains the pairs of the member that created it. Replace
     *     all of those pairs with the given ones
     * @param checkpoint the verified and fsynced files. Move the directory or its files into the store; the library
     *     deletes what remains
     * @throws IOException if the store fails; the member stops, and its next start uses the previous contents
     */
    void installCheckpoint(long slot, List<Entry> entries, Path checkpoint) throws IOException;

    @Override
    default Snapshot snapshot() {
        return CapturedCheckpoint.of(this);
    }

    @Override
    default void install(long slot, List<Entry> entries, InputStream in) throws IOException {
        CheckpointUnpacker.install(this, slot, entries, in);
    }
}
