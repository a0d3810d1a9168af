package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreFactory;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;

/**
 * The location and settings of the database of a {@link RocksStateMachine}. Immutable. See {@code
 * docs/guide/rocksdb.md}.
 *
 * <p><b>Permissions.</b> Only the user that runs the process can enter the directories of the databases and checkpoints
 * (mode 0700). A store directory that already exists keeps its own mode.
 *
 * <p><b>The native library.</b> RocksDB's native library is unpacked under {@code java.io.tmpdir}, or under the
 * directory in the environment variable {@code ROCKSDB_SHAREDLIB_DIR}. The directory must not be mounted with {@code
 * noexec}. If other users can write to it, it needs the sticky bit, as {@code /tmp} has. A library on {@code
 * java.library.path} is used without unpacking.
 */
public final class RocksStore {
    @SuppressWarnings("UnnecessaryLambda") // isCustomized compares these two functions by identity.
    private static final Consumer<DBOptions> NO_OPTIONS = options -> {};

    @SuppressWarnings("UnnecessaryLambda")
    private static final BiConsumer<String, ColumnFamilyOptions> NO_FAMILY_OPTIONS = (name, options) -> {};

    private enum Use {
        NODE,
        GROUP,
        SCRATCH
    }

    private final Path directory;
    private final Use use;
    private final Set<String> families;
    private final Consumer<DBOptions> options;
    private final BiConsumer<String, ColumnFamilyOptions> familyOptions;
    private final RocksMemory memory;
    private final @Nullable Path source;

    private RocksStore(
            Path directory,
            Use use,
            Set<String> families,
            Consumer<DBOptions> options,
            BiConsumer<String, ColumnFamilyOptions> familyOptions,
            RocksMemory memory,
            @Nullable Path source) {
        this.directory = directory;
        this.use = use;
        this.families = families;
        this.options = options;
        this.familyOptions = familyOptions;
        this.memory = Objects.requireNonNull(memory, "memory");
        this.source = source;
    }

    /**
     * {@return a store with default settings}
     *
     * @param directory a directory for this store alone, beside the node's data directory. It is created if necessary
     */
    public static RocksStore at(Path directory) {
        return new RocksStore(
                directory.toAbsolutePath(),
                Use.NODE,
                Set.of(RocksReader.DEFAULT_FAMILY),
                NO_OPTIONS,
                NO_FAMILY_OPTIONS,
                RocksMemory.DEFAULT,
                null);
    }

    /** {@return a store that also has these column families} Missing families are created, and none is ever dropped. */
    public RocksStore withFamilies(String... names) {
        Set<String> all = new TreeSet<>(families);
        Collections.addAll(all, names);
        if (all.contains(Database.LIBRARY_FAMILY) || all.contains("")) {
            throw new IllegalArgumentException(
                    "the name of a column family must not be empty or " + Database.LIBRARY_FAMILY);
        }
        return new RocksStore(directory, use, all, options, familyOptions, memory, source);
    }

    /**
     * {@return a store with further database options} The node fails to start if an option could make the replicas
     * diverge, or if an operation that the library needs fails with these options on a scratch database.
     *
     * <p>The library always enables atomic flushes, and sets its own block cache and write buffer manager. It refuses
     * these options, whether they are set here or in {@link #withFamilyOptions}:
     *
     * <ul>
     *   <li>Compaction filters and FIFO compaction, because each member would drop data at a different time.
     *   <li>{@code setWalDir}, {@code setDbPaths} and {@code setCfPaths}, because they put files in other directories,
     *       and a checkpoint must contain all files.
     *   <li>{@code setUnorderedWrite} and {@code setInplaceUpdateSupport}, because they would let a view change while a
     *       query reads it.
     *   <li>{@code setParanoidChecks(false)} and {@code setBestEffortsRecovery}, because they hide lost data.
     * </ul>
     *
     * <p>All other options are tried on the scratch database, which is in the store's directory. If an operation fails
     * or gives a wrong result, the error names the options and the operation. This refuses, for example, {@code
     * setEnablePipelinedWrite} and {@code PlainTableConfig}. The application's event listeners and statistics also see
     * the scratch database.
     *
     * <p>The library logs a warning and ignores {@code setRowCache}, because RocksDB cannot delete ranges of keys with
     * a row cache. It does the same for a name in {@code setMergeOperatorName} that RocksDB does not know, so {@code
     * merge} fails in that family. {@code useFixedLengthPrefixExtractor(n)} acts as {@code
     * useCappedPrefixExtractor(n)}, so a key shorter than {@code n} bytes is its own prefix. Otherwise hash memtables
     * and hash indexes would not find such a key.
     *
     * @param change a function that modifies the default options. It runs on any thread, each time a database or a
     *     checkpoint is opened
     */
    public RocksStore withOptions(Consumer<DBOptions> change) {
        return new RocksStore(directory, use, families, options.andThen(change), familyOptions, memory, source);
    }

    /**
     * {@return a store with further options for column families} Comparators and merge operators must be the same on
     * all members, and the store does not open if they differ from those with which it was written. The block cache is
     * always that of the {@linkplain #withMemory memory budget}.
     *
     * <p><b>Changing options.</b> The options are checked against the database's {@code OPTIONS} file at each start, in
     * an import, and before a checkpoint is installed. The following rules let you roll back a release that added a
     * family or a merge operator:
     *
     * <ul>
     *   <li>Another comparator, merge operator or {@code StringAppendOperator} delimiter is refused, because it would
     *       change the stored data.
     *   <li>A merge operator for a family that had none is accepted.
     *   <li>If a family had a merge operator and now has none, the recorded operator still reads the stored values, but
     *       {@code merge} is refused. An import is refused, and so is an operator that RocksDB does not have built in.
     *   <li>A family that is not declared is opened with its recorded options. Its files are kept unchanged, and are
     *       sent with each checkpoint.
     * </ul>
     *
     * <p><b>Custom comparators.</b> A comparator other than RocksDB's two built-in ones may reject keys, and may treat
     * several spellings, such as {@code ann} and {@code ANN}, as one key. Optimizations that depend on the bytes of a
     * key would miss its other spellings. Such a family therefore has no Bloom filters, hash indexes, hash memtables or
     * new blob files, and does not use {@code setMinTombstonesForRangeConversion}. If one of these is set, the library
     * logs a warning and turns it off.
     *
     * <p>{@link KeyRange#prefix} and {@link RocksRequestTable} compute keys, and need a bytewise order. They throw an
     * exception if the comparator rejects those keys, swaps the bounds of a prefix, or confuses two requests. If you
     * use the request table, use a custom comparator only outside the family {@code default}.
     *
     * <p>The effect of an exception from a Java comparator depends on when it is thrown:
     *
     * <ul>
     *   <li>The library first compares each key or bound with itself. If that throws, {@code get}, {@code scan}, {@code
     *       put}, {@code delete} or {@code merge} throws an {@link IllegalArgumentException}. The store is unchanged,
     *       and {@code apply} may catch the exception.
     *   <li>During a query, only that read fails, with an {@link IllegalArgumentException}.
     *   <li>During a command, a flush or a compaction, the member stops, and RocksDB discards the files that it was
     *       writing. If the comparator keeps throwing for keys that are already stored, RocksDB can crash the process
     *       after the error has been logged. The store is intact in both cases.
     * </ul>
     *
     * @param change receives the name and the default options of each declared family, as for {@link #withOptions}
     */
    public RocksStore withFamilyOptions(BiConsumer<String, ColumnFamilyOptions> change) {
        return new RocksStore(directory, use, families, options, familyOptions.andThen(change), memory, source);
    }

    /**
     * {@return a store with another memory budget} By default, all stores of a process share 256 MiB.
     *
     * @param budget the budget, which several stores may share
     */
    public RocksStore withMemory(RocksMemory budget) {
        return new RocksStore(directory, use, families, options, familyOptions, budget, source);
    }

    /**
     * {@return a store that begins with the data of an existing database} Bootstrap a new cluster with this store's
     * node as the only initial member. The first start creates hard links to the existing database's files, and leaves
     * that database unchanged. Later starts do not read the existing database.
     *
     * <p>The table files are copied instead if the store is on another file system. The import then replays the old
     * write-ahead log, and verifies all files. The start fails if the store already holds other data, if a column
     * family is not declared, or if a comparator or merge operator {@linkplain #withFamilyOptions differs}.
     *
     * <p>Do not import a member's store after its cluster has lost its majority. The import does not read that member's
     * journal, so it misses the commands that the store had not flushed. Use {@code paxos recover} instead; see {@code
     * docs/guide/recovery.md}.
     *
     * @param existing a closed RocksDB database, or the directory of a closed store
     */
    public RocksStore importFrom(Path existing) {
        return new RocksStore(directory, use, families, options, familyOptions, memory, existing.toAbsolutePath());
    }

    /**
     * Returns a factory for {@link dev.multipaxos.GroupType#stored}. Each group gets a database in a subdirectory, with
     * these settings and a share of this memory budget. The host deletes the database when the group leaves the host.
     *
     * @param machine creates a state machine from the group's name and its store
     * @param <S> the type of the state machine
     * @param <C> the type of commands
     * @param <R> the type of results
     * @return the factory, for one host
     * @throws IllegalStateException if this store imports a database
     */
    public <S extends RocksStateMachine<C, R>, C, R extends @Nullable Object> StoreFactory<S> perGroup(
            BiFunction<String, RocksStore, S> machine) {
        if (source != null) {
            throw new IllegalStateException("importFrom works only for a standalone node, not with perGroup");
        }
        Objects.requireNonNull(machine, "machine");
        return new GroupStores<>(
                directory,
                (group, path) -> machine.apply(
                        group, new RocksStore(path, Use.GROUP, families, options, familyOptions, memory, null)));
    }

    /** {@return the store's directory} */
    public Path directory() {
        return directory;
    }

    /** {@return a store that declares no column family, so that each one opens as its OPTIONS file describes it} */
    static RocksStore undeclared(Path directory) {
        return new RocksStore(directory, Use.NODE, Set.of(), NO_OPTIONS, NO_FAMILY_OPTIONS, RocksMemory.DEFAULT, null);
    }

    boolean isHosted() {
        return use == Use.GROUP;
    }

    boolean isScratch() {
        return use == Use.SCRATCH;
    }

    /** {@return whether the application may have changed an option} */
    boolean isCustomized() {
        return !options.equals(NO_OPTIONS) || !familyOptions.equals(NO_FAMILY_OPTIONS);
    }

    /** {@return the settings for an {@link OptionsTrial}, which has only the default family} */
    RocksStore scratch(BiConsumer<String, ColumnFamilyOptions> ofFamily) {
        return new RocksStore(
                directory.resolve("scratch"),
                Use.SCRATCH,
                Set.of(RocksReader.DEFAULT_FAMILY),
                options,
                ofFamily,
                memory,
                null);
    }

    Set<String> families() {
        return families;
    }

    RocksMemory memory() {
        return memory;
    }

    @Nullable
    Path source() {
        return source;
    }

    void customize(DBOptions general) {
        options.accept(general);
    }

    void customize(String family, ColumnFamilyOptions ofFamily) {
        familyOptions.accept(family, ofFamily);
    }

    @Override
    public String toString() {
        return "the RocksDB store in " + directory;
    }
}
