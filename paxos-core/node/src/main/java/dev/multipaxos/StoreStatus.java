package dev.multipaxos;

import dev.multipaxos.runtime.status.StoreDiagnosis;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import java.util.Objects;

/**
 * The status of a store in which state machines keep their state on disk. The keys of the data directory never encrypt
 * a store. See {@link StoreReporter}.
 *
 * @param directory the store's directory; empty if it is unknown. If a group type has one store per group, this is a
 *     directory that contains all of those stores that are on the same volume
 * @param disk the free space of the store's volume, as measured a few seconds ago at most. The level is never {@code
 *     FULL}: a member whose store cannot write stops
 * @param declaredEncrypted whether the operator has {@linkplain DurableStorage#storesAreEncrypted declared} that the
 *     store is encrypted by other means. The library cannot verify that
 */
public record StoreStatus(String directory, DiskSpace disk, boolean declaredEncrypted) {

    /** Checks for null. */
    public StoreStatus {
        Objects.requireNonNull(directory, "directory");
        Objects.requireNonNull(disk, "disk");
    }

    /** {@return the status as one human-readable line, whose wording may change} */
    @Override
    public String toString() {
        return StoreDiagnosis.name(this)
                + (declaredEncrypted
                        ? " is declared to be encrypted by other means"
                        : " is not encrypted by the library")
                + (disk.usableBytes() == Long.MAX_VALUE ? "" : ", and has " + (disk.usableBytes() >> 20) + " MiB free");
    }
}
