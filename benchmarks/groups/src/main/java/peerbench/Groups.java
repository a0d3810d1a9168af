package peerbench;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The part of the system under test that runs in one process: one member of each group. Groups are numbered from 0, and
 * each group counts the commands that it executes.
 */
interface Groups extends AutoCloseable {
    /**
     * Creates the groups. Each of the three initial processes calls this method once, and the calls run concurrently.
     */
    void create() throws Exception;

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
     * Identifies a process. Ids start at 1. {@code ports} lists the ports of all processes in id order: three for the
     * initial members, and a fourth for a member that is added later.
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
