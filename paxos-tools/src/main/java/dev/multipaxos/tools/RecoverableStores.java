package dev.multipaxos.tools;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.operator.SurvivingStores;
import dev.multipaxos.ranges.RangeStore;
import dev.multipaxos.ranges.machine.DiskRanges;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.rocksdb.RocksRecovery;
import dev.multipaxos.runtime.state.checkpoint.StoreDirectory;
import dev.multipaxos.sql.machine.SqlStateMachine;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.OwnerOnly;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the stores that the library's own modules write: RocksDB for nodes, groups and ranges, and SQLite. It looks in
 * the directories that the user has given, and then in the one that the survivor has recorded. No store is modified.
 */
final class RecoverableStores implements SurvivingStores, Closeable {
    private static final long RANGE_CACHE_BYTES = 16 << 20;

    private record OpenRanges(long storageId, DiskRanges ranges) {}

    private record Located(RangeStore.Open open, Path storeDirectory) implements RangeStore, StoreReporter {}

    private final List<Path> given;
    private final Map<Path, OpenRanges> rangeStores = new HashMap<>();
    private final Map<Path, Path> sqlCopies = new HashMap<>();
    private final Map<Replica, List<Path>> candidates = new HashMap<>();
    private final Map<Path, Replica> usable = new LinkedHashMap<>(); // One of the replicas that each directory serves.
    private final Map<Path, String> problems = new HashMap<>(); // The first problem of each directory.
    private final Set<Path> withSaves = new HashSet<>(); // The given directories that have led to a save.

    RecoverableStores(List<Path> given) {
        this.given = given;
    }

    @Override
    public List<DurableStateMachine<?, ?>> find(Replica replica) throws IOException {
        Set<Path> directories = new LinkedHashSet<>();
        for (Path directory : given) {
            directories.add(directory.toRealPath());
        }
        Path recorded = replica.storeDirectory();
        // SQLite's files are copied without a lock, so a database that may belong to a running member is left alone.
        if (recorded != null && Files.isDirectory(recorded) && !isSql(recorded)) {
            directories.add(recorded.toRealPath());
        }
        List<DurableStateMachine<?, ?>> machines = new ArrayList<>();
        List<Path> places = new ArrayList<>();
        candidates.put(replica, places);
        IOException failure = null;
        for (Path directory : directories) {
            try {
                DurableStateMachine<?, ?> machine = machine(directory, replica);
                if (machine != null) {
                    machines.add(machine);
                    places.add(directory);
                }
            } catch (IOException e) {
                problems.putIfAbsent(directory, CommandFailed.text(e));
                failure = failure == null ? e : failure;
            }
        }
        if (machines.isEmpty() && failure != null) {
            throw failure;
        }
        return machines;
    }

    @Override
    public void checked(Replica replica, int index, String problem) {
        Path directory = Objects.requireNonNull(candidates.get(replica)).get(index);
        if (problem.isEmpty()) {
            usable.putIfAbsent(directory, replica);
        } else {
            problems.putIfAbsent(directory, withOriginalPaths(problem));
        }
    }

    /** A given directory may be the live data, the directory of its saves, or the parent of both. */
    @Override
    public Path locateSave(Path written) {
        Path saves = Objects.requireNonNull(written.getParent());
        for (Path option : given) {
            Path directory = option.toAbsolutePath().normalize();
            for (Path parent :
                    List.of(StoreDirectory.savesOf(directory), directory, directory.resolve(saves.getFileName()))) {
                Path save = parent.resolve(written.getFileName());
                if (Files.isDirectory(save)) {
                    withSaves.add(option);
                    return save;
                }
            }
        }
        return written;
    }

    /** {@return a message in which each temporary copy is replaced by the store that was copied} */
    String withOriginalPaths(String message) {
        String text = message;
        for (Map.Entry<Path, Path> copy : sqlCopies.entrySet()) {
            text = text.replace(copy.getValue().toString(), copy.getKey().toString());
        }
        return text;
    }

    /** Prints the stores that were found, and warns of each of the user's directories that is not among them. */
    void report(List<Path> options, Output output) throws IOException {
        usable.forEach((directory, replica) -> output.progress("found a store of "
                + (replica.type().isEmpty() ? "node " : "host ") + replica.node() + " in " + directory));
        for (Path option : options) {
            Path directory = option.toRealPath();
            if (!usable.containsKey(directory) && !withSaves.contains(option)) {
                output.progress("WARNING: --store " + option + " is not used: "
                        + problems.getOrDefault(
                                directory, "it has no store of these survivors, or none that is needed"));
            }
        }
    }

    private @Nullable DurableStateMachine<?, ?> machine(Path directory, Replica replica) throws IOException {
        if (replica.type().equals(GroupNames.RANGE_TYPE)) {
            DiskRanges ranges = ranges(directory, replica.storageId());
            return ranges == null ? null : ranges.make(replica.group(), replica.store());
        } else if (replica.store() == 0 && isSql(directory)) {
            return new SqlStateMachine(sqlCopy(directory));
        }
        return RocksRecovery.stateMachine(directory, replica.store());
    }

    /** {@return the ranges in a directory; null if it has none of this survivor} All ranges share one open store. */
    private @Nullable DiskRanges ranges(Path directory, long storageId) throws IOException {
        OpenRanges known = rangeStores.get(directory);
        if (known != null) {
            return known.storageId() == storageId ? known.ranges() : null;
        }
        RangeStore.Open store = RocksRecovery.ranges(directory);
        if (store == null) {
            return null;
        }
        DiskRanges ranges = new DiskRanges(new Located(store, directory), RANGE_CACHE_BYTES, name -> Optional::empty);
        try {
            ranges.attach(storageId);
        } catch (IOException | UnsupportedOperationException e) {
            ranges.close();
            // The advice in a StoreFailedException assumes that other members have the data, so only its cause is
            // shown.
            Throwable cause = e.getCause() instanceof StoreFailedException failed ? failed.getCause() : e;
            throw new IOException(
                    "the ranges in " + directory + " cannot be read: "
                            + Objects.requireNonNullElse(cause, e).getMessage(),
                    e);
        }
        rangeStores.put(directory, new OpenRanges(storageId, ranges));
        return ranges;
    }

    /** {@return whether a directory holds a SQL member's database} In a RocksDB store, db-N is a directory. */
    static boolean isSql(Path directory) throws IOException {
        Path current = directory.resolve("CURRENT");
        if (Files.isRegularFile(current)) {
            return Files.readString(current).startsWith("db-");
        }
        return Files.isDirectory(directory)
                && Files.isReadable(directory)
                && Directories.list(directory).stream()
                        .anyMatch(file ->
                                String.valueOf(file.getFileName()).matches("db-[0-9]+") && Files.isRegularFile(file));
    }

    /** SQLite writes to a database that it opens after a crash, so it gets a copy. */
    private Path sqlCopy(Path directory) throws IOException {
        Path copy = sqlCopies.get(directory);
        if (copy == null) {
            copy = OwnerOnly.createTempDirectory("paxos-recover-").toRealPath();
            try {
                for (Path file : Directories.list(directory)) {
                    String name = String.valueOf(file.getFileName());
                    if (name.matches("CURRENT|db-[0-9]+(-wal)?")) {
                        OwnerOnly.copy(file, copy.resolve(name));
                    }
                }
            } catch (IOException e) {
                Directories.delete(copy);
                throw new IOException(directory + " cannot be copied to " + copy + ": " + e, e);
            }
            sqlCopies.put(directory, copy);
        }
        return copy;
    }

    @Override
    public void close() throws IOException {
        rangeStores.values().forEach(open -> open.ranges().close());
        for (Path copy : sqlCopies.values()) {
            Directories.delete(copy);
        }
    }
}
