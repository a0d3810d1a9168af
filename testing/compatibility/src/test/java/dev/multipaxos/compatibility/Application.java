package dev.multipaxos.compatibility;

import dev.multipaxos.Membership;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.storage.FileStorage;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * One member of an application whose data {@link StoredDataRecorder} writes with an earlier version, and {@link
 * StoredDataTest} opens with the current one. The stored data is never recorded again, so an application must keep the
 * meaning of its commands, its directories, and the text of its state.
 */
interface Application extends AutoCloseable {

    /** The name of a cluster that is started with {@code cluster(...)} or restored from a backup. */
    String CLUSTER = "stored";

    Duration DEADLINE = Duration.ofSeconds(60);
    Timing TIMING = Timing.defaults().withCallDeadline(DEADLINE);

    /** With these settings, a member trims its journal after each snapshot. */
    Retention RETENTION = Retention.defaults().withKeepBytes(0).withUnverifiedSnapshotLogBytes(0);

    /**
     * Where and how a member runs.
     *
     * @param founders the members with which the cluster was bootstrapped
     * @param address the member's present address
     */
    record Setup(int id, Membership founders, String address, Path directory, Transport transport) {

        FileStorage storage() {
            return FileStorage.at(directory.resolve("log")).withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN);
        }

        /** {@return whether this is an initial member at its initial address} */
        boolean isAsFounded() {
            return founders.members().stream()
                    .anyMatch(member -> member.id() == id && member.address().equals(address));
        }
    }

    /** Creates groups or tables. It is called once, on one member of a new cluster. */
    default void setUp() {}

    /** Writes a round of commands. It adds lines with the {@link #name} of the round to the state, and changes none. */
    void write(int round);

    /** Acquires a lock that is never released, if the application has locks. The number is 1 or 2. */
    default void holdLock(int number) {}

    /** {@return all of the application's state, from linearizable reads} */
    List<String> state();

    /** Takes a snapshot of all state. */
    void snapshot();

    /** Removes a member that is down. */
    default void remove(int id) {
        throw new UnsupportedOperationException("this application is recorded only with one member");
    }

    /** {@return whether the stored format allows {@link #write}} */
    default boolean isWritable() {
        return true;
    }

    /** Writes a backup. The member must use TCP. */
    default void backUp(Operator operator, String address, Path file) throws IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            operator.backUp(address, out);
        }
    }

    @Override
    void close();

    static String name(int round) {
        return "round" + round + "x";
    }
}
