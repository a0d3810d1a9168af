package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreFactory;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** The stores of a host's groups, each in a subdirectory {@code store-N}. Thread-safe. */
final class GroupStores<S> implements StoreFactory<S> {
    private static final String STORE = "store-";

    /**
     * The name prefix of an empty marker file, which shows which host owns the stores. The rest of the name is the
     * storage id of the host's data directory.
     */
    private static final String OWNER = "owner-";

    private final Path root;
    private final BiFunction<String, Path, S> machine;
    private volatile @Nullable Path ownerFile; // null until a host has attached the stores

    GroupStores(Path root, BiFunction<String, Path, S> machine) {
        this.root = root;
        this.machine = machine;
    }

    @Override
    public S make(String group, int store) {
        return machine.apply(group, directoryOf(root, store));
    }

    static Path directoryOf(Path root, int store) {
        return root.resolve(STORE + store);
    }

    @Override
    public Path storeDirectory() {
        return root;
    }

    @Override
    public String checkStoreFiles() {
        Path owner = ownerFile;
        return owner == null || Files.exists(owner)
                ? ""
                : owner + " is missing, and the host needs it to start. Keep the host running. If files were moved,"
                        + " move them back. If only this one was deleted, create it again as an empty file";
    }

    @Override
    public Set<Integer> attach(long storageId) throws IOException {
        Directories.create(root);
        Path owner = root.resolve(OWNER + Long.toHexString(storageId));
        Set<Integer> stores = new TreeSet<>();
        boolean hasOwner = false;
        List<Path> entries = Directories.list(root);
        for (Path entry : entries) {
            String name = String.valueOf(entry.getFileName());
            hasOwner |= name.startsWith(OWNER);
            if (name.matches(STORE + "[1-9][0-9]{0,8}")) {
                stores.add(Integer.parseInt(name.substring(STORE.length())));
            }
        }
        if (!entries.contains(owner)) { // Files.exists would also be false for a file that may not be accessed.
            if (hasOwner || !stores.isEmpty()) {
                throw new IOException(root + " belongs to another data directory: it has no file " + owner.getFileName()
                        + ". Nothing was changed. Check both paths, and give each host its own. If the data directory was wiped or restored from a backup, move "
                        + root + " away"
                        + (hasOwner
                                ? ""
                                : ". If these are this host's stores, put the lost files back; that file is empty."
                                        + " If they are gone, move the stores away, and keep the other hosts running"));
            }
            OwnerOnly.createFile(owner);
            Directories.sync(root);
        }
        ownerFile = owner;
        return stores;
    }

    @Override
    public void delete(int store) throws IOException {
        Directories.delete(directoryOf(root, store));
    }
}
