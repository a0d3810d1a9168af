package dev.multipaxos.testkit.sim;

import dev.multipaxos.StateMachine;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the external resources that the state machines of one simulation use. These resources are directories and open
 * databases. Directories are created on demand.
 */
final class Places {
    private static final Logger LOG = LoggerFactory.getLogger(Places.class);

    private @Nullable Path root;
    private int made;
    private final Set<AutoCloseable> open = Collections.newSetFromMap(new IdentityHashMap<>());
    private final IdentityHashMap<StateMachine<?, ?>, CheckedDirectory> directories = new IdentityHashMap<>();

    /** {@return the checks of each open state machine that saves directories} */
    IdentityHashMap<StateMachine<?, ?>, CheckedDirectory> directories() {
        return directories;
    }

    /** Registers a state machine that has opened a store. */
    void opens(StateMachine<?, ?> machine) {
        if (machine instanceof AutoCloseable closeable) {
            open.add(closeable);
        }
    }

    /** Closes a state machine if it is closeable and open. */
    void close(StateMachine<?, ?> machine) throws Exception {
        directories.remove(machine);
        if (machine instanceof AutoCloseable closeable && open.remove(closeable)) {
            closeable.close();
        }
    }

    /** {@return a new, empty directory} */
    Path empty() {
        try {
            Path all = root == null ? Files.createTempDirectory("multipaxos-simulation-") : root;
            root = all;
            return Files.createDirectory(all.resolve(String.valueOf(++made)));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create a directory for a simulated state machine: " + e, e);
        }
    }

    /**
     * {@return a new copy of a directory} If a file changes during the copy, the copy is repeated, so the result is a
     * state that a crash could have left.
     */
    Path copy(Path from) {
        Path copy = empty();
        try {
            DirectoryCopy.copy(from, copy);
            return copy;
        } catch (IOException e) {
            throw new UncheckedIOException("the files of a simulated state machine cannot be copied: " + e, e);
        }
    }

    /** Deletes a directory, if there is one. */
    void delete(@Nullable Path directory) {
        if (directory == null) {
            return;
        }
        try {
            Directories.delete(directory);
        } catch (IOException e) { // a file may still be open
            LOG.warn("cannot delete the directory of a simulated state machine: {}", e.toString());
        }
    }

    /**
     * Releases all resources at the end of the simulation. A failure to release a resource does not affect the result
     * of the simulation.
     */
    void end() {
        for (AutoCloseable each : open) {
            try {
                each.close();
            } catch (Exception e) {
                LOG.warn("a simulated state machine cannot be closed", e);
            }
        }
        open.clear();
        delete(root);
        root = null;
    }
}
