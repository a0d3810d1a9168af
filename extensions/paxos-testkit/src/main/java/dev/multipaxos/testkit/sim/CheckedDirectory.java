package dev.multipaxos.testkit.sim;

import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.state.checkpoint.CheckpointUnpacker;
import dev.multipaxos.runtime.state.checkpoint.StoreDirectory;
import dev.multipaxos.runtime.state.store.Resources;
import dev.multipaxos.util.Directories;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs one incarnation of a {@link DirectoryStateMachine} on real files, and checks it against its contract. The
 * simulated members store and transfer each save as a stream.
 */
final class CheckedDirectory {
    private static final String RULE = "A linked file must never change in place: copy such a file instead";

    private final GuardedWorkload<?, ?> workload;
    private final DirectoryStateMachine<?, ?> machine;
    private final Store files;
    private final Place place;
    private @Nullable Path loaded; // the save whose files were last linked for `load`
    private Map<Path, Bytes> loadedContents = Map.of();

    /** Starts the state machine as a member does. A later {@link #load} stands for the save that the member has. */
    CheckedDirectory(GuardedWorkload<?, ?> workload, DirectoryStateMachine<?, ?> machine, Store files, Place place) {
        this.workload = workload;
        this.machine = machine;
        this.files = files;
        this.place = place;
        workload.places().opens(machine);
        StoreDirectory directory =
                workload.guard(() -> "directory: storeDirectory()", () -> new StoreDirectory(machine));
        workload.check(
                directory.live().startsWith(place.directory().toAbsolutePath()),
                () -> "directory: storeDirectory() is " + directory.live() + ". Override the workload's"
                        + " stateMachine(Place), and keep the data in Place.directory()");
        workload.check(
                place.life() > 1 || contents(directory.live()).isEmpty(),
                () -> "directory: a member would not start, because the state machine has written files before the"
                        + " first `load`. Open the engine in `load`");
        run(() -> "directory: loading an empty directory at " + place + ": `load`", directory::loadEmpty);
    }

    private interface FileWork {
        void run() throws IOException;
    }

    private void run(Supplier<String> what, FileWork work) {
        workload.guard(what, () -> {
            work.run();
            return true;
        });
    }

    private Map<Path, Bytes> contents(Path directory) {
        Map<Path, Bytes> contents = new HashMap<>();
        run(() -> "directory: reading " + directory, () -> {
            for (Path file : Directories.files(directory)) {
                contents.put(directory.relativize(file), Bytes.wrap(Files.readAllBytes(file)));
            }
        });
        return contents;
    }

    /** {@return a save that checks, when it is written, that it has not changed since now} */
    Snapshot checked(Snapshot save, Supplier<String> owner) {
        checkLoaded();
        Snapshot unclosed = out -> save.writeTo(out); // Writing the save itself would close it.
        Bytes early = workload.write(unclosed, owner);
        final class Checked implements Snapshot, AutoCloseable {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                workload.check(
                        workload.write(unclosed, owner).equals(early),
                        () -> "directory: a save of " + owner.get() + " has changed since `save` returned. " + RULE);
                out.write(early.toArray());
            }

            @Override
            public void close() {
                Resources.closeSnapshot(save);
            }
        }
        return new Checked();
    }

    /** Unpacks a save, and passes links to its files to {@code load}. */
    void load(Bytes save, Supplier<String> owner) {
        checkLoaded();
        workload.places().delete(loaded);
        Path unpacked = workload.places().empty();
        loaded = unpacked;
        Path saved = workload.guard(
                () -> "directory: unpacking a save",
                () -> CheckpointUnpacker.unpack(new ByteArrayInputStream(save.toArray()), unpacked));
        loadedContents = contents(unpacked);
        run(() -> "directory: at " + owner.get() + ": `load`", () -> new StoreDirectory(machine).load(saved));
    }

    private void checkLoaded() {
        Path save = loaded;
        workload.check(
                save == null || contents(save).equals(loadedContents),
                () -> "directory: at " + place + ", a file that was passed to `load` has changed. " + RULE);
    }

    /** Ends the incarnation. Unless it stops cleanly, the next one finds the files as they are now, or torn. */
    void end(boolean isClean, boolean powerLost, SplittableRandom random) {
        if (isClean) {
            close();
        }
        files.end(false, random);
        if (powerLost) {
            files.tear(random);
        }
        close();
        files.deleteAbandoned();
    }

    /** {@return the next incarnation of a standalone state machine, after a power loss} */
    <C, R extends @Nullable Object> StateMachine<C, R> afterPowerLoss(
            GuardedWorkload<C, R> typed, SplittableRandom random) {
        end(false, true, random);
        return typed.start(files, 0, place.life() + 1);
    }

    /** Ends a standalone state machine, and deletes its files. */
    void leave() {
        close();
        files.delete();
    }

    private void close() {
        checkLoaded();
        workload.guard(() -> "directory: at " + place + ": `close`", () -> {
            workload.places().close(machine);
            return true;
        });
        workload.places().delete(loaded);
        loaded = null;
    }
}
