package dev.multipaxos.compatibility;

import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.storage.FileStorage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Collectors;

/**
 * A server and a client that exercise one feature of the library by storing {@link Lanes lanes}, which are sequences of
 * numbered writes. A service is compiled for the previous release (see {@link Version}), and also runs with the current
 * version. It may therefore use only the API that both have.
 */
interface Service {

    Duration DEADLINE = Duration.ofSeconds(90);
    Timing TIMING = Timing.defaults().withCallDeadline(DEADLINE);

    /** With these settings, a member trims its journal immediately after each snapshot. */
    Retention RETENTION = Retention.defaults().withKeepBytes(0).withUnverifiedSnapshotLogBytes(0);

    /** Starts an initial member. */
    Server start(int id, Membership founders, Path directory);

    Client connect(String[] servers);

    /** {@return a {@link FileStorage} with the smallest segment size, so that the journal soon has several segments} */
    static FileStorage storage(Path directory) {
        return FileStorage.at(directory).withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN);
    }

    /**
     * {@return the state in the format of {@link Lanes#text}, computed from each lane's last number and the count of
     * that lane's stored writes}
     */
    static String state(Map<String, Long> last, Map<String, Long> steps) {
        return (last.equals(steps) ? "nothing" : "the count of steps " + steps) + " is wrong; " + last;
    }

    /**
     * {@return the states of several state machines, joined into one string; any state that reports an error comes
     * first}
     */
    static String combine(List<String> states) {
        return states.stream()
                .sorted(Comparator.comparing(state -> state.startsWith(Lanes.CORRECT)))
                .collect(Collectors.joining(" "));
    }

    /** {@return the addresses of the initial members, in the order of their ids} */
    static List<String> addresses(Membership founders) {
        return founders.members().stream().map(Member::address).toList();
    }

    /** Throws an unchecked exception, which the programs report to the test, unless two values are equal. */
    static void checkEqual(String what, Object actual, Object expected) {
        if (!actual.equals(expected)) {
            throw new IllegalStateException(what + " is " + actual + " instead of " + expected);
        }
    }

    /** A running member. */
    interface Server extends AutoCloseable {

        /** Creates groups or tables. It is called once, on one member of a new cluster. */
        default void setUp() {}

        /** {@return the lanes, as {@link Lanes#text} writes them} */
        String state();

        /** {@return the leader, or 0 if this member knows none or is still joining} */
        int leader();

        /** {@return the id that the cluster assigned, if this member was started with {@code cluster(...)}} */
        default OptionalInt assignedId() {
            return OptionalInt.empty();
        }

        /** Takes a snapshot of all state. */
        void snapshot();

        /** {@return how many snapshots this member has installed since it last started} */
        default int installs() {
            throw new UnsupportedOperationException("only a node with a store counts its installs");
        }

        /** {@return how many writes this member has made itself since it last started} */
        default int ownWrites() {
            return 0;
        }

        @Override
        void close();
    }

    /** A remote client. Thread-safe. */
    interface Client extends AutoCloseable {

        /** Writes the next number of a lane, and returns when the cluster has acknowledged it. */
        void write(String lane, long number);

        /** {@return the last number of a lane, from a linearizable read} */
        long read(String lane);

        @Override
        void close();
    }
}
