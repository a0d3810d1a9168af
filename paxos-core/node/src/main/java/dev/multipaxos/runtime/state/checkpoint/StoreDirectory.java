package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/** The live data of a {@link DirectoryStateMachine} and the saves beside it, and the loading of one from the other. */
public final class StoreDirectory {
    static final String LOADING = "loading";

    static final String SUFFIX = ".paxos-saved";

    private final DirectoryStateMachine<?, ?> machine;
    private final Path live;

    public StoreDirectory(DirectoryStateMachine<?, ?> machine) {
        this.machine = machine;
        this.live = Objects.requireNonNull(machine.storeDirectory(), "storeDirectory() returned null")
                .toAbsolutePath()
                .normalize();
    }

    public Path live() {
        return live;
    }

    /** {@return the directory in which the library keeps the saves} */
    public Path saves() {
        return savesOf(live);
    }

    /** {@return the directory of the saves that belong to a directory of live data} */
    public static Path savesOf(Path live) {
        return live.resolveSibling(live.getFileName() + SUFFIX);
    }

    /** Loads the state before the first command. */
    public void loadEmpty() throws IOException {
        load(loading -> {});
    }

    /** Loads a save, whose own directory stays as it is. */
    public void load(Path saved) throws IOException {
        load(loading -> {
            try {
                link(saved, loading.files());
            } catch (IOException e) { // This must not count against the save.
                throw new StoreFailedException(
                        "the save in " + saved + " cannot be linked for `load`: " + FileErrors.explain(e)
                                + ". The live data is unchanged. Correct that, and restart this member",
                        e);
            }
        });
    }

    /** Loads a save that is given as a stream. */
    public void load(InputStream in) throws IOException {
        load(loading -> CheckpointUnpacker.unpack(in, loading.root()));
    }

    private interface Source {
        void fill(CheckpointLayout loading) throws IOException;
    }

    private void load(Source source) throws IOException {
        CheckpointLayout loading = new CheckpointLayout(saves().resolve(LOADING));
        Directories.delete(loading.root());
        try {
            OwnerOnly.createDirectories(loading.files());
            source.fill(loading);
            machine.load(loading.files());
        } finally {
            InterruptFlag.clear();
            loading.delete();
        }
    }

    /** An empty file is created instead, because an engine may well begin to append to it. */
    static void link(Path from, Path to) throws IOException {
        for (Path directory : Directories.directories(from)) {
            OwnerOnly.createDirectories(to.resolve(from.relativize(directory)));
        }
        for (Path file : Directories.files(from)) {
            Path target = to.resolve(from.relativize(file));
            if (Files.isSymbolicLink(file)) { // Only existing data can have one.
                Files.createSymbolicLink(target, Files.readSymbolicLink(file));
            } else if (Files.size(file) == 0) {
                OwnerOnly.createFile(target);
            } else {
                Directories.linkOrCopy(file, target);
            }
        }
    }
}
