package dev.multipaxos.testkit.sim;

import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The files in which one node's state machine stores its state. The files outlive each incarnation of the node. A
 * process exit leaves the files unchanged. A power loss may revert the files to an earlier state. That state always
 * includes the last slot that the state machine has reported as durable.
 */
final class Store {

    private final Places places;
    private final String group;
    private final int number;
    private final StoreFacts facts = new StoreFacts();
    private @Nullable Path files; // the files of the current or last incarnation; null if there are none yet
    private @Nullable Path earlier; // an earlier copy of the files
    private long earlierDurable; // the durable slot at the time of that copy
    private @Nullable Path left; // the files of the ended incarnation, which its state machine may still have open
    private boolean hasEnded; // whether the incarnation has ended, so further changes to its files are lost

    /** Creates an empty store. {@code number} is {@link Place#store}. */
    Store(GuardedWorkload<?, ?> workload, int number) {
        this.places = workload.places();
        this.group = workload.group();
        this.number = number;
    }

    StoreFacts facts() {
        return facts;
    }

    /** {@return the location for the next incarnation} */
    Place next(int node, int incarnation) {
        hasEnded = false;
        return new Place(node, incarnation, group, number, () -> {
            Path directory = files == null ? places.empty() : files;
            files = directory;
            return directory;
        });
    }

    /** Saves the current files as a state to which a power loss may revert. */
    void remember() {
        if (files != null) {
            places.delete(earlier);
            earlier = places.copy(files);
            earlierDurable = facts.durable();
        }
    }

    /** Ends the process. If the process's state machine changes the files afterwards, those changes are lost. */
    void end(boolean powerLost, SplittableRandom random) {
        if (hasEnded || files == null) {
            return;
        }
        hasEnded = true;
        left = files;
        boolean isOlder = powerLost && earlier != null && earlierDurable >= facts.durable() && random.nextBoolean();
        files = isOlder ? earlier : places.copy(files);
        if (powerLost) { // after a power loss, no older state can reappear
            places.delete(isOlder ? null : earlier);
            earlier = null;
        }
    }

    /** After {@link #end}, deletes or shortens some files, as a power loss may do to files that were never fsynced. */
    void tear(SplittableRandom random) {
        try {
            for (Path file : files == null ? List.<Path>of() : Directories.files(files)) {
                if (random.nextInt(4) == 0) {
                    Files.delete(file);
                } else if (random.nextBoolean()) {
                    byte[] all = Files.readAllBytes(file);
                    Files.write(file, Arrays.copyOf(all, random.nextInt(all.length + 1)));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the files of a simulated state machine cannot be changed: " + e, e);
        }
    }

    /** Deletes the files of the ended incarnation after its state machine has released them. */
    void deleteAbandoned() {
        places.delete(left);
        left = null;
    }

    /** Simulates the loss of the whole store between two incarnations. */
    void lose() {
        delete();
        facts.loses();
    }

    /** Deletes all files. */
    void delete() {
        places.delete(files);
        places.delete(earlier);
        files = null;
        earlier = null;
    }
}
