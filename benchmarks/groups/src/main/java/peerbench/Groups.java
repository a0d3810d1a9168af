package peerbench;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One process's members of the system under test, one per group. Groups are numbered from 0 and count their commands.
 */
interface Groups extends AutoCloseable {
    /** Creates the groups. Called once, concurrently in each of the three initial members. */
    default void create() throws Exception {}

    /** Reopens the groups after a restart, if the system does not do so itself. */
    default void reopen() throws Exception {}

    boolean leads(int group);

    void write(int group, byte[] command, Client.Done done);

    /** Returns whether a write that failed with this exception may still have been executed. */
    default boolean leavesDoubt(Throwable failure) {
        return true;
    }

    /** Returns the number of groups that are not quiescent yet, or 0 if the system has no quiescence. */
    default int awake() {
        return 0;
    }

    /**
     * Identifies a process. Ids start at 1. The initial members use the first three ports, and a new member the fourth.
     */
    record Place(int id, List<Integer> ports, Path folder) {
        static final String LOOPBACK = "127.0.0.1";
        static final int FOUNDERS = 3;

        int port(int member) {
            return ports.get(member - 1);
        }

        String address(int member) {
            return LOOPBACK + ":" + port(member);
        }

        String[] founders() {
            return IntStream.rangeClosed(1, FOUNDERS)
                    .mapToObj(member -> member + "=" + address(member))
                    .toArray(String[]::new);
        }
    }
}
