package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.StoreReporter;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.state.store.StoreMonitor;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.util.FileSystemTypes;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Refuses the start of a node or host whose settings could lose or expose data, and finds the risks that a member with
 * data only warns of. The groups of a host are covered by the check of their host.
 *
 * @param stores the stores that the member is configured with
 */
public record StartCheck(MemberOptions options, List<Store> stores) {
    /** These file systems end with their container or their machine's power. */
    private static final Set<String> EPHEMERAL = Set.of("tmpfs", "ramfs", "overlay");

    /**
     * A store of a node's state machine, or of a host's group type.
     *
     * @param owner the state machine or the type, for messages
     * @param directory null if it is unknown
     */
    public record Store(String owner, @Nullable Path directory) {
        /**
         * {@return the store of a state machine or of a type's factory, if it has one}
         *
         * @param isDeclared whether it has a store even if it reports no directory
         */
        public static List<Store> of(String owner, Object source, boolean isDeclared) {
            Path directory = null;
            try {
                directory = source instanceof StoreReporter reporter ? StoreMonitor.directory(reporter) : null;
            } catch (RuntimeException e) { // The monitor of the stores reports this as a warning.
                OneLineLog.of(StartCheck.class).debug("{} does not report its store", owner, e);
            }
            return isDeclared || directory != null ? List.of(new Store(owner, directory)) : List.of();
        }

        @Override
        public String toString() {
            return "the store of " + owner + (directory == null ? "" : " in " + directory.toAbsolutePath());
        }
    }

    /**
     * The risks that health reports for as long as the member runs.
     *
     * @param bootstrapAllowed see {@link dev.multipaxos.NodeStatus#bootstrapAllowed}
     * @param ephemeralStorage see {@link dev.multipaxos.NodeStatus#ephemeralStorage}
     */
    public record Warnings(boolean bootstrapAllowed, List<String> ephemeralStorage) {
        public static final Warnings NONE = new Warnings(false, List.of());
    }

    /** Runs before any file is created or any port is bound. */
    public void beforeOpen() throws IOException {
        Locality locality = Locality.of(options);
        locality.checkAddresses();
        DurableStorage storage = options.storage();
        if (!stores.isEmpty() && !storage.acceptsStores()) {
            throw new IOException("the keys of " + storage + " do not encrypt " + stores.getFirst()
                    + ", which would hold your data in clear text. Put the store on an encrypted volume, and declare"
                    + " that with FileStorage.withEncryptedStores() (storage.encrypted-stores=true). To accept clear"
                    + " text, use withClearStores() (storage.clear-stores=true)");
        }
        List<String> ephemeral = ephemeralStorage(locality);
        if (!ephemeral.isEmpty() && EmptyDirectory.isEmpty(storage)) {
            throw refusalOf(ephemeral);
        }
        if (options.joinConfig == null && !bootstrapsByItself(options)) {
            requireData(storage);
        }
    }

    /** Runs before a running host first writes to the stores. */
    public void beforeFirstUseOfStores() throws IOException {
        List<String> ephemeral = isEphemeralAllowed(Locality.of(options)) ? List.of() : ephemeralStores();
        if (!ephemeral.isEmpty()) {
            throw refusalOf(ephemeral);
        }
    }

    private static IOException refusalOf(List<String> ephemeral) {
        return new IOException(String.join(", and ", ephemeral)
                + ", so the data would be lost with the container or at a power failure. Mount a persistent"
                + " volume there, or correct the path. If the data need not last, use allowEphemeralStorage(true)"
                + " (allow-ephemeral-storage=true)");
    }

    /** {@return whether a member with an empty directory creates a cluster without {@code init}} */
    static boolean bootstrapsByItself(MemberOptions options) {
        return options.allowBootstrap == null ? Locality.of(options).isLocal() : options.allowBootstrap;
    }

    /** A member with a fixed id has no discovery, so opening an empty directory would bootstrap. */
    private void requireData(DurableStorage storage) throws IOException {
        Bytes stored = storage.foundingRecord();
        if (stored == null) {
            throw PortCheck.lacks(storage, "foundingRecord", "member(…) without allowBootstrap(true)");
        } else if (stored.length() == 0) {
            throw new IOException(storage + " is empty, and "
                    + (options.allowBootstrap == null
                            ? "a member with a fixed id creates a cluster by itself only on loopback addresses"
                            : "allowBootstrap(false) forbids a new cluster")
                    + ". If the cluster exists, check the volume and the data path, or replace this member"
                    + " (docs/guide/changing-members.md). If it is new, use cluster(…) and `paxos init`, or"
                    + " allowBootstrap(true) (allow-bootstrap=true) for the first start only");
        }
    }

    /**
     * Runs when the stored membership is known, before the member connects to it.
     *
     * @param members the addresses of the members
     */
    public Warnings afterReplay(Collection<String> members) throws IOException {
        Locality locality = Locality.of(options).with(members);
        locality.checkAddresses();
        JoinConfig join = options.joinConfig;
        boolean canBootstrap = join == null || join.isAutomatic();
        return new Warnings(
                canBootstrap && Boolean.TRUE.equals(options.allowBootstrap) && !locality.isLocal(),
                ephemeralStorage(locality));
    }

    private List<String> ephemeralStorage(Locality locality) {
        if (isEphemeralAllowed(locality)) {
            return List.of();
        }
        List<String> found = new ArrayList<>();
        addIfEphemeral(found, options.storage(), options.storage().fileSystemType());
        found.addAll(ephemeralStores());
        return List.copyOf(found);
    }

    private boolean isEphemeralAllowed(Locality locality) {
        return locality.isLocal() || options.allowEphemeralStorage;
    }

    private List<String> ephemeralStores() {
        List<String> found = new ArrayList<>();
        for (Store store : stores) {
            if (store.directory() != null) {
                addIfEphemeral(found, store, FileSystemTypes.of(store.directory()));
            }
        }
        return List.copyOf(found);
    }

    private static void addIfEphemeral(List<String> found, Object place, String type) {
        if (EPHEMERAL.contains(type)) {
            found.add(place + " is on " + type);
        }
    }
}
